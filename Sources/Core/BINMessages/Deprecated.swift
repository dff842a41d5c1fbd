public import BINWire

// Former names, which released programs use.

@available(*, deprecated, renamed: "IPAddress")
public typealias SenderAddress = IPAddress

@available(*, deprecated, renamed: "MediaForkDestination")
public typealias MediaForkChange = MediaForkDestination

extension IPAddress {
    @available(*, deprecated, message: "use init(ipv6High:low:) or init(ipv4:)")
    public init(high: UInt64, low: UInt64) {
        self.init(ipv6High: high, low: low)
    }
}

@available(*, deprecated, message: "use the keys in Spec/mid_registrar.md")
public enum MidRegistrarKey: String, CaseIterable, Sendable {
    case from = "F"
    case to = "T"
    case requestURI = "ru"
    case nextHop = "hop"
    case callID = "CID"
    case lastCSeq = "Seq"
    case contact = "Con"
    case expires = "exp"
    case outgoingExpires = "expO"
    case lastRegistration = "LRTs"
    case skipDeregistration = "noDR"
}

extension DialogCreated {
    @available(*, deprecated, message: "use content")
    public var dialog: DialogState {
        get { content }
        set { content = newValue }
    }
}

extension DialogUpdated {
    @available(*, deprecated, message: "use content")
    public var dialog: DialogState {
        get { content }
        set { content = newValue }
    }
}

extension DialogSyncChunk {
    @available(*, deprecated, message: "use content")
    public var dialog: DialogState {
        get { content }
        set { content = newValue }
    }
}

extension EntitySyncChunk {
    @available(*, deprecated, message: "use content")
    public var created: EntityCreate {
        get { content }
        set { content = newValue }
    }
}

extension LoadBalancerStatusUpdate {
    @available(*, deprecated, message: "use content")
    public var status: LoadBalancerStatus {
        get { content }
        set { content = newValue }
    }
}

extension LoadBalancerSyncChunk {
    @available(*, deprecated, message: "use content")
    public var status: LoadBalancerStatus {
        get { content }
        set { content = newValue }
    }
}

extension PipeAggregateCore {
    @available(*, deprecated, message: "use content")
    public var aggregate: PipeAggregate {
        get { content }
        set { content = newValue }
    }
}

extension PipeAggregateEdge {
    @available(*, deprecated, message: "use content")
    public var aggregate: PipeAggregate {
        get { content }
        set { content = newValue }
    }
}

extension PresencePublish {
    @available(*, deprecated, message: "use content")
    public var presentity: Presentity {
        get { content }
        set { content = newValue }
    }
}

extension PresenceSyncChunk {
    @available(*, deprecated, message: "use content")
    public var presentity: Presentity {
        get { content }
        set { content = newValue }
    }
}

extension SiprecSessionContext {
    @available(*, deprecated, message: "use content")
    public var session: SiprecSession {
        get { content }
        set { content = newValue }
    }
}

extension TransactionReply {
    @available(*, deprecated, message: "use content")
    public var received: ReceivedMessage {
        get { content }
        set { content = newValue }
    }
}

extension TransactionRequest {
    @available(*, deprecated, message: "use content")
    public var received: ReceivedMessage {
        get { content }
        set { content = newValue }
    }
}

extension MediaFork {
    @available(*, deprecated, message: "use destination.address")
    public var address: Text {
        get { destination.address }
        set { destination.address = newValue }
    }

    @available(*, deprecated, message: "use destination.port")
    public var port: Text {
        get { destination.port }
        set { destination.port = newValue }
    }

    @available(*, deprecated, message: "use destination.forkIndex")
    public var forkIndex: Int32 {
        get { destination.forkIndex }
        set { destination.forkIndex = newValue }
    }

    @available(*, deprecated, message: "use destination.state")
    public var state: Int32 {
        get { destination.state }
        set { destination.state = newValue }
    }
}

extension FieldVisitor where Self: ~Copyable, Self: ~Escapable {
    @available(*, deprecated, message: "pass a FieldLabel")
    public mutating func count(_ name: StaticString, _ value: inout Int32, atMost limit: Int32, _ note: StaticString)
        throws(WireError)
    {
        try count(FieldLabel(name, note), &value, atMost: limit)
    }

    @available(*, deprecated, message: "pass a FieldLabel")
    public mutating func integers(
        _ name: StaticString, _ values: inout [Int32], count: Int32, _ meaning: Meaning, _ note: StaticString
    ) throws(WireError) {
        try integers(FieldLabel(name, note, meaning), &values, count: count)
    }

    @available(*, deprecated, message: "pass a FieldLabel")
    public mutating func texts(_ name: StaticString, _ values: inout TextList, count: Int32, _ note: StaticString)
        throws(WireError)
    {
        try texts(FieldLabel(name, note), &values, count: count)
    }

    @available(*, deprecated, message: "pass a FieldLabel")
    public mutating func records<Group: FieldGroup>(
        _ name: StaticString, _ values: inout [Group], count: Int32?, in layout: Group.Layout, _ note: StaticString
    ) throws(WireError) {
        try records(FieldLabel(name, note), &values, count: count, in: layout)
    }
}
