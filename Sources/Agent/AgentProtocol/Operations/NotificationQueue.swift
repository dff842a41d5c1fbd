package import BINFormats

/// The notifications that wait for their command. It runs only so often per minute.
package struct NotificationQueue: Sendable {
    private var waiting: [JSONValue] = []
    /// The times of the runs of the last minute.
    private var runs: [Duration] = []
    private var dropped = 0

    package static let limit = 100

    package init() {}

    /// Adds a JSON object. If too many wait, the oldest one is dropped.
    package mutating func add(_ event: JSONValue) {
        waiting.append(event)
        guard waiting.count > Self.limit else { return }
        waiting.removeFirst()
        dropped += 1
    }

    /// The time from which ``next(at:perMinute:)`` has a result; nil if nothing waits.
    package func deadline(perMinute: Int) -> Duration? {
        waiting.isEmpty ? nil : runs.count < perMinute ? .zero : runs[runs.count - perMinute] + .seconds(60)
    }

    /// Returns the next object if its command may run now. Its member `dropped` counts those that were lost before it.
    package mutating func next(at now: Duration, perMinute: Int) -> JSONValue? {
        guard let deadline = deadline(perMinute: perMinute), deadline <= now,
            case .object(let members) = waiting.removeFirst()
        else { return nil }
        runs = runs.filter { now - $0 < .seconds(60) } + [now]
        defer { dropped = 0 }
        return .object(members + [("dropped", .of(dropped))])
    }
}
