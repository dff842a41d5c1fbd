public import BINWire
public import Logging

extension PacketListener {
    /// The limits, the certificates and the time for closing.
    public struct Configuration: Sendable {
        /// The framing of all senders.
        public var framing = Framing.v2_3
        /// Whether to detect the framing of each sender. Answers always use ``framing``.
        public var detectsFraming = false
        /// UDP ignores the limits for connections, and for unread packets.
        public var limits = TransportLimits()
        /// Whether a consumer of ``PacketListener/packets`` calls ``InboundPackets/acknowledge(first:)`` for each batch.
        /// Otherwise, a batch counts as handled when the consumer asks for the next one.
        public var acknowledges = false
        /// The maximum time after ``PacketListener/close()`` for handling what senders have written.
        public var drainTimeout = TCPServer.Configuration().drainTimeout
        /// Whether a socket at `[::]` leaves IPv4 to another one; nil for the setting of the system.
        package var isIPv6Only: Bool?
        public var logger = Logger(label: "bin.listener")
        #if TLS
            /// The certificates for `tls:`.
            public var tls: TLSOptions?
        #endif

        public init() {}

        var server: TCPServer.Configuration {
            var server = TCPServer.Configuration()
            server.framing = framing
            server.detectsFraming = detectsFraming
            server.limits = limits
            server.acknowledges = true
            server.isIPv6Only = isIPv6Only
            server.drainTimeout = drainTimeout
            server.logger = logger
            #if TLS
                server.tls = tls
            #endif
            return server
        }

        var datagrams: UDPTransport.Configuration {
            var datagrams = UDPTransport.Configuration()
            datagrams.framing = framing
            datagrams.detectsFraming = detectsFraming
            datagrams.limits.packetsPerSecond = limits.packetsPerSecond
            datagrams.limits.maximumPacketLength = limits.maximumPacketLength
            datagrams.limits.unpacksEnvelopes = limits.unpacksEnvelopes
            datagrams.isIPv6Only = isIPv6Only
            datagrams.logger = logger
            return datagrams
        }
    }
}
