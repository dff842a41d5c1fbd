/// Runs one task for each element of a changing set, until the caller is cancelled. A task is cancelled when its element leaves.
package func forEachTask<Element: Hashable & Sendable>(
    in elements: Published<Set<Element>>, _ work: @escaping @Sendable (Element) async -> Void
) async {
    let running = Published<Set<Element>>([])
    let alarm = Alarm()
    elements.subscribers.add(alarm)
    running.subscribers.add(alarm)
    await withDiscardingTaskGroup { tasks in
        repeat {
            for element in elements.value.subtracting(running.value) {
                running.update { $0.insert(element) }
                tasks.addTask {
                    _ = await finishing({ await work(element) }, unless: elements, is: { !$0.contains(element) })
                    running.update { $0.remove(element) }
                }
            }
        } while (try? await alarm.wait()) != nil
    }
}

/// Asks a peer for its news again and again, until the task is cancelled.
/// - Parameters:
///   - pause: returns the shortest time between the starts of two requests.
///   - alarm: rings when `pause` may return a shorter time.
///   - request: returns whether to ask again at once, because further news wait.
package func followPeer(
    pausing pause: () -> Duration, wokenBy alarm: Alarm = Alarm(), _ request: () async -> Bool
) async {
    while !Task.isCancelled {
        let start = TimePoint.now
        if await request() { continue }
        while !Task.isCancelled, case let end = start + pause(), .now < end { try? await alarm.wait(until: end) }
    }
}

/// Makes a request whose answer may wait for news. Gives it up, and returns nil, as soon as an answer is needed at once.
/// - Parameter request: gets whether the answer may wait.
package func interrupting<Answer: Sendable>(
    by isUrgent: Published<Bool>, _ request: @escaping @Sendable (Bool) async -> Answer
) async -> Answer? {
    guard !isUrgent.value else { return await request(false) }
    return await finishing({ await request(true) }, unless: isUrgent, is: { $0 })
}

/// Returns the result of `work`. Cancels it, and returns nil, if a value meets a condition before.
private func finishing<Result: Sendable, Value>(
    _ work: @escaping @Sendable () async -> Result, unless value: Published<Value>,
    is isMeant: @escaping @Sendable (Value) -> Bool
) async -> Result? {
    await withTaskGroup(of: Result?.self) { tasks in
        tasks.addTask { await work() }
        tasks.addTask {
            try? await value.wait(until: isMeant)
            return nil
        }
        defer { tasks.cancelAll() }
        return await tasks.next() ?? nil
    }
}
