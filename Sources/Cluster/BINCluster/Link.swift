import BINMessages

/// The state of the link to a neighbour (Spec/clusterer.md, links). Other nodes only learn whether the link is up.
public enum LinkState: String, Hashable, Sendable {
    /// The neighbour answers PINGs.
    case up
    /// The neighbour does not answer. It gets further PINGs, at growing intervals.
    case down
    /// The link was reset or is new. The next tick sends a PING.
    case restartPinging
    /// The first PING after a reset was sent, but is not answered yet.
    case restarted
    /// An answer is overdue, and another PING was sent.
    case retrying
    /// A PING could not be sent. It will be repeated.
    case retrySendFail
}

/// The link to one neighbour. Decides when to send a PING, and when the neighbour counts as down.
struct Link: Hashable, Sendable {
    private(set) var state = LinkState.restartPinging
    /// The number of further PINGs that may stay unanswered before the neighbour counts as down.
    private(set) var retriesLeft: Int32 = 0
    /// The number of PINGs sent since the link went down.
    private var attempts = 0
    private(set) var lastPing: Int64?
    /// The time between a PING and its PONG. For the PONG that brings the link up, the time since the latest PING.
    private(set) var roundTrip: Duration?
    /// When the last packet came directly from the neighbour, in nanoseconds.
    private(set) var lastReceived: Int64?
    /// The unanswered PINGs, oldest first. A PONG does not tell which PING it answers.
    private var unanswered: [SentPing] = []
    private var pingsSent: UInt64 = 0
    /// The PINGs that the neighbour may still answer, oldest first. Unlike ``unanswered``, they include those on closed
    /// connections: the PONG of such a PING can arrive later, because it uses another connection.
    private var answerable: [SentPing] = []
    /// The latest PING that was certainly answered. After a connection broke, it can lag behind for a while.
    private(set) var confirmedPing: UInt64 = 0
    /// The latest time at which the neighbour had a reason not to answer, in nanoseconds.
    var excusedAt = Int64.min

    /// A neighbour that sends other packets but no PONG counts as silent after this multiple of the timeout for PONGs.
    private static let patience: Int64 = 4

    private struct SentPing: Hashable {
        var number: UInt64
        var at: Int64
        /// Whether the neighbour may never answer: the link was not up, or a connection has broken since.
        var mayBeLost: Bool
    }

    /// The maximum number of PINGs in ``unanswered``. ``answerable`` can hold 16 times as many.
    private static let memory = 64
    /// How long a PING that may be lost stays in ``answerable``, in nanoseconds. Others stay 30 times as long.
    private static let longestAnswer: Int64 = 2_000_000_000

    /// An action that the member must take after a tick of the link.
    enum Step: Hashable {
        case none
        /// Send a PING. If `requestsNodeList` is true, it requests the list of nodes that the neighbour knows.
        case ping(requestsNodeList: Bool)
        /// Report the new state of the link. There is nothing to send.
        case changed
    }

    /// Returns the time of the next tick that the link needs, in nanoseconds, unless its state changes earlier.
    func dueAt(_ timing: ClusterTiming) -> Int64 {
        switch state {
        case .restartPinging: lastPing.map { $0.adding(timing.restartDelay.wholeNanoseconds) } ?? .min
        case .restarted, .retrying, .retrySendFail: (lastPing ?? .min).adding(timing.pingTimeout.wholeNanoseconds)
        case .down:
            (lastPing ?? .min).adding(
                Swift.min(
                    timing.firstRetry.wholeNanoseconds.multiplied(by: 1 << Int64(attempts)),
                    timing.nodeTimeout.wholeNanoseconds))
        case .up:
            Swift.min((lastPing ?? .min).adding(timing.pingInterval.wholeNanoseconds), missingAt(timing) ?? .max)
        }
    }

    /// Returns the time at which the answer to the oldest unanswered PING is overdue; nil if all are answered. A busy
    /// neighbour answers late (CL-28), so other packets from it extend the timeout, at most by the factor ``patience``.
    private func missingAt(_ timing: ClusterTiming) -> Int64? {
        guard let first = unanswered.first else { return nil }
        let timeout = timing.pingTimeout.wholeNanoseconds
        let heard = Swift.max(first.at, lastReceived ?? .min).adding(timeout)
        let limit = Swift.min(heard, first.at.adding(timeout.multiplied(by: Link.patience)))
        return Swift.max(limit, excusedAt.adding(timeout))
    }

    /// Returns the next step: a PING that is due, or the report that the neighbour is down.
    /// - Parameter retries: the ``NodeConfiguration/pingRetries`` of the neighbour.
    mutating func tick(at now: Instant, retries: Int32, _ timing: ClusterTiming) -> Step {
        guard dueAt(timing) <= now.nanoseconds else { return .none }
        switch state {
        case .restartPinging:
            state = .restarted
            retriesLeft = retries
            return ping(at: now, requestsNodeList: true)
        case .down:
            attempts = Swift.min(attempts + 1, 30)
            return ping(at: now, requestsNodeList: true)
        case .up:
            if let missingAt = missingAt(timing), missingAt <= now.nanoseconds {
                return retry(at: now, Swift.max(0, retries))
            }
            return ping(at: now, requestsNodeList: false)
        case .restarted: return retry(at: now, Swift.max(0, retries))
        case .retrying, .retrySendFail: return retry(at: now, retriesLeft)
        }
    }

    private mutating func retry(at now: Instant, _ left: Int32) -> Step {
        guard left > 0 else {
            state = .down
            attempts = 0
            forgetPings()
            return .changed
        }
        retriesLeft = left - 1
        state = .retrying
        return ping(at: now, requestsNodeList: true)
    }

    private mutating func ping(at now: Instant, requestsNodeList: Bool) -> Step {
        notePing(at: now)
        return .ping(requestsNodeList: requestsNodeList)
    }

    /// Stores a PING that is being sent and returns its number.
    @discardableResult
    mutating func notePing(at now: Instant) -> UInt64 {
        pingsSent += 1
        lastPing = now.nanoseconds
        let mayBeLost = state != .up && answerable.last?.mayBeLost != false
        let ping = SentPing(number: pingsSent, at: now.nanoseconds, mayBeLost: mayBeLost)
        if unanswered.count == Link.memory { unanswered.removeLast() }
        unanswered.append(ping)
        answerable.removeAll { $0.at < now.nanoseconds.adding(-Link.longestAnswer * ($0.mayBeLost ? 1 : 30)) }
        if answerable.count < 16 * Link.memory { answerable.append(ping) }
        return pingsSent
    }

    /// Whether a PONG takes or took so long that packets of other nodes can overtake those of this one.
    func isLate(at now: Instant) -> Bool {
        let limit = Duration.milliseconds(250)
        return state == .up
            && (roundTrip ?? .zero > limit
                || unanswered.first.map { $0.at.adding(limit.wholeNanoseconds) < now.nanoseconds } == true)
    }

    mutating func noteReceived(at now: Instant) { lastReceived = now.nanoseconds }

    /// Processes a PONG. If any PING is unanswered, the link comes up, even if the PONG is late (CL-28, CL-32).
    /// - Returns: the number of the oldest PING that the PONG may answer; nil if there was no unanswered PING.
    mutating func pong(at now: Instant) -> UInt64? {
        if !answerable.isEmpty { confirmedPing = answerable.removeFirst().number }
        guard let first = unanswered.first, let last = unanswered.last else { return nil }
        roundTrip = .nanoseconds(now.nanoseconds.adding(-(state == .up ? first : last).at))
        if state == .up {
            unanswered.removeFirst()
        } else {
            // Forgets all earlier PINGs, so that a lost PONG to one of them does not reset the link.
            state = .up
            unanswered = []
            attempts = 0
        }
        return first.number
    }

    /// Forgets unanswered PINGs, because their connection was closed. The next PONG answers a later PING.
    mutating func forgetPings() {
        unanswered = []
        for index in answerable.indices { answerable[index].mayBeLost = true }
    }

    mutating func restart() {
        state = .restartPinging
        forgetPings()
    }

    mutating func pingFailed(retries: Int32) {
        switch state {
        case .restarted, .restartPinging:
            retriesLeft = Swift.max(0, retries)
            state = retriesLeft > 0 ? .retrySendFail : .down
        case .retrying, .retrySendFail: state = retriesLeft > 0 ? .retrySendFail : .down
        case .up:
            retriesLeft = Swift.max(0, retries)
            state = .retrySendFail
        case .down: break
        }
        forgetPings()
    }

    /// Sets the state without sending a PING. Release 2.2 has no PINGs: a node is up until sending to it fails.
    mutating func assume(_ state: LinkState, at now: Instant) {
        self.state = state
        unanswered = []
        lastPing = now.nanoseconds
    }
}
