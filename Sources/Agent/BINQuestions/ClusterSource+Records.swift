package import BINAnalysis
import BINCapture
import BINCluster
import BINManagement
import BINMessages
package import BINReplica
package import BINSources
import Scheduling

/// A contact or dialog in the answer to a question.
package struct FoundRecord: Sendable {
    package let record: ClusterRecord
    /// Whether it comes from a list, which lacks some fields.
    package let isListed: Bool
    /// The name of the node that sent its latest change; nil if that is unknown.
    package var sender: String?
    /// The names of the nodes that have it; empty unless records are merged.
    package var holders: [String] = []

    package init(record: ClusterRecord, isListed: Bool, sender: String? = nil, holders: [String] = []) {
        (self.record, self.isListed, self.sender, self.holders) = (record, isListed, sender, holders)
    }
}

extension ClusterSource {
    /// Passes the records of the named nodes to `body`, until it returns false. It may pass more than `question` asks for.
    /// - Parameters:
    ///   - merges: whether to pass each record once, with the nodes that have it. Otherwise a list is passed on as it arrives.
    ///   - omit: gets the error of each node that a merge leaves out. If it is nil, or all nodes fail, the error is thrown.
    package func forEachRecord(
        _ question: RecordQuestion, of nodes: [SourceNode], merges: Bool, omit: ((any Error) -> Void)? = nil,
        _ body: (FoundRecord) -> Bool
    )
        async throws
    {
        guard !merges else {
            let (read, copies) = try await copies(question, of: nodes, omit: omit)
            return _ = copies.forEachRecord(of: question.kind, on: read, merges: true, body)
        }
        for node in nodes {
            try await read(question, on: node) { snapshot in
                switch snapshot {
                case .record(let record): return body(FoundRecord(record: record, isListed: true))
                case .copy(let copy): return [copy].forEachRecord(of: question.kind, on: [node], merges: false, body)
                }
            }
        }
    }

    private func copies(
        _ question: RecordQuestion, of nodes: [SourceNode], omit: ((any Error) -> Void)?
    ) async throws -> ([SourceNode], [NodeCopy]) {
        let results = try await nodes.reading { [mayOmit = omit != nil] node -> Result<NodeCopy, ServerFailure> in
            do {
                return .success(try await copy(question, of: node))
            } catch let failure as ServerFailure where mayOmit {
                return .failure(failure)
            }
        }
        let read = zip(nodes, results).compactMap { node, result in (try? result.get()).map { (node, $0) } }
        for case .failure(let failure) in results {
            if read.isEmpty { throw failure }
            omit?(failure)
        }
        return (read.map(\.0), read.map(\.1))
    }

    /// Returns the number of records that one of the nodes would have to list, if that keeps it busy for many seconds.
    /// - Parameter settles: whether to wait up to ten seconds while a server fills. A list also gets the records that arrive
    ///   while it runs, so one that begins during a sync can become long.
    package func longList(of kind: ClusterRecord.Kind, on nodes: [SourceNode], settles: Bool = false) async throws
        -> Int?
    {
        // A shorter list ends before a sync has added much.
        let doubtful = 1000...ManagementClient.casualListLimit
        for node in nodes {
            var (before, count) = (0, try await listLength(of: kind, on: node) ?? 0)
            for _ in 0..<20 where settles && doubtful.contains(count) && count - before >= 100 {
                try await Task.wait(for: .milliseconds(500))
                (before, count) = (count, try await listLength(of: kind, on: node) ?? 0)
            }
            if count > doubtful.upperBound { return count }
        }
        return nil
    }

    /// Returns the number of records that one of the nodes would have to list for a question, if that takes many seconds.
    package func longList(for question: RecordQuestion, on nodes: [SourceNode]) async throws -> Int? {
        switch question.part {
        case .all, .replicated: return try await longList(of: question.kind, on: nodes)
        case .user(let user) where !user.hasDomain:
            // Failures are left to the look-up, which also waits for a busy server.
            for node in nodes {
                guard let count = try? await longList(of: question.kind, on: [node]) else { continue }
                if (try? await needsList(for: user, on: node)) == true { return count }
            }
            return nil
        case .user, .addresses, .names: return nil
        }
    }

    /// Returns the named nodes whose records of a kind should be equal. Many clusters share no calls.
    package func nodes(toCompare kind: ClusterRecord.Kind) async throws -> [SourceNode] {
        let named = try await namedNodes(for: kind)
        guard kind == .dialog, !isSecondHand else { return named }
        let sharing = memberSource?.roster.holders(of: kind.capability).map(\.id) ?? donors(of: kind).compactMap(\.id)
        return named.filter { $0.id.map(sharing.contains) == true }
    }

    /// Compares the records of nodes, and reads those that differ once more.
    /// - Parameter first: the first reading, if the caller has one.
    package func survey(
        _ kind: ClusterRecord.Kind, on nodes: [SourceNode], comparing fields: [ContactComparison.Field] = [],
        from first: ClusterData? = nil
    ) async throws -> Survey {
        let data = if let first { first } else { try await data(RecordQuestion(kind), of: nodes) }
        var survey = Survey(of: kind, in: data, comparing: fields, tolerance: nodes.tolerance)
        guard !survey.differences.isEmpty else { return survey }
        let names = Set(survey.differences.map(\.name))
        let aors = survey.differences.compactMap {
            if case .contact(let contact) = $0.record { contact.aor } else { nil }
        }
        let part: RecordQuestion.Part = kind == .contact ? .addresses(Set(aors)) : .names(names)
        try await Task.wait(for: Survey.settling)
        survey.confirm(with: try await self.data(RecordQuestion(kind, part), of: nodes))
        return survey
    }

    private func data(_ question: RecordQuestion, of nodes: [SourceNode]) async throws -> ClusterData {
        try await nodes.reading { try await copy(question, of: $0) }.data(on: nodes)
    }
}

extension Survey {
    /// The time in which a change reaches all nodes.
    static let settling = Duration.seconds(1)
}

extension ContactComparison.Field {
    /// Returns the fields that are equal on nodes that agree.
    package static func shared(by nodes: [SourceNode], withKeyValues: Bool) -> [Self] {
        let own = nodes.flatMap { local(to: $0.release ?? .newest) } + (withKeyValues ? [] : [.keyValues])
        return allCases.filter { !own.contains($0) }
    }
}

extension [SourceNode] {
    /// The seconds by which equal times of expiry may differ. Servers list the remaining time, each by its own clock (MI-8).
    fileprivate var tolerance: UInt64 { contains(where: \.isListed) ? 3 : 0 }

    /// Reads from each node. Servers make their lists at the same time, but a member gets one sync after the other.
    func reading<Value: Sendable>(_ read: @escaping @Sendable (SourceNode) async throws -> Value) async throws
        -> [Value]
    {
        if allSatisfy(\.isListed) { return try await concurrentMap(read) }
        var values: [Value] = []
        for node in self { values.append(try await read(node)) }
        return values
    }
}

extension [NodeCopy] {
    fileprivate func data(on nodes: [SourceNode]) -> ClusterData {
        let parts = zip(nodes, map(\.replica)).map {
            ClusterData.Node(id: $0.id ?? 0, name: $0.name, contacts: $1.contacts, dialogs: $1.dialogs)
        }
        return ClusterData(parts, at: .now)
    }

    /// Returns false if `body` returned false.
    fileprivate func forEachRecord(
        of kind: ClusterRecord.Kind, on nodes: [SourceNode], merges: Bool, _ body: (FoundRecord) -> Bool
    ) -> Bool {
        let (data, senders, isListed) = (data(on: nodes), first?.senders, nodes.contains(where: \.isListed))
        // Most records have the same sender and holders as the one before.
        var last: (sender: Int32?, holders: [Int], senderName: String?, holderNames: [String]) = (nil, [], nil, [])
        var isWanted = true
        func pass(_ record: ClusterRecord, from sender: Int32?, on holders: some Collection<Int>) -> Bool {
            if sender != last.sender || !holders.elementsEqual(last.holders) {
                let name = senders.flatMap { names in sender.map { names[$0] ?? "\($0)" } }
                last = (sender, [Int](holders), name, merges ? holders.map { nodes[$0].name } : [])
            }
            isWanted = body(
                FoundRecord(record: record, isListed: isListed, sender: last.senderName, holders: last.holderNames))
            return isWanted
        }
        guard kind == .contact else {
            return data.dialogCopies().allSatisfy {
                pass(.dialog($0[0].dialog), from: $0[0].dialog.sender, on: $0.lazy.map(\.node))
            }
        }
        let fields = ContactComparison.Field.shared(by: nodes, withKeyValues: !isListed)
        var forms: [(contact: Contact, sender: Int32?, holders: [Int])] = []
        data.forEachContact(at: first?.time?.seconds ?? 0) { _, copies in
            forms.removeAll(keepingCapacity: true)
            for (node, handle) in copies {
                guard let (contact, sender) = data.nodes[node].contacts.copyWithSender(of: handle) else { continue }
                let same = forms.firstIndex {
                    fields.differing(in: [$0.contact, contact], by: nodes.tolerance).isEmpty
                }
                if let same { forms[same].holders.append(node) } else { forms.append((contact, sender, [node])) }
            }
            return forms.allSatisfy { pass(.contact($0.contact), from: $0.sender, on: $0.holders) }
        }
        return isWanted
    }
}
