import BINWire

/// Whether a connection may carry envelopes (DX-2).
struct EnvelopePermission: Sendable {
    private(set) var isGranted: Bool
    /// The trailer of the envelopes; nil for that of their first packet.
    private(set) var routing: Routing?
    private let isNegotiated: Bool
    /// The number of ended connections that the negotiator has not learned of. Until then, it speaks of a former peer.
    private var unknownBreaks = 0

    init(_ configuration: TCPClient.Configuration) {
        isNegotiated = configuration.negotiatesCompression
        isGranted = configuration.compression != nil && configuration.framing == .v2_3 && !isNegotiated
    }

    /// - Parameter routing: nil if the peer accepts no envelopes.
    mutating func negotiated(_ routing: Routing?) {
        isGranted = routing != nil && unknownBreaks == 0
        self.routing = routing
    }

    mutating func connectionEnded() {
        guard isNegotiated else { return }
        isGranted = false
        unknownBreaks += 1
    }

    mutating func acknowledgeBreak() { unknownBreaks = max(0, unknownBreaks - 1) }
}
