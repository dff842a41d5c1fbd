import Logging
import NIOCore

/// Watches the bytes of a connection until the peer's host has acknowledged them. Use it only on their event loop.
///
/// TCP cannot tell a slow reader from one that has stopped: both leave their window closed for a long time. So without a
/// write timeout, only a host that no longer answers counts as dead.
final class PeerWatch {
    enum Finding { case progress, settled, dead }

    private let channel: any Channel
    private let writeTimeout: TimeAmount?
    private let logger: Logger
    /// Returns whether bytes wait to be given to the system.
    var isWriting: () -> Bool = { false }
    var report: (Finding) -> Void = { _ in }

    private var check: Scheduled<Void>?
    private var period: TimeAmount
    private var acknowledgedBytes: UInt64 = 0
    private var lastProgress = NIODeadline.distantPast
    private var hasWarned = false

    /// The time without progress after which a host that answers nothing is dead.
    private static let silence = TimeAmount.seconds(30)
    /// The longest time between two checks while a caller waits for the end.
    private static let shortPeriod = TimeAmount.milliseconds(20)
    private var isHurried = false

    init(_ channel: any Channel, writeTimeout: Duration?, logger: Logger) {
        self.channel = channel
        self.writeTimeout = writeTimeout.map { TimeAmount($0) }
        self.logger = logger
        period = .nanoseconds(max(min(self.writeTimeout ?? Self.silence, Self.silence).nanoseconds / 4, 1_000_000))
    }

    /// Whether the peer's host has all bytes. If the system does not tell, bytes that it has accepted count.
    var isSettled: Bool { !isWriting() && TCPState(channel)?.isSettled != false }

    /// Call this for each write.
    func start() {
        guard check == nil else { return }
        lastProgress = channel.eventLoop.now
        schedule()
    }

    /// Checks now, and often from now on.
    func hurry() {
        if !exchange(&isHurried, with: true) { period = .microseconds(250) }
        if check == nil { lastProgress = channel.eventLoop.now }
        check.take()?.cancel()
        examine()
    }

    func stop() {
        check.take()?.cancel()
        isWriting = { false }
        report = { _ in }
    }

    private func schedule() {
        check = channel.eventLoop.assumeIsolated().scheduleTask(in: period) {
            self.check = nil
            self.examine()
        }
        if isHurried { period = min(period * 2, Self.shortPeriod) }
    }

    private func examine() {
        guard channel.isActive else { return }
        let (state, now) = (TCPState(channel), channel.eventLoop.now)
        if let bytes = state?.acknowledgedBytes, exchange(&acknowledgedBytes, with: bytes) != bytes {
            lastProgress = now
            report(.progress)
        }
        guard !isSettled else { return report(.settled) }
        let stalled = now - lastProgress
        if let writeTimeout, stalled >= writeTimeout {
            logger.notice("closing the connection: the peer does not read")
            return report(.dead)
        }
        if stalled >= Self.silence, state?.isUnanswered == true {
            logger.notice("closing the connection: the peer's host does not answer")
            return report(.dead)
        }
        if stalled >= Self.silence, !exchange(&hasWarned, with: true) {
            logger.warning("the peer reads very slowly or not at all; waiting for it")
        }
        schedule()
    }
}
