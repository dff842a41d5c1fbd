public import BINCapture
import BINMessages
public import BINReplica
import BINWire

/// The state of one node, rebuilt from its captured packets. State from before the capture is missing.
public struct CapturedState: CollectingSink, Sendable {
    /// The contacts, dialogs and counters of the node.
    public private(set) var replica: Replica
    /// The time at which the node had this state.
    public private(set) var time: CaptureTime
    public internal(set) var problems = CaptureProblems()

    /// The node that has this state.
    let node: CapturedNode
    private let period: ClosedRange<CaptureTime>
    /// The times of the restarts still to come. At each restart, the node loses its state.
    private var restarts: ArraySlice<CaptureTime>
    private var routes: PacketRoutes
    private var changes = ReplicaChanges()
    private var cleanedMinute: UInt64 = 0
    /// The releases of all nodes, by id.
    private let releases: [Int32: Release]
    /// The capabilities whose packets the node drops.
    private let missingCapabilities: Set<String>

    /// Creates an empty state for the beginning of `period`. Only packets within `period` are applied.
    init(
        of node: CapturedNode, in nodes: CaptureNodes, _ configuration: ReplicaConfiguration,
        _ period: ClosedRange<CaptureTime>
    ) {
        releases = Dictionary(nodes.nodes.map { ($0.id, nodes.release(of: $0)) }) { first, _ in first }
        missingCapabilities = nodes.missingCapabilities(of: node)
        self.node = node
        self.period = period
        time = period.lowerBound
        restarts = nodes.restarts(of: node)[...]
        routes = PacketRoutes(nodes)
        replica = Replica(configuration)
    }

    mutating func apply(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        if let route = routes.route(bytes, header, origin) { apply(bytes, header, on: route, at: origin.time) }
    }

    /// Applies a packet if the node sent or received it.
    mutating func apply(_ bytes: RawSpan, _ header: PacketHeader, on route: PacketRoute, at time: CaptureTime) {
        guard period.contains(time),
            (route.isFirstCopy && route.sender == node) || (route.isDelivered && route.receiver == node)
        else { return }
        if !missingCapabilities.isEmpty, route.sender != node, let name = header.capability.string(in: bytes),
            missingCapabilities.contains(name)
        {
            return
        }
        restartIfDue(time)
        let now = ReplicaTime(time)
        let release = releases[route.sender.id] ?? replica.configuration.release
        replica.isSender = route.sender == node
        replica.apply(bytes, header, from: route.sender.id, release: release, at: now, into: &changes)
        // Like a server, removes expired records at intervals, not after each packet.
        if now.seconds / 60 > cleanedMinute {
            cleanedMinute = now.seconds / 60
            replica.advance(to: now, into: &changes)
        }
        changes.removeAll()
    }

    private mutating func restartIfDue(_ time: CaptureTime) {
        while let restart = restarts.first, restart <= time {
            restarts.removeFirst()
            replica = Replica(replica.configuration)
        }
    }

    /// Advances the state to a time, and removes expired records.
    mutating func finish(at time: CaptureTime) {
        self.time = time
        restartIfDue(time)
        replica.advance(to: ReplicaTime(time), into: &changes)
        changes.removeAll()
    }
}

extension ReplicaTime {
    /// Converts the time of a captured packet.
    public init(_ time: CaptureTime) {
        self.init(milliseconds: UInt64(clamping: time.nanosecondsSinceEpoch / 1_000_000))
    }
}
