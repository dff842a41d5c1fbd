package import BINMessages
package import BINWire

/// The repairs that are safe without a log, and the differences that remain (Spec/extensions/healing.md, HE-25).
package struct RepairPlan: Sendable {
    /// One server, as two syncs have shown it.
    package struct Server: Sendable {
        package let packets: RecordPackets
        package var earlier: [RecordVersion] = []
        package var records: [RecordVersion] = []
        /// The sharing tags that the server knows, and those that it has.
        package var tags: Set<String> = []
        package var activeTags: Set<String> = []
        /// The addresses at which it takes SIP; nil if they are unknown.
        package var addresses: Set<IPAddress>?
        /// The nodes that an operator has disabled on it.
        package var disabledPeers: Set<Int32> = []
        package var traits = ServerTraits()
        /// The Unix time at which it started; nil if that is unknown.
        package var start: Int64?

        /// - Parameter packets: are addressed to this server.
        package init(_ packets: RecordPackets) { self.packets = packets }

        package var node: Int32 { packets.routing.destination }
    }

    /// The reason why a difference stays.
    package enum Doubt: String, CaseIterable, Sendable {
        case newOrRemoved = "new-or-removed"
        case restarted
        case unknownStart = "unknown-start"
        case sameTime = "same-time"
        case severalContacts = "several-contacts"
        case noOwner = "no-owner"
        case endedOrElsewhere = "ended-or-elsewhere"
        case midRegistrar = "mid-registrar"
        case ambiguous
    }

    package enum Reason: Hashable, Sendable {
        case doubt(Doubt)
        /// The guard has refused the repair.
        case restraint(Restraint)
    }

    package struct Difference: Hashable, Sendable {
        package let subject: Repair.Subject
        package let reason: Reason
        /// The nodes that have any form of the record.
        package let holders: [Int32]
    }

    package private(set) var repairs: [(node: Int32, repair: Repair)] = []
    package private(set) var undecided: [Difference] = []
    /// The number of differences that are left alone, because a server has changed the record between its syncs.
    package private(set) var changed = 0

    /// The forms of one phone or call on each server, in the order of the servers.
    private typealias Forms = [[RecordVersion]]
    private let servers: [Server]
    private var check: SyncGuard
    /// The records that the repairs copy from one server to another.
    private var copies: [(record: RecordVersion, origin: Int32, target: Server)] = []
    /// The dialogs that share their Call-ID and tags with another one, because their call passes the cluster twice.
    private var spirals: Set<RecordVersion.Key> = []

    /// - Parameter split: the Unix time up to which the servers were equal; nil if that is unknown.
    package init(_ servers: [Server], split: Int64?, at now: Instant) {
        self.servers = servers
        check = SyncGuard(servers, at: now.unixSeconds)
        var all: [RecordVersion.Key: Forms] = [:]
        var changing: Set<RecordVersion.Group> = []
        for (index, server) in servers.enumerated() {
            let marks = [server.earlier, server.records].map { Set($0.lazy.map(Mark.init)) }
            changing.formUnion(marks[0].symmetricDifference(marks[1]).lazy.map(\.key.group))
            for record in server.records where record.kind != .gateway && !record.hasExpired(at: now.unixSeconds) {
                var key = record.key
                if record.kind == .contact { key = .init(group: key.group, name: key.name, instance: []) }
                all[key, default: Forms(repeating: [], count: servers.count)][index].append(record)
            }
        }
        let calls = all.keys.filter { $0.group.kind == .dialog }
        let numbers = Dictionary(grouping: calls, by: \.group)
        spirals = Set(Dictionary(grouping: calls) { [$0.name, $0.instance] }.values.filter { $0.count > 1 }.joined())
        let differing = all.filter { _, forms in
            Set(forms.map { Set($0.map(Mark.init)) }).count > 1 || forms.joined().contains(where: \.isUnreadable)
        }
        let ordered = differing.map { key, forms in
            (
                order: [key.group.kind.rawValue] + (key.group.kind == .contact ? key.group.name : []) + key.name, key,
                forms
            )
        }
        for (_, key, forms) in ordered.sorted(by: { $0.order.lexicographicallyPrecedes($1.order) }) {
            if changing.contains(key.group) {
                changed += 1
            } else if forms.joined().contains(where: \.isUnreadable) {
                leave(forms, because: .restraint(.unreadable))
            } else if key.group.kind == .contact {
                decide(contact: forms, split: split)
            } else if spirals.contains(key) && numbers[key.group]?.count != 1
                || Set(forms.joined().map(\.passage)).count > 1
            {
                leave(forms, .ambiguous)
            } else {
                decide(call: forms, split: split)
            }
        }
    }

    /// The servers from which the repairs copy records.
    package var origins: [RecordPackets] {
        let nodes = Set(copies.lazy.map(\.origin))
        return servers.filter { nodes.contains($0.node) }.map(\.packets)
    }

    /// Adds and returns the removals of the copies whose originals have ended. The end can have overtaken the copy.
    /// - Parameter records: those of a server, read after the repairs were written.
    package mutating func withdrawCopies(of origin: Int32, keeping records: [RecordVersion]) -> [(
        node: Int32, repair: Repair
    )] {
        let present = Set(records.lazy.map(\.key))
        let count = repairs.count
        check.replaceRecords(of: origin, by: records)
        for (record, _, target) in copies.filter({ $0.origin == origin && !present.contains($0.record.key) }) {
            check.add(record, to: target.node)
            let forms = servers.map { $0.node == target.node ? [record] : [] }
            propose(Proposal(parts: [removal(of: record, on: target)], origin: origin), .stale, to: target, forms)
        }
        return Array(repairs[count...])
    }

    /// The part of a record that tells its versions apart on all servers.
    private struct Mark: Hashable {
        let key: RecordVersion.Key
        let sequence: Int64

        init(_ record: RecordVersion) { (key, sequence) = (record.key, record.sequence) }
    }

    private mutating func decide(contact forms: Forms, split: Int64?) {
        guard !forms.joined().contains(where: \.isOfMidRegistrar) else { return leave(forms, .midRegistrar) }
        // With `matching_mode` 1, each of them may be right.
        guard forms.allSatisfy({ $0.count < 2 }) else { return leave(forms, .severalContacts) }
        let latest = Dictionary(grouping: forms.joined(), by: \.key).values
            .compactMap { $0.max { $0.sequence < $1.sequence } }.sorted { $0.modified > $1.modified }
        guard let winner = latest.first, latest.dropFirst().first?.modified != winner.modified else {
            return leave(forms, .sameTime)
        }
        let lacking = forms.indices.filter { forms[$0].isEmpty }
        if let split, !lacking.isEmpty, winner.modified < split {
            return remove(forms, unlessLostBy: lacking, after: winner.modified)
        }
        if split == nil, !lacking.isEmpty { leave(forms, .newOrRemoved) }
        store(winner, over: forms, adds: split != nil)
    }

    private mutating func decide(call forms: Forms, split: Int64?) {
        guard let latest = forms.joined().max(by: { $0.sequence < $1.sequence }),
            let call = servers[0].packets.call(latest)
        else { return }
        guard forms.contains(where: \.isEmpty) else { return store(latest, over: forms, adds: false) }
        let owners = servers.indices.filter { call.tag.map(servers[$0].activeTags.contains) == true }
        guard owners.count == 1 else { return leave(forms, .noOwner) }
        guard forms[owners[0]].isEmpty else { return store(latest, over: forms, adds: true) }
        // A call of the split can have begun on the other side. Times are whole seconds.
        guard call.start <= split ?? .max else { return leave(forms, .endedOrElsewhere) }
        remove(forms, unlessLostBy: owners, after: call.start)
    }

    /// - Parameter adds: whether servers without any form get the record, too.
    private mutating func store(_ winner: RecordVersion, over forms: Forms, adds: Bool) {
        guard let origin = forms.firstIndex(where: { $0.contains(winner) }).map({ servers[$0].node }) else { return }
        for (server, held) in zip(servers, forms)
        where (adds || !held.isEmpty) && !held.map(Mark.init).contains(Mark(winner)) {
            var proposal = Proposal(parts: [copy(of: winner, on: server)], origin: origin)
            // Without these deletes, the server would have the phone twice.
            proposal.parts += held.filter { $0.key != winner.key }.map { removal(of: $0, on: server) }
            if propose(proposal, held.isEmpty ? .missing : .outdated, to: server, forms) {
                copies.append((winner, origin, server))
            }
        }
    }

    /// Removes a record that some servers lack, unless a restart explains that.
    private mutating func remove(_ forms: Forms, unlessLostBy lacking: [Int], after time: Int64) {
        let starts = lacking.map { servers[$0].start }
        guard !starts.contains(nil) else { return leave(forms, .unknownStart) }
        guard starts.allSatisfy({ $0 ?? .max <= time }) else { return leave(forms, .restarted) }
        for (server, held) in zip(servers, forms) {
            for record in held {
                let proposal = Proposal(parts: [removal(of: record, on: server)], origin: servers[lacking[0]].node)
                propose(proposal, .stale, to: server, forms)
            }
        }
    }

    private func match(of record: RecordVersion) -> RecordPackets.Match {
        spirals.contains(record.key) ? .asSent : .names
    }

    private func copy(of record: RecordVersion, on server: Server) -> Proposal.Part {
        let packet =
            record.kind == .contact
            ? server.packets.packet(storingContact: record, by: .names)
            : server.packets.packet(storingDialog: record, overwrites: true, by: match(of: record))
        var source = record
        // A sync does not tell how its server has matched a contact, so the server's own mode decides.
        source.matching = .inserted
        return Proposal.Part(source: source, packets: [packet ?? []])
    }

    private func removal(of record: RecordVersion, on server: Server) -> Proposal.Part {
        let packet =
            record.kind == .contact
            ? server.packets.packet(removingContact: record, upTo: record.sequence, by: .names)
            : server.packets.packet(removingDialog: record, by: match(of: record))
        return Proposal.Part(source: record, packets: [packet ?? []])
    }

    /// Adds the repairs that the guard passes, and returns whether it has done so.
    @discardableResult
    private mutating func propose(_ proposal: Proposal, _ reason: Repair.Reason, to server: Server, _ forms: Forms)
        -> Bool
    {
        do throws(Restraint) {
            repairs += try check.pass(proposal, to: server).map { write in
                (server.node, server.packets.repair(write, reason, origin: proposal.origin, .held(by: proposal.origin)))
            }
            return true
        } catch {
            leave(forms, because: .restraint(error))
            return false
        }
    }

    private mutating func leave(_ forms: Forms, _ doubt: Doubt) { leave(forms, because: .doubt(doubt)) }

    private mutating func leave(_ forms: Forms, because reason: Reason) {
        guard let record = forms.joined().first else { return }
        let holders = zip(servers, forms).filter { !$1.isEmpty }.map(\.0.node)
        let difference = Difference(subject: servers[0].packets.subject(of: record), reason: reason, holders: holders)
        if undecided.last?.subject != difference.subject { undecided.append(difference) }
    }
}
