package import NIOCore
import NIOPosix
package import Scheduling

/// A thread for one part of a program that runs for good. Its tasks, its timers and its sockets share one event loop.
///
/// No other part can delay it, and a timer or a packet wakes only this thread. The concurrency pool would wake two or three.
package final class EventThread: Runtime, TaskExecutor, SystemNetwork {
    package let loops: any EventLoopGroup
    private let loop: any EventLoop

    /// Starts a thread, which ends with the process. A simulation has only one, and gets its own runtime back.
    package static func start() -> any Runtime {
        if let runtime = Current.runtime, runtime.isSimulated { return runtime }
        return EventThread()
    }

    init() {
        loops = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        loop = loops.next()
    }

    package var executor: (any TaskExecutor)? { self }
    package var mayBlock: Bool { false }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }

    package func schedule(at deadline: TimePoint, _ fire: @escaping @Sendable () -> Void) -> @Sendable () -> Void {
        let timer = loop.scheduleTask(in: .nanoseconds(deadline.remainingNanoseconds), fire)
        return { timer.cancel() }
    }
}
