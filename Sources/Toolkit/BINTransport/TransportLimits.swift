import BINWire

/// Limits on the connections, packets and memory that peers can use.
public struct TransportLimits: Hashable, Sendable {
    /// The maximum number of connections from all peers together.
    public var connections = 4096
    /// The maximum number of connections from one IPv4 address or IPv6 /64 network. An OpenSIPS server needs one, but
    /// may open another before it closes the first.
    public var connectionsPerAddress = 64
    /// The maximum number of unread bytes per connection. Beyond it, reading pauses, so that TCP slows down the sender.
    public var unreadBytes = 1 << 20
    /// The maximum number of unread packets per connection. Beyond it, reading pauses.
    public var unreadPackets = 16384
    /// The maximum number of packets per second from one IPv4 address or IPv6 /64 network; nil for no limit. When it is
    /// exceeded, accepted connections are read more slowly, and datagrams are dropped.
    public var packetsPerSecond: Int?
    /// The maximum time without received data on a connection; nil for no limit. OpenSIPS uses 120 s.
    public var idleTimeout: Duration? = .seconds(120)
    /// The maximum time without a further byte inside a packet. A slow link may take any time for the whole packet.
    public var packetTimeout: Duration = .seconds(120)
    /// The maximum packet size in bytes. OpenSIPS accepts 65,535 bytes, and since 4.0 only 65,515.
    public var maximumPacketLength = Framing.maximumLength
    /// The maximum number of unsent bytes of answers per connection. When it is exceeded, further answers are refused.
    public var unsentBytes = 1 << 20
    /// How long a peer may leave answers unread before its connection is closed; nil for no limit.
    public var writeTimeout: Duration? = .seconds(30)
    /// Whether a compressed envelope is replaced by its packets. An envelope that is damaged, or exceeds the limits of the
    /// specification, is logged, counted as refused, and delivered as it is.
    public var unpacksEnvelopes = true

    public init() {}

    /// The limits of a cluster's member. Like a server, it gives a connection up after a pause of four seconds inside a packet.
    package static var ofMembers: TransportLimits {
        var limits = TransportLimits()
        limits.packetTimeout = .seconds(4)
        return limits
    }
}

/// The packet rate of one address, limited by a token bucket that allows bursts of one second.
struct PacketRate: Sendable {
    let perSecond: Int
    private var tokens: Double
    private var last: ContinuousClock.Instant

    init(perSecond: Int, now: ContinuousClock.Instant) {
        self.perSecond = Swift.max(1, perSecond)
        self.tokens = Double(self.perSecond)
        self.last = now
    }

    /// Takes `count` tokens, even if fewer are available. Returns the time until the missing ones are refilled.
    mutating func take(_ count: Int, now: ContinuousClock.Instant) -> Duration {
        refill(now)
        tokens -= Double(count)
        return tokens >= 0 ? .zero : .seconds(-tokens / Double(perSecond))
    }

    /// Takes the tokens for one datagram with `packets` packets. Returns false if no token is available.
    mutating func takeOne(of packets: Int = 1, now: ContinuousClock.Instant) -> Bool {
        refill(now)
        guard tokens >= 1 else { return false }
        tokens -= Double(packets)
        return true
    }

    private mutating func refill(_ now: ContinuousClock.Instant) {
        guard now > last else { return }
        let elapsed = (now - last) / .seconds(1)
        tokens = Swift.min(Double(perSecond), tokens + elapsed * Double(perSecond))
        last = now
    }
}
