/// Leaves out pipes whose count of 0 was sent in each of the last ``repeats`` broadcasts (RL-3, RL-8).
struct ZeroSuppression: Sendable {
    /// How many times in a row a count of 0 is sent before the pipe is left out.
    static let repeats = 3

    private var zeros: [String: Int] = [:]

    /// Returns the pipes to send in the next broadcast.
    mutating func run(over pipes: [PipeCount]) -> [PipeCount] {
        var counted: [String: Int] = [:]
        let sent = pipes.filter { pipe in
            guard pipe.count == 0 else { return true }
            let earlier = zeros[pipe.name] ?? 0
            counted[pipe.name] = min(earlier + 1, ZeroSuppression.repeats)
            return earlier < ZeroSuppression.repeats
        }
        zeros = counted
        return sent
    }

    /// Makes the next broadcasts contain a pipe again even if its count is 0.
    mutating func rearm(_ name: String) { zeros[name] = nil }
}
