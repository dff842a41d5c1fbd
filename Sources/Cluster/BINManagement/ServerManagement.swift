public import BINMessages

/// The management interface of an OpenSIPS server, as far as a failover needs it.
public protocol ServerManagement: Sendable {
    /// Returns the sharing tags of the cluster that the server knows, each with whether it is active on the server.
    func tags(of cluster: Int32, within timeout: Duration) async throws(ManagementError) -> [WireName: Bool]

    /// Returns the capabilities whose data the server has not received yet.
    func unsyncedCapabilities(of cluster: Int32, within timeout: Duration) async throws(ManagementError) -> [String]

    /// Makes a sharing tag active on the server. The other servers then deactivate it.
    func activate(_ tag: WireName, of cluster: Int32, within timeout: Duration) async throws(ManagementError)
}

/// The reason why an OpenSIPS server did not perform a management command.
public enum ManagementError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Nothing listens at the address, so the server is not running.
    case down(String)
    /// No answer arrived in time, or the connection broke. The server may perform the command later.
    case silent(String)
    /// The server answered with an error, or the request lacks a permission.
    case refused(String)

    package var isDown: Bool { if case .down = self { true } else { false } }

    public var description: String {
        switch self {
        case .down(let reason): "the server does not run: \(reason)"
        case .silent(let reason): "the server does not answer: \(reason)"
        case .refused(let reason): reason
        }
    }
}
