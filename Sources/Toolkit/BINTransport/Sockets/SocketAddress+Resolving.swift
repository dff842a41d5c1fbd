import BINWire
package import NIOCore

extension SocketAddress {
    /// Returns the address of a host. A name is looked up, which blocks.
    ///
    /// On a machine whose other addresses are all of IPv6, a look-up would turn 127.0.0.1 into `::ffff:127.0.0.1`.
    package static func resolving(_ host: String, port: Int) throws -> SocketAddress {
        try (try? SocketAddress(ipAddress: host, port: port)) ?? makeAddressResolvingHost(host, port: port)
    }

    static func listening(on endpoint: BINEndpoint) throws(TransportError) -> SocketAddress {
        do { return try resolving(endpoint.host, port: endpoint.port) } catch { throw TransportError(error) }
    }
}
