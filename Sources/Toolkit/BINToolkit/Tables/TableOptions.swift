public import BINTransport
import BINWire
public import Logging

/// The settings of a ``ReplicatedTable`` or a ``TableCopy``.
public struct TableOptions: Sendable {
    /// Whether anyone who can reach the producer may read its table.
    ///
    /// Otherwise, an address beyond loopback needs TLS with certificates that restrict the followers.
    public var isOpen: Bool
    /// The number of rows beyond which a copy refuses its table, and becomes stale.
    public var maximumRows = 10_000_000
    /// The limits of a producer, such as the number of followers. A follower that is silent for `idleTimeout` is dropped.
    public var limits = TransportLimits()
    public var logger = Logger(label: "bin.table")
    #if TLS
        /// The certificates for `tls:`.
        public var tls: TLSOptions?

        public init(tls: TLSOptions) {
            self.init()
            self.tls = tls
        }
    #endif

    public init(isOpen: Bool = false) {
        self.isOpen = isOpen
        limits.idleTimeout = .seconds(30)
    }

    var listener: PacketListener.Configuration {
        var listener = PacketListener.Configuration()
        listener.limits = limits
        listener.drainTimeout = TableServer.closingTime
        listener.logger = logger
        // The table has its own line for each follower.
        listener.logger.logLevel = max(logger.logLevel, .notice)
        #if TLS
            listener.tls = tls
        #endif
        return listener
    }

    /// Returns whether only chosen followers can connect to an address.
    func restrictsFollowers(at endpoint: BINEndpoint) -> Bool {
        #if TLS
            endpoint.transport == .bins && tls?.restrictsPeers == true
        #else
            false
        #endif
    }

    func apply(to sender: inout PacketSender) {
        sender.logger = logger
        sender.logger.logLevel = max(logger.logLevel, .error)
        #if TLS
            sender.tls = tls
        #endif
    }
}
