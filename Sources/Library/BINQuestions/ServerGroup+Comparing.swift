package import BINAnalysis
import BINCapture
package import BINManagement
package import BINMessages
import BINReplica
import ManagementProtocol

extension ContactSurvey {
    /// The time in which a change reaches all nodes.
    static let settling = Duration.seconds(1)

    /// Reads the contacts of several nodes, and reads them again if they differ.
    /// - Parameter read: returns the contacts of each node: at least those of the given addresses, or all for nil.
    package static func take(
        ignoring ignored: Set<ContactComparison.Field>, tolerance: UInt64 = 0,
        _ read: (Set<AddressOfRecord>?) async throws -> [[Contact]]
    ) async throws -> ContactSurvey {
        var now: UInt64 { ReplicaTime(CaptureTime.now).seconds }
        var survey = ContactSurvey(try await read(nil), ignoring: ignored, tolerance: tolerance, at: now)
        guard !survey.differences.isEmpty else { return survey }
        try await Task.sleep(for: settling)
        survey.confirm(with: try await read(survey.suspects), at: now)
        return survey
    }
}

extension ServerGroup {
    package func compareContacts(ignoring ignored: Set<ContactComparison.Field>) async throws -> ContactSurvey {
        let local = servers.flatMap { ContactComparison.Field.local(to: $0.release ?? .newest) }
        // Servers list the remaining seconds, each by its own clock (MI-8).
        return try await ContactSurvey.take(ignoring: ignored.union(local), tolerance: 3) { aors in
            try await servers.concurrentMap { server in
                try await server.ask { client in
                    var contacts: [Contact] = []
                    if let aors {
                        for aor in aors { contacts += try await client.contacts(of: aor, within: timeout) ?? [] }
                    } else {
                        try await client.forEachContact(within: listTimeout) {
                            contacts.append($0)
                            return true
                        }
                    }
                    return contacts
                }
            }
        }
    }

    /// Returns the servers that lack records of the others, or keep ended ones. All servers must have an id.
    func differences(in subject: ReplicaChunks.Subject) async throws -> [LiveObservations.DataDifference] {
        guard servers.count > 1 else { return [] }
        for server in servers {
            let statistics = try await server.ask { try await $0.statistics(within: timeout) }
            guard (subject == .contacts ? statistics.contacts : statistics.dialogs) <= ManagementClient.casualListLimit
            else {
                throw ServerFailure(
                    "listing more than \(ManagementClient.casualListLimit) delays SIP"
                        + (subject == .contacts ? "; diff does it" : ""))
            }
        }
        let (records, counts) = subject == .contacts ? try await unevenContacts() : try await unevenDialogs()
        let ids = servers.compactMap(\.id)
        return LiveObservations.differences(
            of: subject.capability, in: records.map { ($0.name, Set(zip(ids, $0.isHeld).filter(\.1).map(\.0))) },
            counts: Dictionary(zip(ids, counts)) { $1 }, at: .now)
    }

    /// The records that only some servers have, and the number of records on each server.
    private typealias Uneven = (records: [(name: String, isHeld: [Bool])], counts: [Int])

    private func unevenContacts() async throws -> Uneven {
        let survey = try await compareContacts(ignoring: Set(ContactComparison.Field.allCases))
        return (survey.differences.map { ($0.contact.aor.name, $0.versions.map { $0 != nil }) }, survey.counts)
    }

    private func unevenDialogs() async throws -> Uneven {
        let readings = try await servers.concurrentMap { server in
            var calls: Set<String> = []
            try await server.ask {
                try await $0.forEachDialog(within: listTimeout) { dialog in
                    if dialog.isAnswered { calls.insert(dialog.callID) }
                    return true
                }
            }
            return calls
        }
        let suspects = Set(readings.joined()).filter { call in !readings.allSatisfy { $0.contains(call) } }
        if !suspects.isEmpty { try await Task.sleep(for: ContactSurvey.settling) }
        var records: [(name: String, isHeld: [Bool])] = []
        for call in suspects {
            let isHeld = try await servers.concurrentMap { server in
                try await server.ask { try await $0.dialog(callID: call, within: timeout)?.isAnswered == true }
            }
            if isHeld == readings.map({ $0.contains(call) }) { records.append((call, isHeld)) }
        }
        return (records, readings.map(\.count))
    }
}
