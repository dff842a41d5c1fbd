package import LibC
package import ManagementProtocol

extension ManagementAddress {
    /// Returns whether a user of this machine can give commands to the server without a secret. This may block.
    package func admits(_ user: uid_t) -> Bool {
        switch self {
        case .fifo(let path, _), .unix(let path): LocalUser(user).mayWrite(path)
        case .udp: true
        case .http(let web): web.user == nil && web.certificate == nil && !web.path.contains("?")
        }
    }
}
