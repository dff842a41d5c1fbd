/// Leaves out pipes whose count of 0 was sent in each of the last ``repeats`` broadcasts (RL-3, RL-8).
struct ZeroSuppression: Sendable {
    /// How many times in a row a count of 0 is sent before the pipe is left out.
    static let repeats = 3

    /// The number of zeros in a row for each pipe: up to the last broadcast, and up to the running one.
    private var zeros: [String: Int] = [:]
    private var counted: [String: Int] = [:]

    /// Call this before each broadcast.
    @inline(always)
    mutating func begin() { if !counted.isEmpty { counted.removeAll(keepingCapacity: true) } }

    /// Returns whether the running broadcast contains a pipe whose count is 0.
    mutating func admitsZero(of name: String) -> Bool {
        let earlier = zeros[name] ?? 0
        counted[name] = min(earlier + 1, Self.repeats)
        return earlier < Self.repeats
    }

    /// Call this after a broadcast that has succeeded.
    @inline(always)
    mutating func end() { swap(&zeros, &counted) }

    /// Makes the next broadcasts contain a pipe again even if its count is 0.
    mutating func rearm(_ name: String) { zeros[name] = nil }
}
