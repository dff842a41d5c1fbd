import BINCapture
import BINFormats
public import BINMessages
package import BINReplica
package import ManagementProtocol

extension ManagementClient {
    private static var now: UInt64 { CaptureTime.now.secondsSinceEpoch }

    package func statistics(within timeout: Duration) async throws(ManagementError) -> ServerStatistics {
        ServerStatistics(try await resultIfAny(of: .statistics, within: timeout))
    }

    // MARK: Contacts

    /// Calls `body` with each contact of the server, including expired ones, until `body` returns false.
    ///
    /// `lastModified` is 0, and `expires` can be a second early. `keyValues` is empty unless the server has the parameter
    /// `mi_dump_kv_store`. A server that keeps its contacts only in a database lists none.
    public func forEachContact(within timeout: Duration, _ body: (Contact) -> Bool) async throws(ManagementError) {
        let now = Self.now
        try await result(of: .contacts, within: timeout) {
            Contact.listed(in: $0.value, table: $0.group, at: now).allSatisfy(body)
        }
    }

    /// The number of records above which a list keeps a server busy for many seconds (MI-9).
    package static let casualListLimit = 20_000

    /// Returns the contacts of an address of record; nil if the server stores domains, and the name has none.
    package func contacts(
        of aor: AddressOfRecord, within timeout: Duration
    ) async throws(ManagementError) -> [Contact]? {
        let (command, now) = (ManagementRequest.contacts(of: aor.name, table: aor.domain), Self.now)
        switch try await reply(to: command, within: timeout) {
        case .error(400, _): return nil
        case .error(404, _): return []
        case let reply: return Contact.listed(in: try reply.result(of: command), table: aor.domain, at: now)
        }
    }

    /// Returns the contacts of a user in some tables. Lists the names of all users only if the domain is missing.
    func contacts(
        of user: EnteredUser, in tables: [String], within timeout: Duration
    ) async throws(ManagementError) -> [Contact] {
        var found: [Contact] = []
        for table in tables.isEmpty ? ["location"] : tables {
            for name in user.spellings {
                guard let contacts = try await contacts(of: AddressOfRecord(name, domain: table), within: timeout)
                else {
                    return try await contacts(inAnyDomainOf: user, within: timeout)
                }
                if !found.contains(where: { $0.aor == contacts.first?.aor }) { found += contacts }
            }
        }
        return found
    }

    private func contacts(
        inAnyDomainOf user: EnteredUser, within timeout: Duration
    ) async throws(ManagementError) -> [Contact] {
        var aors: [AddressOfRecord] = []
        try await result(of: .addressesOfRecord, within: timeout) { record in
            let name = record.value.text(of: "AOR")
            if user.has(name) { aors.append(AddressOfRecord(name, domain: record.group)) }
            return true
        }
        var found: [Contact] = []
        for aor in aors { found += try await contacts(of: aor, within: timeout) ?? [] }
        return found
    }

    // MARK: Counters

    /// Returns the counts of all profiles, or of one. Those of shared profiles include the other nodes.
    package func profiles(
        named wanted: String?, within timeout: Duration
    ) async throws(ManagementError) -> [ProfileRecord] {
        var counts: [ProfileCount] = []
        for profile in try await result(of: .profiles, within: timeout)["Profiles"]?.array ?? [] {
            let name = profile.text(of: "name")
            guard wanted ?? name == name, let (suffix, size) = try await find(profile: name, within: timeout) else {
                continue
            }
            // Servers cannot list the values that are in a cachedb.
            if profile["has value"] == .bool(true), suffix != "/s" {
                try await result(of: .values(ofProfile: name + suffix), within: timeout) {
                    let (value, count) = ($0.value["value"]?.string, $0.value["count"]?.int32 ?? 0)
                    counts.append(ProfileCount(profile: name, value: value, count: count))
                    return true
                }
            } else {
                counts.append(ProfileCount(profile: name, count: size))
            }
        }
        let time = ReplicaTime(milliseconds: Self.now * 1000)
        return counts.sorted { ($0.profile, $0.value ?? "") < ($1.profile, $1.value ?? "") }.map {
            ProfileRecord(profile: $0.profile, value: $0.value, total: Int($0.count), nodes: [:], time: time)
        }
    }

    /// Returns the suffix and the size of a profile. Lists leave out the suffix, which other commands need.
    func find(
        profile name: String, within timeout: Duration
    ) async throws(ManagementError) -> (suffix: String, size: Int32)? {
        for suffix in ["/b", "", "/s"] {
            guard let size = try await lookUp(.size(ofProfile: name + suffix), within: timeout) else { continue }
            return (suffix, size["Profile"]?["count"]?.int32 ?? 0)
        }
        return nil
    }

    /// Returns all pipes, or one, with the counts of the last interval.
    package func pipes(named wanted: String?, within timeout: Duration) async throws(ManagementError) -> [PipeRecord] {
        let time = ReplicaTime(milliseconds: Self.now * 1000)
        if let wanted {
            let pipe = try await lookUp(.pipe(named: wanted), within: timeout)?["Pipe"]
            return pipe.flatMap { PipeRecord(listed: $0, at: time) }.map { [$0] } ?? []
        }
        var pipes: [PipeRecord] = []
        try await result(of: .pipes, within: timeout) {
            if let pipe = PipeRecord(listed: $0.value, at: time) { pipes.append(pipe) }
            return true
        }
        return pipes.sorted { $0.name < $1.name }
    }
}
