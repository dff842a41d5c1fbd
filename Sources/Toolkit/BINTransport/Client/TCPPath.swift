import NIOCore

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// What the system knows of the way to the other end of a connection. Only Linux tells.
package enum TCPPath: Sendable {
    /// The other host has just acknowledged all bytes, and its program has had time to answer them.
    case working
    /// A segment was repeated twice. Each further pause is twice as long.
    case stalled
    case unknown

    init(of channel: any Channel) async {
        self = .unknown
        #if os(Linux)
            guard channel.isActive, let info = try? await (channel as? any SocketOptionProvider)?.getTCPInfo().get()
            else { return }
            if info.tcpi_retransmits >= 2 { self = .stalled }
            if info.tcpi_unacked == 0, (200..<1000).contains(info.tcpi_last_ack_recv) { self = .working }
        #endif
    }
}
