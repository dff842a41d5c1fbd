import Foundation
import Scheduling

/// One thread that runs all tasks of a simulation. When all of them wait, the clock jumps to the next timer.
///
/// The other types of this module have no locks, because only this thread uses them.
final class VirtualTime: @unchecked Sendable {
    private struct Timer {
        let deadline: TimePoint
        let number: Int
        let fire: @Sendable () -> Void
    }

    private let condition = NSCondition()
    private var jobs: [@Sendable () -> Void] = []
    /// The next timer is the last one.
    private var timers: [Timer] = []
    private var timerCount = 0
    private var present = TimePoint.system
    private var isStopped = false
    private var holds = 0
    /// A moment on both clocks, if this one follows the wall clock.
    private var anchor: (date: Date, time: TimePoint)?
    private var owner: pthread_t?
    private var foreignReads = 0

    var now: TimePoint {
        condition.withLock {
            if let owner, owner != pthread_self() { foreignReads += 1 }
            return present
        }
    }

    /// How often other threads have read the clock. It does not wait for their tasks.
    var strayReads: Int { condition.withLock { foreignReads } }

    func start() {
        let thread = Thread {
            self.change { self.owner = pthread_self() }
            while let work = self.next() { for job in work { job() } }
        }
        thread.stackSize = 8 << 20
        thread.start()
    }

    func stop() { change { isStopped = true } }

    func enqueue(_ job: @escaping @Sendable () -> Void) { change { jobs.append(job) } }

    /// Calls `fire` at a deadline, and returns a function that cancels the call. Timers of one moment keep their order.
    @discardableResult
    func schedule(at deadline: TimePoint, _ fire: @escaping @Sendable () -> Void) -> @Sendable () -> Void {
        var number = 0
        change {
            timerCount += 1
            number = timerCount
            let index = timers.lastIndex { $0.deadline > deadline }.map { $0 + 1 } ?? 0
            timers.insert(Timer(deadline: deadline, number: number, fire: fire), at: index)
        }
        return { [number] in self.change { self.timers.removeAll { $0.number == number } } }
    }

    func after(_ delay: Duration, _ fire: @escaping @Sendable () -> Void) { schedule(at: now + delay, fire) }

    /// Slows the clock down to real time while `body` runs. Libraries use other threads to cancel their waits.
    nonisolated(nonsending) func inRealTime(_ body: () async -> Void) async {
        change { holds += 1 }
        await body()
        change { holds -= 1 }
    }

    /// Lets no timer fire before its time on the wall clock. After a delay, the clock catches up.
    /// - Parameter date: the present of this clock.
    func followWallClock(from date: Date) { change { anchor = (date, present) } }

    private func change(_ body: () -> Void) {
        condition.withLock(body)
        condition.signal()
    }

    /// Waits until the concurrency pool has begun its queued tasks. Other tests can keep it busy for a minute. The caller has the lock.
    private func awaitPool() {
        condition.unlock()
        defer { condition.lock() }
        let turn = DispatchSemaphore(value: 0)
        Task.detached(priority: .medium) { turn.signal() }
        turn.wait()
    }

    /// Waits for the next work. Returns nil after ``stop()``.
    private func next() -> [@Sendable () -> Void]? {
        condition.lock()
        defer { condition.unlock() }
        while jobs.isEmpty, !isStopped {
            guard let deadline = timers.last?.deadline else {
                condition.wait()
                continue
            }
            if holds > 0 {
                awaitPool()
                let end = Date(timeIntervalSinceNow: (deadline - present) / .seconds(1))
                if !jobs.isEmpty || isStopped || condition.wait(until: end) { continue }
            } else if let anchor, condition.wait(until: anchor.date + (deadline - anchor.time) / .seconds(1)) {
                continue
            }
            guard jobs.isEmpty, let timer = timers.popLast() else { continue }
            present = max(present, timer.deadline)
            return [timer.fire]
        }
        defer { jobs = [] }
        return isStopped ? nil : jobs
    }
}
