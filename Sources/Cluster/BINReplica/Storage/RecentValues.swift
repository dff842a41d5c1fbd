/// A table that keeps at least the latest ``size`` entries, and at most twice as many. Its keys are hashes.
struct RecentValues<Value: Sendable>: Sendable {
    let size: Int
    private var recent: [Int: Value] = [:]
    private var earlier: [Int: Value] = [:]

    init(size: Int = 8192) { self.size = size }

    var isEmpty: Bool { recent.isEmpty }

    subscript(key: Int) -> Value? { recent[key] ?? earlier[key] }

    mutating func set(_ value: Value, for key: Int) {
        if recent.count == size {
            swap(&earlier, &recent)
            recent.removeAll(keepingCapacity: true)
        }
        recent[key] = value
    }
}
