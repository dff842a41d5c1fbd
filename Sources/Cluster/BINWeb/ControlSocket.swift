package import BINWire
import LibC
import NIOHTTP1

/// A Unix socket at which a service answers the same requests as at its HTTP port, without TLS.
///
/// The kernel names the user of each connection. Root and the user of the service therefore need no token there.
package struct ControlSocket: Hashable, Sendable, CustomStringConvertible {
    package let path: String

    /// The names are abstract, so they belong to the network namespace, as the ports do.
    private static let prefix = "opensips-bin/http/"

    /// The socket of the service with an HTTP address.
    package init(of address: HostAndPort) {
        let host = ["0.0.0.0": "127.0.0.1", "localhost": "127.0.0.1", "::": "::1"][address.host] ?? address.host
        // The name of a Unix socket has at most 107 bytes.
        path =
            "\0" + Self.prefix + String(decoding: "\(HostAndPort(host, address.port))".utf8.suffix(80), as: UTF8.self)
    }

    /// The socket in the runtime folder of an agent. Unlike a name, no other user can take its place.
    package init(in folder: String) { path = "\(folder)/control" }

    package var isFile: Bool { !path.hasPrefix("\0") }

    package var description: String { isFile ? path : "@\(path.dropFirst())" }

    /// Returns whether a process listens here, even one that is too busy to answer.
    package func isInUse() async -> Bool {
        do {
            _ = try await HTTPCall(at: self, timeout: .seconds(1)).ask(.GET, "/")
            return true
        } catch {
            return error as? HTTPCallError == .timeout
        }
    }

    /// Returns the HTTP addresses of all services that have a control socket. This blocks.
    package static func addresses() -> [HostAndPort] {
        let table = String(decoding: (try? WholeFile("/proc/net/unix").contents(upTo: 16 << 20)) ?? [], as: UTF8.self)
        // Linux shows each zero byte of a name as @.
        let names = table.split(whereSeparator: \.isWhitespace).filter { $0.hasPrefix("@" + prefix) }
        return Set(names).sorted().compactMap { name in
            try? HostAndPort(parsing: String(name.dropFirst(prefix.count + 1).prefix { $0 != "@" }), defaultPort: 80)
        }
    }
}
