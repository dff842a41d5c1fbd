import BINMessages
import LibC
import ManagementProtocol
import Scheduling
import Synchronization

/// The turn of one request at a management interface, which answers one request at a time.
///
/// A list waits until no other request is open. A short request never waits, so at most one list is ahead of it in the
/// server's queue. The time of that list does not count towards its timeout. Other processes take part by a lock on the FIFO.
final class ManagementTurn: Sendable {
    private struct Users {
        var short = 0
        var lists = 0
    }

    private static let users = Mutex<[ManagementAddress: Users]>([:])
    /// The time that a short request usually grants to a list, and the time that it grants if a sharing tag depends on it.
    static let usualPatience = Duration.seconds(600)
    static let patienceOfTags = Duration.seconds(5)
    private static let pause = Duration.milliseconds(20)

    private let address: ManagementAddress
    private let isList: Bool
    private let timeout: Duration
    let patience: Duration
    private let start = TimePoint.now
    /// The latest time at which a list was ahead, and whether it may still be.
    private let delay = Mutex((until: Duration.zero, mayLast: true))

    /// Waits for the requests of this process, at most for half of the timeout. Call ``end()`` after the answer.
    init(at address: ManagementAddress, isList: Bool, timeout: Duration, patience: Duration) async {
        (self.address, self.isList, self.timeout, self.patience) = (address, isList, timeout, patience)
        while !join(evenIfBusy: !isList || elapsed > timeout / 2 || Task.isCancelled) {
            try? await Task.wait(for: Self.pause)
        }
    }

    private func join(evenIfBusy: Bool) -> Bool {
        Self.users.withLock { users in
            guard evenIfBusy || users[address] == nil else { return false }
            count(1, in: &users)
            return true
        }
    }

    func end() { Self.users.withLock { count(-1, in: &$0) } }

    private func count(_ change: Int, in users: inout [ManagementAddress: Users]) {
        var own = users[address] ?? Users()
        if isList { own.lists += change } else { own.short += change }
        users[address] = own.short + own.lists == 0 ? nil : own
    }

    var elapsed: Duration { .now - start }

    var isBehindList: Bool { !isList && Self.users.withLock { $0[address]?.lists ?? 0 > 0 } }

    /// Returns whether the request has timed out. Call this several times a second.
    /// - Parameter fifo: the open FIFO of the server, if the request went there.
    func isOver(at fifo: CInt? = nil) -> Bool {
        let now = elapsed
        return delay.withLock { delay in
            delay.mayLast = delay.mayLast && !isList && now < patience && (fifo.map(Self.isListed) ?? isBehindList)
            if delay.mayLast { delay.until = now }
            return now - delay.until >= timeout
        }
    }

    /// Returns whether a running server has the list of another client open. If not, further lists wait for the caller.
    private static func isListed(_ fifo: CInt) -> Bool {
        var reader = pollfd(fd: fifo, events: 0, revents: 0)
        return flock(fifo, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK && poll(&reader, 1, 0) == 0
    }

    /// Blocks until the other clients of a FIFO let the request go. The lock ends with the descriptor.
    ///
    /// Releases up to 3.1 lose one of two open requests (MI-3), so short ones wait, too. For an unknown release they wait
    /// only briefly, because the holder of the lock may hang.
    func lock(_ fifo: CInt, of release: Release?, _ work: BlockingWork) throws(ManagementError) {
        let queues = release.map { $0.major > 3 || $0.minor > 1 }
        guard isList || queues != true else { return _ = isOver(at: fifo) }
        let limit = isList ? timeout / 2 : min(timeout / 4, .seconds(1))
        while flock(fifo, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK || errno == EINTR {
            if queues != false, elapsed > limit { return }
            guard !work.isCancelled else { throw .silent("interrupted") }
            guard queues == nil || !isOver() else { throw .silent("it is busy with another request") }
            usleep(isList ? 20_000 : 2000)
        }
        delay.withLock { $0.mayLast = false }
    }
}
