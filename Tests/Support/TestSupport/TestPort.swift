import Synchronization

/// Port numbers for tests that run at the same time.
public enum TestPort {
    // Begins at a random number, because another process may use some of the ports.
    private static let last = Atomic(Int.random(in: 1000..<2700) * 10)

    /// Returns the first of ten ports that no other test of this process uses. They are below the range that the system
    /// assigns to outgoing connections.
    public static func next() -> Int { last.wrappingAdd(10, ordering: .relaxed).newValue }
}
