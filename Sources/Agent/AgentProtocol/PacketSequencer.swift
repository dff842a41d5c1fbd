/// Puts the logs of several servers into the order in which the changes happened. It does no I/O and reads no clock.
///
/// A change waits until each log has been read up to its time. The clocks of the agents are compared by the quickest
/// of the recent requests, so no wall clock counts (AG-18).
package struct PacketSequencer: Sendable {
    private struct Log {
        var position: (run: Int32, next: Int64)?
        /// This agent's clock minus that of the log, and the round trip of the request that measured it.
        var offset: (value: Int64, roundTrip: Int64)?
        /// The time up to which all changes have been read.
        var readUntil: Int64?
        var failure = PeerFailure.notAskedYet
        var waiting: [ChangePage.Change] = []
    }

    private var logs: [Int32: Log] = [:]

    /// The delay at which a log ceases to count, in milliseconds.
    private static let patience: Int64 = 3000
    private static let waitingLimit = 100_000

    package init() {}

    /// Sets the nodes whose changes count.
    package mutating func expect(_ nodes: Set<Int32>) {
        logs = Dictionary(uniqueKeysWithValues: nodes.map { ($0, logs[$0] ?? Log()) })
    }

    package var nodes: [Int32] { logs.keys.sorted() }

    /// Whether a change waits for the other logs, which should then answer at once.
    package var hasWaitingChanges: Bool { logs.values.contains { !$0.waiting.isEmpty } }

    /// Returns the position from which to ask for the changes of a node.
    package func next(of node: Int32) -> Int64? { logs[node]?.position?.next }

    /// Takes an answer. Returns false if changes may be missing before it.
    package mutating func take(_ page: ChangePage, of node: Int32, askedAt: Duration, at now: Duration) -> Bool {
        guard var log = logs.removeValue(forKey: node) else { return true }
        defer { logs[node] = log }
        let now = now.milliseconds
        // A page that has waited is as recent as the answer to a later request.
        let asked = askedAt.milliseconds + min(Int64(page.waited), max(now - askedAt.milliseconds, 0))
        let isWhole = log.position.map { $0 == (page.run, page.first) } == true && log.waiting.count < Self.waitingLimit
        if !isWhole { (log.offset, log.waiting) = (nil, []) }
        // An old measurement loses weight, because clocks drift.
        log.offset?.roundTrip += 1
        let offset =
            log.offset.flatMap { $0.roundTrip < now - asked ? $0 : nil } ?? (
                value: (asked + now) / 2 - page.now, roundTrip: now - asked
            )
        var time = log.readUntil.flatMap { isWhole ? $0 : nil } ?? .min
        for change in page.changes {
            time = max(time, log.waiting.last?.time ?? time, min(change.time + offset.value, now))
            log.waiting.append(.init(time: time, packet: change.packet))
        }
        log.readUntil = page.hasMore ? max(time, 0) : max(time, asked)
        log.position = (page.run, page.first + Int64(page.changes.count))
        log.offset = offset
        log.failure = .late
        return isWhole
    }

    package mutating func noteFailure(_ reason: PeerFailure, of node: Int32) {
        logs[node] = logs[node].map { _ in Log(failure: reason) }
    }

    /// Returns a node whose changes do not arrive at present, with the reason.
    package func obstacle(at now: Duration) -> (node: Int32, reason: PeerFailure)? {
        logs.filter { !Self.counts($1, at: now) }.min { $0.key < $1.key }.map { ($0, $1.failure) }
    }

    private static func counts(_ log: Log, at now: Duration) -> Bool {
        log.readUntil.map { now.milliseconds - $0 <= patience } ?? false
    }

    /// Returns the changes that no other one can precede any more, in their order.
    package mutating func release(at now: Duration) -> [(node: Int32, packet: [UInt8])] {
        let end = logs.values.filter { Self.counts($0, at: now) }.compactMap(\.readUntil).min() ?? .max
        var ready: [(node: Int32, change: ChangePage.Change)] = []
        for node in nodes {
            let changes = logs[node]?.waiting.prefix { $0.time <= end } ?? []
            ready += changes.map { (node, $0) }
            logs[node]?.waiting.removeFirst(changes.count)
        }
        return ready.enumerated().sorted { ($0.element.change.time, $0.offset) < ($1.element.change.time, $1.offset) }
            .map { ($1.node, $1.change.packet) }
    }
}
