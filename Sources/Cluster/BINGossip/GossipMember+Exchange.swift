import BINMessages
import BINWire

// An exchange brings two members to the same state (GS-13 to GS-17). They compare checksums over ranges of members, and
// split the ranges that differ. In small ranges, they compare the versions of single members, and send missing updates.
// Members answer each message from their current table and store nothing about an exchange.

/// The sender of a received packet, and the address or connection from which the packet came.
struct Origin: Sendable {
    let node: Int32
    let source: PacketSource
}

extension MemberUpdate {
    /// Creates an update of a member for a peer that has the version `known`. The update contains the complete state if
    /// `known` is nil or too old.
    init(_ record: MemberRecord, after known: Knowledge?) {
        let base: Int32
        if let known, known.generation == record.generation, known.version >= record.floor {
            base = Swift.min(known.version, record.version)
        } else {
            base = 0
        }
        let entries = base == 0 ? record.entries : Array(record.entries.drop { $0.version <= base })
        self.init(knowledge: record.knowledge, base: base, floor: record.floor, entries: entries)
    }
}

extension GossipMember {
    func rootSummary() -> GossipMessage { .summary([sums(of: .all)]) }

    func sums(of range: HashRange) -> GossipMessage.RangeSums {
        GossipMessage.RangeSums(range: range, sums: (0..<16).map { table.sum(range.part($0)) })
    }

    mutating func beginExchange(with slot: Int, isStream: Bool) {
        send(rootSummary(), toMember: slot, isStream: isStream)
    }

    /// Whether a packet came from the address in a member's URL. If the URL has a host name, any address is accepted.
    func isAtHome(_ source: PacketSource, _ slot: Int) -> Bool {
        table.records[slot].home.map { $0 == source.address } ?? true
    }

    /// Returns the table index of a packet's sender. Returns nil if the sender is not a member, or if the packet did
    /// not come from the address in the member's URL.
    func member(_ origin: Origin) -> Int? {
        table.slot(of: origin.node).flatMap { slot in
            table.records[slot].value(GossipKey.url) != nil && isAtHome(origin.source, slot) ? slot : nil
        }
    }

    /// Sends an answer. Members get it at their URL, other nodes at the source address of their packet (GS-3). The
    /// source address of a datagram may be forged, so datagrams of other nodes are answered with at most one datagram.
    mutating func answer(_ message: GossipMessage, to origin: Origin) {
        if let slot = member(origin) {
            send(message, toMember: slot, isStream: origin.source.isStream)
        } else if origin.source.isStream || message.size <= configuration.limits.datagramBytes {
            send(message, to: .source(origin.source), answering: origin.node, isStream: origin.source.isStream)
        }
    }

    /// Returns the maximum length of an answer to the sender of a packet, in bytes.
    private func budget(_ origin: Origin) -> Int {
        member(origin) != nil || origin.source.isStream
            ? configuration.limits.packetBytes : configuration.limits.datagramBytes
    }

    // MARK: Comparing checksums

    mutating func takeSummary(_ ranges: [GossipMessage.RangeSums], _ origin: Origin) {
        expectDelta(from: origin)
        let budget = budget(origin) - GossipMessage.frame
        var compared: [HashRange] = []
        var members: [Knowledge] = []
        var split: [GossipMessage.RangeSums] = []
        var size = 8
        var splitSize = 4
        for range in ranges {
            let first = random.below(16)
            for step in 0..<16 {
                let index = (first + step) & 15
                let part = range.range.part(index)
                guard table.sum(part) != range.sums[index] else { continue }
                let count = table.count(part)
                if count <= configuration.limits.leaf || part.bits > HashRange.maximumSplit {
                    let needed = 8 + count * Knowledge.size
                    guard size + needed <= budget else { continue }
                    size += needed
                    compared.append(part)
                    table.forEach(in: part) {
                        members.append(table.records[$0].knowledge)
                    }
                } else if splitSize + GossipMessage.RangeSums.size <= budget {
                    splitSize += GossipMessage.RangeSums.size
                    split.append(sums(of: part))
                }
            }
        }
        // The digest is empty if no range differs. It then tells the peer that both nodes have the same state.
        if !compared.isEmpty || split.isEmpty {
            answer(.digest(ranges: compared, members: members), to: origin)
        }
        if !split.isEmpty { answer(.summary(split), to: origin) }
        tellWhatIsThought(of: origin)
    }

    /// Requests a heartbeat from a sender that this node does not consider alive. The request contains the status, so
    /// that the sender can contradict it (GS-26).
    private mutating func tellWhatIsThought(of origin: Origin) {
        guard let slot = member(origin), table.records[slot].standing.status != .alive else { return }
        requestHeartbeat(of: slot, takeSequence())
    }

    // MARK: Comparing versions

    mutating func takeDigest(ranges: [HashRange], members: [Knowledge], _ origin: Origin) {
        guard !ranges.isEmpty else {
            noteJoined()
            return
        }
        expectDelta(from: origin)
        let budget = budget(origin)
        let listed = members.sorted { $0.node < $1.node }
        var candidates: [(slot: Int, known: Knowledge?)] = []
        var wants: [Knowledge] = []
        var verdicts: [MemberUpdate] = []
        for theirs in listed {
            if theirs.node == configuration.node { meetOwn(theirs) }
            guard let slot = table.slot(of: theirs.node) else {
                if isAdmissible(theirs) {
                    wants.append(
                        Knowledge(
                            node: theirs.node, generation: 0, version: 0, standing: Standing(.alive, incarnation: 0)))
                } else if let verdict = verdict(on: theirs) {
                    verdicts.append(verdict)
                }
                continue
            }
            let mine = table.records[slot].knowledge
            if mine.isNewer(than: theirs) { candidates.append((slot, theirs)) }
            if slot != GossipMember.ownSlot, theirs.isNewer(than: mine) { wants.append(mine) }
        }
        // Limits the work if a faulty peer sends overlapping ranges.
        var visited = 0
        for range in ranges where visited <= table.count {
            table.forEach(in: range) { slot in
                visited += 1
                if !contains(listed, table.records[slot].node) { candidates.append((slot, nil)) }
            }
        }
        let room = (budget / 2 - GossipMessage.frame) / Knowledge.size
        var hasMoreWants = false
        if wants.count > room {
            wants.shuffle(using: &random)
            wants.removeLast(wants.count - room)
            hasMoreWants = true
        }
        verdicts.removeLast(Swift.max(0, verdicts.count - budget / 4 / MemberUpdate.size))
        guard !candidates.isEmpty || !wants.isEmpty || !verdicts.isEmpty else { return }
        let taken = wants.count * Knowledge.size + verdicts.count * MemberUpdate.size
        var delta = updates(of: &candidates, budget: budget - taken)
        delta.updates += verdicts
        delta.wants = wants
        delta.hasMore = delta.hasMore || hasMoreWants
        answer(.delta(delta), to: origin)
    }

    private func contains(_ sorted: [Knowledge], _ node: Int32) -> Bool {
        let low = sorted.index(afterAll: { $0.node < node })
        return low < sorted.count && sorted[low].node == node
    }

    /// Returns the last known status of a forgotten member that a peer considers alive (GS-9); nil for other members.
    private func verdict(on theirs: Knowledge) -> MemberUpdate? {
        guard theirs.standing.status == .alive, !isAdmissible(theirs), let last = forgotten[theirs.node],
            last.generation == theirs.generation
        else { return nil }
        return MemberUpdate(knowledge: last, base: last.version, floor: 0, entries: [])
    }

    // MARK: Updates

    /// Collects updates of some members, up to `budget` bytes (GS-17). Takes the members in random order, and one entry
    /// of each in turn, oldest first. A member with many changes thus leaves room for the others.
    mutating func updates(of candidates: inout [(slot: Int, known: Knowledge?)], budget: Int) -> GossipMessage.Delta {
        candidates.shuffle(using: &random)
        var delta = GossipMessage.Delta()
        var size = GossipMessage.frame + 12
        var taken: [Int] = []
        for (slot, known) in candidates {
            let all = MemberUpdate(table.records[slot], after: known)
            let isWhole = all.base == 0 || all.entries.isEmpty
            let needed = isWhole ? all.size : MemberUpdate.size
            guard size + needed <= budget else {
                delta.hasMore = true
                continue
            }
            size += needed
            delta.updates.append(all)
            taken.append(isWhole ? all.entries.count : 0)
        }
        var open = delta.updates.indices.filter { taken[$0] < delta.updates[$0].entries.count }
        while !open.isEmpty {
            open.removeAll { index in
                let entry = delta.updates[index].entries[taken[index]]
                guard size + entry.size <= budget else { return true }
                size += entry.size
                taken[index] += 1
                return taken[index] == delta.updates[index].entries.count
            }
        }
        for index in delta.updates.indices where taken[index] < delta.updates[index].entries.count {
            delta.hasMore = true
            delta.updates[index].entries.removeLast(delta.updates[index].entries.count - taken[index])
            delta.updates[index].knowledge.version =
                delta.updates[index].entries.last?.version ?? delta.updates[index].base
        }
        return delta
    }

    mutating func takeDelta(_ delta: GossipMessage.Delta, _ origin: Origin) {
        var changes = 0
        var reply = GossipMessage.Delta()
        for update in delta.updates {
            if merge(update) {
                changes += 1
                if update.entries.contains(where: { $0.key == GossipKey.table }) {
                    followTable(of: update.knowledge.node)
                }
            } else if reply.updates.count < 32, table.slot(of: update.knowledge.node) == nil,
                let verdict = verdict(on: update.knowledge)
            {
                reply.updates.append(verdict)
            }
            if reply.wants.count < 32, let known = knowledge(tooOldFor: update) { reply.wants.append(known) }
        }
        if !reply.updates.isEmpty || !reply.wants.isEmpty { answer(.delta(reply), to: origin) }
        if !delta.wants.isEmpty {
            var candidates: [(slot: Int, known: Knowledge?)] = []
            for want in delta.wants {
                if want.node == configuration.node { meetOwn(want) }
                guard let slot = table.slot(of: want.node), table.records[slot].knowledge.isNewer(than: want) else {
                    continue
                }
                candidates.append((slot, want.generation == 0 ? nil : want))
            }
            if !candidates.isEmpty {
                answer(.delta(updates(of: &candidates, budget: budget(origin))), to: origin)
            }
        }
        if delta.hasMore {
            if changes > 0, exchangesLeft > 0 {
                exchangesLeft -= 1
                answer(rootSummary(), to: origin)
            }
        } else if !delta.updates.isEmpty, answering.contains(origin.node) {
            noteJoined()
        }
        if changes > 0 { evaluateFlags() }
    }

    /// Notes that a DELTA of this node will complete an exchange. Other DELTAs are pushes, and do not show that this node
    /// has joined.
    private mutating func expectDelta(from origin: Origin) {
        guard !hasJoined else { return }
        if answering.count >= 64 { answering = [] }
        answering.insert(origin.node)
    }

    private mutating func noteJoined() {
        guard !hasJoined else { return }
        hasJoined = true
        answering = []
        // The other members already know what this node has learned so far.
        _ = table.takeChanges()
        membersChanged = true
        actions.append(.event(.joined))
    }
}
