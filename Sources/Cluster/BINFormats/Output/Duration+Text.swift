extension Duration {
    /// The duration in seconds, with three decimals.
    package var secondsText: String {
        let milliseconds = Int((self / .milliseconds(1)).rounded())
        return "\(milliseconds / 1000).\(String(milliseconds % 1000 + 1000).dropFirst())"
    }
}
