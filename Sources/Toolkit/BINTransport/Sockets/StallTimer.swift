import NIOCore

/// A timer that fires if pending work makes no progress for some time. Use it on a single event loop only.
final class StallTimer {
    private let limit: TimeAmount?
    private var lastProgress = NIODeadline.distantPast
    private var eventLoop: (any EventLoop)?
    private var task: Scheduled<Void>?

    /// Creates a timer. If `limit` is nil, it never fires.
    init(limit: Duration?) { self.limit = limit.map { TimeAmount($0) } }

    /// Restarts the time limit. Call this when the work makes progress.
    func reset() { lastProgress = eventLoop?.now ?? .now() }

    func cancel() { task.take()?.cancel() }

    /// Starts the timer, or restarts its time limit. It stops when nothing is pending or after it called `onTimeout`.
    func start(
        on eventLoop: any EventLoop, isPending: @escaping () -> Bool = { true }, onTimeout: @escaping () -> Void
    ) {
        self.eventLoop = eventLoop
        reset()
        guard task == nil, let limit else { return }
        schedule(after: limit, limit, eventLoop, isPending, onTimeout)
    }

    /// Starts the timer. A running one keeps its time limit.
    func startUnlessRunning(
        on eventLoop: any EventLoop, isPending: @escaping () -> Bool, onTimeout: @escaping () -> Void
    ) {
        if task == nil { start(on: eventLoop, isPending: isPending, onTimeout: onTimeout) }
    }

    private func schedule(
        after delay: TimeAmount, _ limit: TimeAmount, _ eventLoop: any EventLoop, _ isPending: @escaping () -> Bool,
        _ onTimeout: @escaping () -> Void
    ) {
        task = eventLoop.assumeIsolated().scheduleTask(in: delay) {
            self.task = nil
            guard isPending() else { return }
            let stalled = eventLoop.now - self.lastProgress
            guard stalled < limit else { return onTimeout() }
            self.schedule(after: limit - stalled, limit, eventLoop, isPending, onTimeout)
        }
    }
}
