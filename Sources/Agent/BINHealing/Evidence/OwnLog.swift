/// The ends of the latest periods whose changes a log may lack (HE-34).
package struct LogGaps: Hashable, Sendable {
    /// The end of the latest gap of any kind. Each restart of a server is a gap, because its first and last changes can be lost.
    package var latest: ClusterTime = 0
    /// The end of the latest gap in which a server is known to have worked without a log.
    package var blind: ClusterTime = 0

    package init(latest: ClusterTime = 0, blind: ClusterTime = 0) {
        self.latest = max(latest, blind)
        self.blind = blind
    }

    mutating func merge(_ other: LogGaps) {
        latest = max(latest, other.latest)
        blind = max(blind, other.blind)
    }
}

/// Tracks whether the agent gets the changes of its own server.
///
/// ```
/// deaf ── the member is linked, and the server has named its start ──► listening
///   ▲                 this ends a gap: a restart, or a blind gap           │
///   └──────────────────── the member may miss packets ─────────────────────┘
/// ```
struct OwnLog: Sendable {
    private enum State {
        case deaf(since: Uptime)
        case listening(since: Uptime)
    }

    private var state = State.deaf(since: .distantPast)
    /// A text that changes with each start of the server.
    private(set) var serverStart: String?
    /// The latest start that the server has named, and its time.
    private var named: (start: String, time: Uptime)?
    /// A number that changes with each gap.
    private(set) var gapCount: Int32 = 0
    /// The end of the gap around the latest restart.
    private(set) var restartedAt: ClusterTime = 0
    /// The end of the latest blind gap whose removals a snapshot would still show.
    private(set) var blindUntil: ClusterTime = 0
    /// The start of the changes that the log may lack, until a snapshot has supplied them.
    var unloggedSince: ClusterClock.Mark?

    /// A server that is younger when the agent joins it counts as just started.
    private static let startUp: Int64 = 30_000

    init() {}

    init(_ saved: HealerMemory) {
        serverStart = saved.serverStart
        restartedAt = saved.restartedAt
        blindUntil = saved.blindUntil
        unloggedSince = ClusterClock.Mark(time: saved.clock, unixSeconds: saved.unixSeconds - 1)
    }

    var listeningSince: Uptime? { if case .listening(let since) = state { since } else { nil } }
    var isListening: Bool { listeningSince != nil }

    /// Returns the milliseconds since the start of the server; nil if they are unknown.
    func serverAge(_ clock: ClusterClock) -> Int64? {
        named.flatMap { $0.start == serverStart ? clock.uptime - $0.time : nil }
    }

    /// Takes an answer of the server. Returns a gap if the known process works on without a log.
    mutating func noteRunning(start: String, age: Int64, _ clock: ClusterClock) -> LogGaps? {
        named = (start, clock.uptime + -age)
        guard case .deaf(let since) = state, start == serverStart, age > Self.startUp, clock.uptime - since > 1000
        else { return nil }
        return noteBlindGap(clock)
    }

    mutating func noteBlindGap(_ clock: ClusterClock) -> LogGaps {
        blindUntil = clock.now + 1
        return LogGaps(blind: blindUntil)
    }

    mutating func stopListening(_ clock: ClusterClock) {
        let heard = clock.heardUntil
        let start = ClusterClock.Mark(
            time: max(heard.time - Periods.transit, 0), unixSeconds: heard.unixSeconds - Periods.transit / 1000)
        unloggedSince = unloggedSince ?? start
        state = .deaf(since: clock.uptime + (heard.time - clock.now))
        gapCount &+= 1
    }

    /// Notes that the member gets all packets. Returns the gap that this ends.
    /// - Parameter keepsRecords: whether the records of the server can outlast a restart.
    mutating func listen(to start: String, keepsRecords: Bool, _ clock: ClusterClock) -> LogGaps? {
        let former = exchange(&serverStart, with: start)
        guard !isListening || former != start else { return nil }
        let isYoung = serverAge(clock).map { $0 <= Self.startUp } ?? (former != nil && former != start)
        var belongsToRestart = former != start
        // The first link of a server often breaks once more.
        if case .deaf(let since) = state, isYoung, clock.uptime - since < Periods.transit { belongsToRestart = true }
        state = .listening(since: clock.uptime)
        if belongsToRestart { restartedAt = clock.now + 1 }
        if former != start, !keepsRecords { blindUntil = 0 }
        return belongsToRestart && isYoung ? LogGaps(latest: restartedAt) : noteBlindGap(clock)
    }

    mutating func correct(by step: ClusterClock.Step) {
        step.correct(&restartedAt)
        step.correct(&blindUntil)
    }
}
