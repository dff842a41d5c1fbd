/// A time limit for what normally takes milliseconds. It only bounds how long a failing test takes: a busy machine needs
/// much more time than a quiet one.
public let busyLimit = Duration.seconds(90)

/// Waits until `condition` holds, at most for `limit`. Returns whether it holds.
public func happens(within limit: Duration = busyLimit, _ condition: () async -> Bool) async -> Bool {
    let end = ContinuousClock.now + limit
    while ContinuousClock.now < end {
        if await condition() { return true }
        try? await Task.sleep(for: .milliseconds(10))
    }
    return await condition()
}
