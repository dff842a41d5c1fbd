/// The logs that an agent follows itself, so that the other agents need not pass their entries on (HE-32).
///
/// Otherwise each change would arrive once from each agent. If a log fails, its last entries may have been left out by all others.
/// Their logs are then read again from a position that is *proved*: each heard log has been read to its end since then.
struct HeardLogs: Sendable {
    /// How far the log of one peer is read.
    struct Reading: Sendable {
        let run: Int32
        let next: Int64
        /// The uptime up to which it is complete; nil unless it is current.
        let currentUntil: Int64?
    }

    private struct Log {
        let run: Int32
        var proved: Int64
        /// The position that is proved once each heard log is complete beyond ``candidatesAt``.
        var candidate: Int64
    }

    private var logs: [Int32: Log] = [:]
    private var candidatesAt = Int64.min
    /// The heard nodes, including the own one; none if no entry may be left out.
    private(set) var nodes: Set<Int32> = []
    /// The latest uptime at which positions were set back. The answers to earlier requests must not advance them.
    private(set) var rewoundAt = Int64.min

    /// Takes the state of all logs, and returns the positions from which some must be read again.
    mutating func update(_ readings: [Int32: Reading], own: Int32, at uptime: Int64) -> [Int32: Int64] {
        func isHeard(_ id: Int32, _ log: Log) -> Bool {
            readings[id]?.run == log.run && readings[id]?.currentUntil != nil
        }
        var rewound: [Int32: Int64] = [:]
        if !logs.allSatisfy(isHeard) {
            rewound = logs.filter { readings[$0]?.run == $1.run }.mapValues(\.proved)
            logs = logs.filter(isHeard).mapValues { Log(run: $0.run, proved: $0.proved, candidate: $0.proved) }
            (rewoundAt, candidatesAt) = (uptime, uptime)
        } else if logs.keys.allSatisfy({ readings[$0]?.currentUntil ?? .min > candidatesAt }) {
            for (id, log) in logs {
                logs[id] = Log(run: log.run, proved: log.candidate, candidate: readings[id]?.next ?? log.candidate)
            }
            candidatesAt = uptime
        }
        for (id, reading) in readings where logs[id] == nil && reading.currentUntil != nil {
            logs[id] = Log(run: reading.run, proved: reading.next, candidate: reading.next)
        }
        nodes = logs.isEmpty ? [] : Set(logs.keys).union([own])
        return rewound
    }

    /// Returns whether a run of a log may leave entries out.
    func hears(_ node: Int32, run: Int32) -> Bool { logs[node]?.run == run }
}
