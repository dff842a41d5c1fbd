/// A replica that can be read while others may change it, such as `LiveReplica`.
public protocol ReadableReplica: Sendable {
    /// Calls `body` with the replica, which cannot change until `body` returns.
    func read<Result, Failure: Error>(
        _ body: (borrowing Replica) throws(Failure) -> Result
    ) throws(Failure) -> Result
}

extension ReadableReplica {
    /// Returns a copy of the replica, which does not change any more.
    public func snapshot() -> Replica { read { copy $0 } }
}

/// A copy of a replica, which only its owner can change.
extension Replica: ReadableReplica {
    public func read<Result, Failure: Error>(
        _ body: (borrowing Replica) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try body(self)
    }
}
