/// The ``WriteGuard`` for a member without agents. The latest sync of each server answers its questions (HE-25).
struct SyncGuard: Sendable {
    private typealias Groups = [RecordVersion.Group: [RecordVersion]]

    private let servers: [RepairPlan.Server]
    private let unixSeconds: Int64
    private var records: [Int32: Groups] = [:]
    /// The contacts that the plan adds to each server. They take room, but no server is a witness of them.
    private var added: [Int32: Groups] = [:]

    init(_ servers: [RepairPlan.Server], at unixSeconds: Int64) {
        self.servers = servers
        self.unixSeconds = unixSeconds
        for server in servers { replaceRecords(of: server.node, by: server.records) }
    }

    mutating func replaceRecords(of node: Int32, by all: [RecordVersion]) {
        records[node] = Dictionary(grouping: all.filter { $0.isValid(at: unixSeconds) }, by: \.key.group)
    }

    mutating func add(_ record: RecordVersion, to node: Int32) {
        added[node, default: [:]][record.key.group, default: []].append(record)
    }

    /// Returns the writes of a proposal, or throws the reason why the guard refuses it.
    mutating func pass(_ proposal: Proposal, to server: RepairPlan.Server) throws(Restraint) -> [GuardedWrite] {
        let sources = WriteGuard.Sources(
            answer: { [records] question in
                let group = records[question.node]?[question.claim.key.group]
                return question.claim.isTrue(of: group?.first { $0.key == question.claim.key })
            },
            ownRecords: { [own = [records[server.node], added[server.node]]] key in
                let group = own.flatMap { $0?[key.group] ?? [] }
                return OwnRecords(
                    record: group.first { $0.key == key }, siblings: group.map(\.key).filter { $0 != key })
            })
        let verdict = WriteGuard(present: present(of: server), format: server.packets, sources: sources)
            .verdict(on: proposal)
        switch verdict {
        case .pass(let writes):
            for write in writes.filter({ !$0.removes }) { add(write.source, to: server.node) }
            return writes
        case .refuse(let restraint): throw restraint
        case .ask: throw .noWitness
        }
    }

    /// Nothing tells which host has a floating address. But two servers that listen at one address show that there is one.
    private func present(of target: RepairPlan.Server) -> Present {
        let addresses = servers.flatMap { $0.addresses ?? [] }
        var present = Present(node: target.node, unixSeconds: unixSeconds)
        present.hasFloatingAddress = Set(addresses).count < addresses.count
        let areAllFixed = !present.hasFloatingAddress && servers.allSatisfy { $0.addresses != nil }
        for server in servers {
            present.servers[server.node] = Present.Server(
                tags: server.activeTags, hasAddresses: areAllFixed ? true : nil, answers: [.contact, .dialog])
        }
        present.tags = Set(servers.flatMap { $0.tags.union($0.activeTags) })
        let disablers = servers.filter { $0.disabledPeers.contains(target.node) }.map(\.node)
        present.disabledLinks.now = target.disabledPeers.union(disablers)
        present.traits = target.traits
        return present
    }
}
