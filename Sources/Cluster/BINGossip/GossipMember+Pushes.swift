import BINMessages

// A push passes changes on at once, as a DELTA that its receiver did not ask for (GS-49). Rounds make up for lost pushes,
// and for changes that exceed the limits.

/// The changes of one member that this node pushes, or has pushed lately.
struct Push: Sendable {
    let node: Int32
    /// What this node knew of the member before the first change that waits; nil if no change waits.
    var known: Knowledge?
    /// The earliest time of the next push, in nanoseconds.
    var due: Int64 = .min
    /// When the member may again use its whole ``GossipMember/pushBurst``.
    var restedAt: Int64 = .min
}

extension GossipMember {
    /// The maximum number of members in ``pushes``. The changes of further members wait for a round.
    private static let mostPushes = 64
    /// How many pushes of one member's changes may follow each other without a pause.
    static let pushBurst: Int64 = 5

    var pushDelay: Int64 { configuration.timing.pushDelay.wholeNanoseconds }
    private var pushInterval: Int64 { configuration.timing.pushInterval.wholeNanoseconds }

    /// When this node must push next, in nanoseconds; `.max` if no change waits.
    package var nextPush: Int64 { Swift.min(nextPushOfStates, tables.pushAt) }

    private var nextPushOfStates: Int64 {
        let due = pushes.reduce(Int64.max) { $1.known == nil ? $0 : Swift.min($0, $1.due) }
        return Swift.max(due, pushedBytesUntil.subtractingClamped(1_000_000_000))
    }

    /// Pushes the changes since the last call, except for those that must wait.
    mutating func pushChanges() {
        let changes = table.takeChanges()
        // While a node joins, the other members already know what it learns.
        if hasJoined, configuration.limits.pushReceivers > 0 {
            for known in changes {
                // Callers often change several keys in a row, so a node waits a moment after its own changes.
                schedulePush(after: known, in: known.node == configuration.node ? pushDelay : 0)
            }
        }
        if nextPushOfStates <= now.nanoseconds { push() }
    }

    /// - Parameters:
    ///   - known: what other members probably know.
    ///   - delay: the minimum time until the push, in nanoseconds.
    private mutating func schedulePush(after known: Knowledge, in delay: Int64) {
        var index = pushes.firstIndex { $0.node == known.node }
        if index == nil {
            let now = now.nanoseconds
            pushes.removeAll { $0.known == nil && $0.restedAt <= now }
            guard pushes.count < GossipMember.mostPushes else { return }
            index = pushes.count
            pushes.append(Push(node: known.node))
        }
        guard let index, pushes[index].known == nil else { return }
        pushes[index].known = known
        let burst = pushInterval.multiplied(by: GossipMember.pushBurst - 1)
        pushes[index].due = Swift.max(now.nanoseconds.adding(delay), pushes[index].restedAt.subtractingClamped(burst))
    }

    private mutating func push() {
        var candidates: [(slot: Int, known: Knowledge?)] = []
        for index in pushes.indices where pushes[index].due <= now.nanoseconds {
            guard let known = pushes[index].known else { continue }
            pushes[index].known = nil
            pushes[index].restedAt = Swift.max(pushes[index].restedAt, now.nanoseconds).adding(pushInterval)
            if let slot = table.slot(of: known.node) { candidates.append((slot, known)) }
        }
        var delta = updates(of: &candidates, budget: configuration.limits.datagramBytes)
        // The receiver must not begin an exchange.
        delta.hasMore = false
        guard !delta.updates.isEmpty else { return }
        let receivers = pushReceivers()
        for slot in receivers { send(.delta(delta), toMember: slot, isStream: false) }
        let bytes = Int64(receivers.count * GossipMessage.delta(delta).size)
        let cost = bytes * 1_000_000_000 / Int64(Swift.max(1, configuration.limits.pushedBytes))
        pushedBytesUntil = Swift.max(pushedBytesUntil, now.nanoseconds).adding(cost)
        // Continues with the entries that did not fit.
        for update in delta.updates where !update.entries.isEmpty {
            guard let slot = table.slot(of: update.knowledge.node),
                table.records[slot].version > update.knowledge.version
            else { continue }
            schedulePush(after: update.knowledge, in: pushDelay)
        }
    }

    /// Returns the table indices of the members that receive a push: the next ones on the ring, so that no member is left
    /// out, and the partner of the last exchange, as a shortcut. This node already has connections to all of them.
    private func pushReceivers() -> [Int] {
        let count = configuration.limits.pushReceivers
        var nodes = table.successors(of: configuration.node, count: count)
        if count > 1, nodes.count == count, !nodes.contains(partner), isPresent(partner) { nodes[count - 1] = partner }
        return nodes.compactMap { table.slot(of: $0) }
    }
}
