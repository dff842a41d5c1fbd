import Scheduling

/// A time limit for what normally takes milliseconds. It only bounds how long a failing test takes: a busy machine needs
/// much more time than a quiet one.
public let busyLimit = Duration.seconds(90)

/// Waits until `condition` holds, at most for `limit`. Returns whether it holds.
public func happens(within limit: Duration = busyLimit, _ condition: () async -> Bool) async -> Bool {
    let start = TimePoint.now
    while .now < start + limit, !Task.isCancelled {
        if await condition() { return true }
        // A condition can cost milliseconds, which many waiting tests would take from those that work.
        try? await Task.wait(for: min(.milliseconds(10) + (.now - start) / 50, .milliseconds(100)))
    }
    return await condition()
}
