package import BINCapture
package import BINMessages
import BINReplica
package import BINWire

/// A node whose packets occur in a capture.
public struct CapturedNode: Hashable, Comparable, Sendable {
    /// The node id or, for OpenSIPS 2.1 and 2.2, a number derived from the address.
    public var id: Int32
    /// The name to show: the node id or, for OpenSIPS 2.1 and 2.2, the address.
    public var name: String
    /// Whether packets name the node by its id. Otherwise ``id`` is derived from the address.
    public var isNumbered: Bool

    init(id: Int32) {
        self.id = id
        name = "\(id)"
        isNumbered = true
    }

    init(address: IPAddress) {
        id = Int32(truncatingIfNeeded: address.low)
        name = address.description
        isNumbered = false
    }

    public static func < (left: Self, right: Self) -> Bool { left.id < right.id }
}

/// The nodes of a capture with their addresses, releases and restarts.
///
/// Collect the nodes in a first pass over the capture, because later packets of a node help to interpret earlier ones.
package struct CaptureNodes: PacketSink, Sendable {
    /// Shows which node has an IP address: counts how many packets from or to the address name each node.
    private struct Votes {
        /// The number of PING and PONG packets that name each node. They always come from the node's own address,
        /// because nodes never forward them.
        var certain = SmallTable<Int32, Int>()
        /// The number of other packets that name each node. They prove less, because nodes may forward them.
        var others = SmallTable<Int32, Int>()
    }

    /// The capabilities that a node announced in the whole capture.
    private struct Announcements {
        var names: Set<String> = []
        /// Whether the node listed all its capabilities, not only changes.
        var isComplete = false
        /// Whether a link of the node came up. It then sends all its capabilities (CL-9).
        var hasLinked = false
        /// Whether any node has named a capability of this one, or it has sent a packet of a module.
        var hasAny = false
    }

    /// The interpreter that read all packets. It knows which releases each sender may run.
    package private(set) var interpreter: Interpreter
    /// The time of the first packet in the capture.
    package private(set) var firstTime: CaptureTime?
    package private(set) var lastTime: CaptureTime?
    /// The latest packet. Sinks that contain this one need not interpret it again.
    private(set) var description = PacketDescription()
    /// Whether ``description`` must list the fields of each packet.
    var listsFields = false
    private var votes = SmallTable<IPAddress, Votes>()
    /// The addresses in ``votes``. All ``rules(of:)`` share this set, because a capture can have thousands of nodes.
    private var addresses: Set<IPAddress> = []
    private var restarts = NodeRestarts()
    /// The announcements of each node, by node id.
    private var announcements = SmallTable<Int32, Announcements>()
    /// The capabilities in ``announcements``.
    private var capabilities: Set<String> = []

    private static let addressLimit = 4096
    private static let capabilityLimit = 64

    /// - Parameter release: the release of all nodes; nil to detect it.
    package init(release: Release? = nil) { interpreter = Interpreter(release: release) }

    package mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        firstTime = firstTime ?? origin.time
        lastTime = max(lastTime ?? origin.time, origin.time)
        restarts.notePacket(origin)
        interpreter.interpret(bytes, header, from: origin.source.address, listsFields: listsFields, into: &description)
        if description.candidate?.kind == .capabilityUpdate { noteCapabilities(bytes, header) }
        noteActivity()
        for side in 0..<2 {
            let address = side == 0 ? origin.source.address : origin.destination.address
            if votes.has(address) { continue }
            guard votes.count < CaptureNodes.addressLimit else { return }
            votes[address] = Votes()
            addresses.insert(address)
        }
        if let routing = description.routing {
            votes.change(origin.source.address) { $0?.others[routing.source, default: 0] += 1 }
            if routing.destinationCluster == nil {
                votes.change(origin.destination.address) { $0?.others[routing.destination, default: 0] += 1 }
            }
        } else if case .node(_, let node) = description.sender {
            if [.ping, .pong].contains(description.candidate?.kind) {
                votes[origin.source.address]?.certain[node, default: 0] += 1
            } else {
                votes[origin.source.address]?.others[node, default: 0] += 1
            }
        }
    }

    package mutating func ended(from origin: PacketOrigin) { restarts.noteEnd(origin) }

    /// Notes the signs by which a node without any capability differs from one whose list was not recorded.
    private mutating func noteActivity() {
        guard case .node(_, let sender) = description.sender,
            announcements.has(sender) || announcements.count < CaptureNodes.addressLimit
        else { return }
        if description.candidate?.kind == .fullTopologyUpdate {
            announcements[sender, default: Announcements()].hasLinked = true
        } else if description.routing != nil, announcements[sender]?.hasAny != true {
            announcements[sender, default: Announcements()].hasAny = true
        }
    }

    /// Notes the capabilities that the sender of a CAP_UPDATE lists for itself.
    private mutating func noteCapabilities(_ bytes: RawSpan, _ header: PacketHeader) {
        guard !description.hasFailure, case .node(_, let sender) = description.sender,
            let layout = description.candidate?.clustererLayout, let packet = try? OpenedPacket(bytes, header),
            let update = try? CapabilityUpdate(decoding: packet, in: layout),
            announcements[sender] != nil || announcements.count < CaptureNodes.addressLimit
        else { return }
        var known = announcements[sender] ?? Announcements()
        for record in update.nodes where record.node == sender {
            if update.isComplete(record) { known.isComplete = true }
            for capability in record.capabilities where capability.capability.length <= 256 {
                // Guests announce extensions, but not the data that they keep.
                guard let name = capability.capability.string(in: bytes), !name.hasPrefix("ext-"),
                    capabilities.contains(name) || capabilities.count < CaptureNodes.capabilityLimit
                else { continue }
                known.names.insert(capabilities.insert(name).memberAfterInsert)
            }
        }
        announcements[sender] = known
        for record in update.nodes where !record.capabilities.isEmpty && announcements.count < CaptureNodes.addressLimit
        {
            announcements[record.node, default: Announcements()].hasAny = true
        }
    }

    // MARK: Results

    /// All nodes, ordered by id.
    package var nodes: [CapturedNode] { Set(addresses.flatMap(nodes(at:))).sorted() }

    /// The names of all nodes, by node id.
    package var names: [Int32: String] {
        Dictionary(nodes.map { ($0.id, $0.name) }, uniquingKeysWith: { first, _ in first })
    }

    /// Returns the node at an address; nil unless there is exactly one.
    package func node(at address: IPAddress) -> CapturedNode? {
        let nodes = nodes(at: address)
        return nodes.count == 1 ? nodes[0] : nil
    }

    private func nodes(at address: IPAddress) -> [CapturedNode] {
        guard let votes = votes[address] else { return [] }
        if !votes.certain.isEmpty { return votes.certain.keys.sorted().map(CapturedNode.init(id:)) }
        // Returns the node that most packets name. Only forwarded packets name nodes at other addresses.
        if let most = votes.others.max(by: { ($0.value, $1.key) < ($1.value, $0.key) }) {
            return [CapturedNode(id: most.key)]
        }
        return [CapturedNode(address: address)]
    }

    /// Returns the node whose id or IP address is `name`.
    package func node(named name: String) -> CapturedNode? {
        if let address = IPAddress(name), let node = node(at: address) { return node }
        return nodes.first { $0.name == name }
    }

    /// Returns the times at which a node stopped before a restart, in ascending order. It lost its state each time.
    package func restarts(of node: CapturedNode) -> [CaptureTime] {
        addresses.filter { self.node(at: $0) == node }.flatMap { restarts.restarts(at: $0) }.sorted()
    }

    /// Returns the capabilities that other nodes have, but not this one. The node drops their packets.
    func missingCapabilities(of node: CapturedNode) -> Set<String> {
        guard node.isNumbered, let own = announcements[node.id] else { return [] }
        if own.hasLinked, !own.hasAny { return capabilities }
        guard own.isComplete, !own.names.isEmpty else { return [] }
        let missing = capabilities.subtracting(own.names)
        guard !missing.isEmpty else { return [] }
        // A list is complete for one cluster only.
        let clusters = interpreter.senders.keys.count { sender in
            if case .node(_, let id) = sender { id == node.id } else { false }
        }
        return clusters > 1 ? [] : missing
    }

    /// Returns the releases that fit all packets of a node; all releases if it sent none.
    package func releases(of node: CapturedNode) -> ReleaseSet {
        var releases = ReleaseSet.all
        for (sender, fitting) in interpreter.senders {
            let isNode =
                switch sender {
                case .node(_, let id): node.isNumbered && id == node.id
                case .address(let address): votes[address] != nil && self.node(at: address) == node
                }
            if isNode { releases = releases.intersection(fitting) }
        }
        return releases
    }

    /// Returns the rules by which a node applied the captured packets. It has no sockets at the addresses of other nodes.
    func rules(of node: CapturedNode) -> ReplicaConfiguration {
        var rules = ReplicaConfiguration(release: release(of: node), seed: 0)
        rules.sockets = NodeSockets(at: addresses.filter { nodes(at: $0).contains(node) }, among: addresses)
        return rules
    }

    /// Returns the newest release that fits all packets of a node.
    package func release(of node: CapturedNode) -> Release {
        if let forced = interpreter.forcedRelease { return forced }
        if let newest = releases(of: node).newest, releases(of: node) != .all { return newest }
        // Assumes that a node without packets of its own runs the newest release of the other nodes.
        let others = nodes.map { releases(of: $0) }.filter { $0 != .all }.compactMap(\.newest)
        return others.max() ?? .newest
    }
}

extension CapabilityUpdate {
    /// Returns whether a record lists all capabilities of its node. A change names only one capability, of the sender.
    func isComplete(_ record: NodeCapabilities) -> Bool {
        requiresReply == 1 || nodes.count > 1 || record.capabilities.count > 1
    }
}

extension MessageCandidate {
    /// A layout that fits packets of the clusterer module. All releases of a candidate send the same fields.
    var clustererLayout: ClustererLayout? { Self.clustererLayouts.first { $0.releases.overlaps(releases) }?.layout }

    private static let clustererLayouts = ClustererLayout.allCases.map { (layout: $0, releases: $0.releases) }
}
