@_exported public import BINGossip
public import BINMessages
public import BINWire

@_exported public import struct BINMessages.Instant
@_exported public import struct BINMessages.PacketSource
@_exported public import struct BINMessages.WireName
@_exported public import struct BINWire.BINEndpoint
@_exported public import struct BINWire.IPAddress

// Former names, which released programs use.

@available(*, deprecated, renamed: "BINEndpoint")
public typealias NodeURL = BINEndpoint

@available(*, deprecated, renamed: "IPAddress")
public typealias PeerAddress = IPAddress

@available(*, deprecated, renamed: "FlagLossReason")
public typealias LossReason = FlagLossReason

@available(*, deprecated, renamed: "MessageKind")
public typealias GossipKind = MessageKind

extension MessageKind {
    @available(*, deprecated, renamed: "gossipSummary")
    public static var summary: MessageKind { .gossipSummary }

    @available(*, deprecated, renamed: "gossipDigest")
    public static var digest: MessageKind { .gossipDigest }

    @available(*, deprecated, renamed: "gossipDelta")
    public static var delta: MessageKind { .gossipDelta }
}

extension BINEndpoint {
    @available(*, deprecated, renamed: "Transport")
    public typealias Scheme = Transport

    @available(*, deprecated, message: "use transport")
    public var scheme: Transport {
        get { transport }
        set { transport = newValue }
    }

    @available(*, deprecated, message: "use maximumURLLength")
    public static var maximumLength: Int {
        maximumURLLength
    }

    @available(*, deprecated, message: "use init(nodeURL:)")
    public init?(_ text: some StringProtocol) {
        self.init(nodeURL: text)
    }

    @available(*, deprecated, message: "use the value itself")
    public init(_ url: BINEndpoint) {
        self = url
    }

    @_disfavoredOverload
    @available(*, deprecated, message: "pass the port as Int")
    public init(_ scheme: Transport = .bin, host: String, port: UInt16) {
        self.init(scheme, host: host, port: Int(port))
    }
}

@available(*, deprecated, message: "leave out 'into', and take the property 'actions'")
extension ClusterMember {
    public mutating func activate(_ name: WireName, at now: Instant, into list: inout [ClusterAction])
        throws(SendFailure)
    {
        defer { list += exchange(&actions, with: []) }
        try activate(name, at: now)
    }

    public mutating func announceRemoval(of node: Int32, at now: Instant, into list: inout [ClusterAction])
        throws(SendFailure)
    {
        defer { list += exchange(&actions, with: []) }
        try announceRemoval(of: node, at: now)
    }

    @discardableResult
    public mutating func broadcast(
        _ bytes: RawSpan, to scope: BroadcastScope = .all, at now: Instant, into list: inout [ClusterAction]
    ) throws(SendFailure) -> [Int32] {
        defer { list += exchange(&actions, with: []) }
        return try broadcast(bytes, to: scope, at: now)
    }

    public mutating func connectionClosed(to node: Int32, at now: Instant, into list: inout [ClusterAction]) {
        defer { list += exchange(&actions, with: []) }
        connectionClosed(to: node, at: now)
    }

    public mutating func endSync(_ offer: SyncOffer, at now: Instant, into list: inout [ClusterAction])
        throws(SendFailure)
    {
        defer { list += exchange(&actions, with: []) }
        try endSync(offer, at: now)
    }

    public mutating func leave(at now: Instant, into list: inout [ClusterAction]) {
        defer { list += exchange(&actions, with: []) }
        leave(at: now)
    }

    @discardableResult
    public mutating func ping(_ node: Int32, at now: Instant, into list: inout [ClusterAction]) -> UInt64? {
        defer { list += exchange(&actions, with: []) }
        return ping(node, at: now)
    }

    public mutating func provide(
        _ bytes: RawSpan, dataVersion: Int16, to offer: SyncOffer, at now: Instant, into list: inout [ClusterAction]
    ) throws(SendFailure) {
        defer { list += exchange(&actions, with: []) }
        try provide(bytes, dataVersion: dataVersion, to: offer, at: now)
    }

    public mutating func receive(
        _ bytes: RawSpan, _ header: PacketHeader, from source: PacketSource, at now: Instant,
        into list: inout [ClusterAction]
    ) {
        defer { list += exchange(&actions, with: []) }
        receive(bytes, header, from: source, at: now)
    }

    public mutating func reload(_ nodes: [NodeConfiguration], at now: Instant, into list: inout [ClusterAction])
        throws(ConfigurationFault)
    {
        defer { list += exchange(&actions, with: []) }
        try reload(nodes, at: now)
    }

    public mutating func removeNode(_ node: Int32, at now: Instant, into list: inout [ClusterAction]) {
        defer { list += exchange(&actions, with: []) }
        removeNode(node, at: now)
    }

    @discardableResult
    public mutating func requestSync(_ name: WireName, at now: Instant, into list: inout [ClusterAction]) -> Bool {
        defer { list += exchange(&actions, with: []) }
        return requestSync(name, at: now)
    }

    public mutating func send(_ bytes: RawSpan, to node: Int32, at now: Instant, into list: inout [ClusterAction])
        throws(SendFailure)
    {
        defer { list += exchange(&actions, with: []) }
        try send(bytes, to: node, at: now)
    }

    public mutating func sendCommand(
        _ name: WireName, parameters: [[UInt8]], to node: Int32, into list: inout [ClusterAction]
    ) throws(SendFailure) {
        defer { list += exchange(&actions, with: []) }
        try sendCommand(name, parameters: parameters, to: node)
    }

    public mutating func sendFailed(
        to node: Int32, packet: [UInt8]? = nil, at now: Instant, into list: inout [ClusterAction]
    ) {
        defer { list += exchange(&actions, with: []) }
        sendFailed(to: node, packets: packet.map { [$0] } ?? [], at: now)
    }

    public mutating func sendMessage(
        _ message: [UInt8], tag: [UInt8], isRequest: Bool, to node: Int32, into list: inout [ClusterAction]
    ) throws(SendFailure) {
        defer { list += exchange(&actions, with: []) }
        try sendMessage(message, tag: tag, isRequest: isRequest, to: node)
    }

    public mutating func sendOverBridge(_ bytes: RawSpan, to cluster: Int32, into list: inout [ClusterAction])
        throws(SendFailure)
    {
        defer { list += exchange(&actions, with: []) }
        try sendOverBridge(bytes, to: cluster)
    }

    public mutating func setCapability(
        _ name: WireName, isEnabled: Bool, at now: Instant, into list: inout [ClusterAction]
    ) {
        defer { list += exchange(&actions, with: []) }
        setCapability(name, isEnabled: isEnabled, at: now)
    }

    public mutating func setEnabled(_ isOn: Bool, at now: Instant, into list: inout [ClusterAction]) {
        defer { list += exchange(&actions, with: []) }
        setEnabled(isOn, at: now)
    }

    public mutating func setNode(_ node: NodeConfiguration, at now: Instant, into list: inout [ClusterAction])
        throws(ConfigurationFault)
    {
        defer { list += exchange(&actions, with: []) }
        try setNode(node, at: now)
    }

    public mutating func setSynced(_ name: WireName, _ isOn: Bool, at now: Instant, into list: inout [ClusterAction]) {
        defer { list += exchange(&actions, with: []) }
        setSynced(name, isOn, at: now)
    }

    public mutating func start(at now: Instant, into list: inout [ClusterAction]) {
        defer { list += exchange(&actions, with: []) }
        start(at: now)
    }

    public mutating func syncApplied(_ name: WireName, chunks: Int, at now: Instant, into list: inout [ClusterAction]) {
        defer { list += exchange(&actions, with: []) }
        syncApplied(name, chunks: chunks, at: now)
    }

    public mutating func syncRefused(_ name: WireName, at now: Instant, into list: inout [ClusterAction]) {
        defer { list += exchange(&actions, with: []) }
        syncRefused(name, at: now)
    }

    public mutating func tick(at now: Instant, into list: inout [ClusterAction]) {
        defer { list += exchange(&actions, with: []) }
        tick(at: now)
    }
}
