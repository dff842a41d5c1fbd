/// A table that keeps at least the latest 8192 entries, and at most twice as many. Its keys are hashes.
struct RecentValues<Value: Sendable>: Sendable {
    private var recent: [Int: Value] = [:]
    private var earlier: [Int: Value] = [:]

    var isEmpty: Bool { recent.isEmpty }

    subscript(key: Int) -> Value? { recent[key] ?? earlier[key] }

    mutating func set(_ value: Value, for key: Int) {
        if recent.count == 8192 {
            swap(&earlier, &recent)
            recent.removeAll(keepingCapacity: true)
        }
        recent[key] = value
    }
}
