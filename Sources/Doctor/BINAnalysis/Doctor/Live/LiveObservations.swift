package import BINCapture
package import BINMessages
import BINReplica
package import BINWire
import ManagementProtocol

/// The observations that only a member of a live cluster and the management interfaces of its servers can make.
package struct LiveObservations: Sendable {
    /// A link that a running server does not use.
    package struct MissingLink: Hashable, Sendable {
        package var since: CaptureTime
        /// The state of the link in the words of the server, such as `Probe`; nil if only its absence is known.
        package var state: String?
    }

    package enum ConnectionResult: Hashable, Sendable {
        case accepted
        /// The host answered that nothing listens on the port.
        case refused
        case unanswered
    }

    /// Attempts to connect to a node to which no other node has a link.
    package struct LostNode: Hashable, Sendable {
        package var attempts: Attempts
        /// The result of the latest attempt.
        package var result: ConnectionResult
        /// The address of the node, such as `bin:10.0.0.3:5555`.
        package var url: String
    }

    /// The differences between the data of one node and those of most others.
    package struct DataDifference: Hashable, Sendable {
        package var node: Int32
        package var capability: String
        package var time: CaptureTime
        /// The names of phones, or the Call-IDs, that only the other nodes have.
        package var missing: [String]
        /// The names of phones, or the Call-IDs, that only this node has.
        package var surplus: [String]
        /// The number of records on the node.
        package var count: Int
        /// Whether repeated comparisons have shown the difference.
        package var isLasting = false
        /// The names of phones for which this node has another source address, Path or set of methods than others.
        package var routedOtherwise: [String] = []
        /// The nodes that have the missing records, unless they are a majority. Either side may then be right.
        package var opponents: Set<Int32> = []
        /// The time by which the surplus expires, if it has ended elsewhere and the agents leave it on purpose.
        package var end: CaptureTime?
    }

    /// The links that the first node of a pair does not use, although the second runs.
    package var missingLinks: [NodePair: MissingLink] = [:]
    /// The links between two nodes that were not asked, of which no server has heard.
    var unheardLinks: Set<NodePair> = []
    /// The URLs at which the member reaches nodes directly, by node id.
    package var urls: [Int32: BINEndpoint] = [:]
    /// The nodes to which no other node has a link, by node id.
    package var lostNodes: [Int32: LostNode] = [:]
    /// For each named node that has sent the member no packet, the time since which other nodes report it as Up.
    package var unheard: [Int32: CaptureTime] = [:]
    package var differences: [DataDifference] = []
    /// The latest reports of management interfaces, by node id.
    package var servers: [Int32: ServerReport] = [:]
    /// Whether no member observes, so that the servers alone tell about nodes and links.
    var isPassive = false
    /// Whether agents pass on the reports of other servers, and say which ones they lack.
    var hasAgents = false
    /// The nodes to which no server with a management interface has a route, each with the time of the first report.
    var unreached: [Int32: CaptureTime] = [:]
    /// The named servers whose management interface fails, by node id.
    var silences: [Int32: Finding.Evidence] = [:]
    /// The signs that links are up, but deliver nothing.
    var stalls: [Finding.Evidence] = []
    /// The server whose traffic or sockets are read.
    var localNode: Int32?
    /// The time of the latest packet of each node.
    var heard: [Int32: CaptureTime] = [:]
    /// The servers whose management interface has answered at some time.
    var hasReported: Set<Int32> = []
    /// For each server, the peers to which TCP is shown to deliver its bytes.
    var reached: [Int32: Set<Int32>] = [:]
    /// The nodes whose records were compared with those of another one, by capability.
    var compared: [String: Set<Int32>] = [:]
    var examined: [Int32: ExaminedServer] = [:]
    /// Unlike ``examined``, these outlast a silence of their server.
    var restarts: [Int32: ServerRestarts] = [:]
    /// The periods in which operators had drained each node. Only agents know them.
    var drains: [Int32: [ClosedRange<CaptureTime>]] = [:]
    var lists: [ListComparison] = []
    var hosts = HostAddresses()
    /// The sockets of the records of the local server. Only an agent knows them.
    var recordSockets = RecordSockets()
    /// Those of the local server, or else those of the latest comparison.
    var unusualRecords = UnusualRecords()
    /// The result of the latest comparison, by node id.
    var socketlessPhones: [Int32: SocketlessPhones] = [:]
    var connectedPhones: [Int32: ConnectedPhones] = [:]
    /// The sharing tags that agents move, without their cluster, each with the floating address that they keep for it.
    var movedTags: [String: IPAddress?] = [:]
    /// The servers that call all their links Down. That was sudden if the link to their own agent fell together with the others.
    var allLinksDown: [Int32: (since: CaptureTime, wasSudden: Bool)] = [:]
}

/// The state of a server in its own words, from its management interface.
package struct ServerReport: Hashable, Sendable {
    package var time: CaptureTime
    /// The states of the links to all nodes that the server knows, such as `Up` or `Probe`.
    package var links: [Int32: String] = [:]
    /// The URLs of all nodes that the server knows.
    package var urls: [Int32: BINEndpoint] = [:]
    /// The capabilities that are enabled. The value is true if the server has all data.
    package var capabilities: [String: Bool] = [:]
    /// The sharing tags. The value is true if the tag is active on this server.
    package var tags: [String: Bool] = [:]
    /// The number of stored contacts.
    package var contacts: Int?
    package var release: Release?
    /// Whether the server has its nodes from the table clusterer; nil if that is unknown.
    package var hasTable: Bool?
    /// The sharing tags that the server has in its other clusters, like ``tags``.
    package var otherTags: [String: Bool] = [:]
    package var disabledCapabilities: Set<String> = []
    /// The links of the server, and of each node to which it has a route.
    package var neighbours: [Int32: Set<Int32>] = [:]

    /// The state of the link to a node that the server has disabled.
    package static let disabled = "disabled"

    package init(at time: CaptureTime) { self.time = time }

    /// The nodes to which the server calls its link up.
    var linkedNodes: Set<Int32> { Set(links.keys.filter { link(to: $0) == .up }) }

    func link(to node: Int32) -> ListedLink? { links[node].map(ListedLink.init) }
}

extension ObservedCluster {
    /// The number of nodes that run at the end of the period.
    package var runningNodes: Int { nodes.values.count { $0.isRunning(at: end) } }
}

extension LiveObservations {
    /// Returns the address that the servers have for a node.
    func url(of node: Int32) -> BINEndpoint? { servers.keys.sorted().compactMap { servers[$0]?.urls[node] }.first }
}
