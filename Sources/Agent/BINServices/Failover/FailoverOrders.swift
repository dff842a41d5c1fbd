/// The orders of operators that failover obeys.
package protocol FailoverOrders: Sendable {
    var isPaused: Bool { get }

    /// Returns whether a server may own its tags without a majority.
    func isAlone(_ node: Int32) -> Bool
    func endAlone(_ node: Int32)
}
