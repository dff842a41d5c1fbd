/// The evidence on which a write rests.
package enum Justification: Hashable, Sendable {
    /// The running server of this node has that state.
    case held(by: Int32)
    /// No log has had a gap since the state was last seen.
    case completeLogs
    /// A log has the end of this very version.
    case loggedEnd
    /// The setting `restore` permits it.
    case restore
    /// The operator has named this node as right.
    case order(following: Int32)
    /// The server has missed a packet of the cluster protocol. No record changes.
    case missedPacket

    var holder: Int32? { if case .held(let node) = self { node } else { nil } }
}
