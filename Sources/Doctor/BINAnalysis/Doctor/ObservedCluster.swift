package import BINCapture
package import BINMessages
import BINReplica
package import BINWire
package import ServerFacts

/// Two nodes in the order of a direction: packets go from the first to the second.
public struct NodePair: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var from: Int32
    public var to: Int32

    public init(_ from: Int32, _ to: Int32) {
        self.from = from
        self.to = to
    }

    package var reversed: NodePair { NodePair(to, from) }
    public var description: String { "\(from) → \(to)" }

    public static func < (left: Self, right: Self) -> Bool { (left.from, left.to) < (right.from, right.to) }
}

/// The observations of a cluster: its nodes, their links and the data that they exchanged.
///
/// The rules read only this value. A ``ClusterObserver`` fills it from a capture, and a `LiveClusterObserver` from the
/// knowledge of a member.
public struct ObservedCluster: Sendable {
    package struct Node: Sendable {
        package var id: Int32
        /// Whether a packet names the node together with its address. Otherwise the id is a guess (`NodeDirectory`).
        package var isIDCertain = true
        package var address: IPAddress?
        /// The port to which other nodes send packets; nil if it is unknown.
        package var port: UInt16?
        /// The releases that fit all packets of the node.
        package var releases = ReleaseSet.all
        /// The first and the last sign that the node runs: a packet, a connection request or a retransmission.
        package var firstSign: CaptureTime?
        package var lastSign: CaptureTime?
        /// The last time at which the node closed a connection, as it does when its process ends.
        package var lastClosure: CaptureTime?
        /// The last time at which the node said that it leaves. Servers never do, but members of this package do (CL-43).
        package var leftAt: CaptureTime?
        /// The time at which the node last lost its data, because its process ended and started again.
        package var restartedAt: CaptureTime?
        /// The capabilities that the node announced, by name.
        package var capabilities: [String: Capability] = [:]
        /// Whether the node announced all its capabilities, not only changes.
        package var hasAnnouncedAll = false
        /// The addresses of record that the node itself registered.
        package var aors = AoRFormats()
        /// The sockets of the node's own dialogs.
        package var dialogSockets: [String: SocketUse] = [:]
        /// The number of seconds by which the clock of the node is ahead of the observer's.
        package var clockOffset: Double?
        var clock = ClockSamples()
        /// The offset that updates and records show together. Packets can be late, but not early.
        var likeliestClockOffset: Double? { [clockOffset, clock.offset].compactMap(\.self).max() }
        /// The capabilities of which the node sent data.
        var sent: Set<String> = []
        /// The complete lists of capabilities that the node announced, by cluster id.
        var clusters: [Int32: Set<String>] = [:]
        /// The latest times at which a new run of the node sent its first update (CL-21).
        var starts: [CaptureTime] = []
        var runs = UnbrokenRuns()
        /// The counters that the node has used since its latest start, with the time stamp of the first update seen.
        var updateCounters: [UpdateCounter: Int32] = [:]
        /// Whether the node has called its contacts incomplete since its latest start.
        var hasWaited = false
        /// The latest change of contacts or dialogs that the node sent after it had withdrawn that capability.
        var lastChanges: [String: CaptureTime] = [:]

        /// Each cluster and each kind of update has sequence numbers of its own.
        struct UpdateCounter: Hashable {
            let cluster: Int32
            let kind: MessageKind
        }

        package init(id: Int32) { self.id = id }

        /// The latest start that is not known to be a reload.
        var latestStart: CaptureTime? { starts.last { !runs.excludesStart(at: $0) } }

        func hasStarted(after time: CaptureTime) -> Bool { latestStart.map { $0 > time } ?? false }

        /// Whether the node showed a sign of life in the last ten seconds before `time`.
        func isRunning(at time: CaptureTime) -> Bool { lastSign.map { time.seconds(since: $0) < 10 } ?? false }
    }

    /// The use of a socket in packets about dialogs.
    package struct SocketUse: Hashable, Sendable {
        package var first: CaptureTime
        package var count = 1
    }

    /// A message that a node cannot read, because its release is too different.
    package struct Misreading: Hashable, Sendable {
        package var time: CaptureTime
        package var message: MisreadingWatch.Misreading
    }

    /// What packets tell about the kind of a node. Later cases replace earlier ones.
    package enum Role: UInt8, Comparable, Sendable {
        /// The node took part without any capability, as guests do.
        case observer
        /// The node announced a capability, but no complete data. Guests that ask for data do the same.
        case requester
        /// The node had data.
        case server

        package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
    }

    /// The state of a capability on one node.
    package struct Capability: Hashable, Sendable {
        /// Whether the node has all data of the capability.
        package var isSynced: Bool
        /// The first announcement of this state.
        package var since: CaptureTime
        /// Whether a running node announced that it no longer has all data.
        var wasWithdrawn = false
    }

    /// The number of addresses of record with and without a domain, and an example.
    package struct AoRFormats: Hashable, Sendable {
        package var plain = 0
        package var withDomain = 0
        package var example = ""
        package var exampleTime: CaptureTime?
    }

    /// A sync of one capability: a donor sends all its data to a requester.
    package struct Sync: Sendable {
        package var requester: Int32
        package var donor: Int32
        package var capability: String
        package var requestedAt: CaptureTime?
        package var packets = 0
        var bytes = 0
        package var firstPacket: CaptureTime?
        package var lastPacket: CaptureTime?
        /// The time of SYNC_END.
        package var endedAt: CaptureTime?
        /// The time at which the requester closed its connection with the donor, during the sync or soon after.
        package var abortedAt: CaptureTime?
    }

    /// An announcement that a sharing tag is active on its sender.
    package struct TagAnnouncement: Hashable, Sendable {
        package var time: CaptureTime
        package var link: NodePair
        /// Whether TCP repeated it in vain, and the sender went on with another connection.
        var isLost = false
    }

    /// The limit that a node last reported for a pipe.
    package struct PipeLimit: Hashable, Sendable {
        package var limit: Int32
        package var since: CaptureTime
        package var lastReport: CaptureTime
    }

    /// Connections of a node to an address at which no node was seen.
    package struct StrayConnections: Sendable {
        package var node: Int32
        package var address: IPAddress
        /// The node that probably belongs to the address; nil if nothing tells.
        package var expectedNode: Int32?
        package var state: ObservedConnections
    }

    /// The removal of an address of record by a node that did not register it.
    package struct PrematureRemoval: Hashable, Sendable {
        package var aor: String
        package var registered: CaptureTime
        package var registrar: Int32
        package var removed: CaptureTime
        package var remover: Int32
    }

    /// The time of the first and the last packet.
    package var period: ClosedRange<CaptureTime>
    /// The nodes, by id.
    package var nodes: [Int32: Node] = [:]
    /// The roles of nodes, by id, also of those that ran only before the first packet. Nodes without any sign have none.
    package var roles: [Int32: Role] = [:]
    /// The members that offer a copy of the contacts, such as a restoring mirror (GU-2).
    var standbys: Set<Int32> = []
    /// The links of each cluster, by cluster id and direction.
    package var links: [Int32: [NodePair: ObservedLink]] = [:]
    /// The connections between nodes, by the direction of their packets.
    package var connections: [NodePair: ObservedConnections] = [:]
    /// Packets that their sender gave to a third node, because its own link to the destination is not up. The value is nil
    /// if the latest packet went directly.
    package var detours: [NodePair: Attempts?] = [:]
    /// Connections to addresses at which no node was seen.
    package var strayConnections: [StrayConnections] = []
    package var syncs: [Sync] = []
    /// The latest announcements of each sharing tag, by `tag/cluster`, in the order of time.
    package var tags: [String: [TagAnnouncement]] = [:]
    /// The limits of each pipe, by pipe name and node.
    package var pipes: [String: [Int32: PipeLimit]] = [:]
    package var prematureRemovals: [PrematureRemoval] = []
    /// Changes of contacts and dialogs that a node was never sent, although other nodes were.
    package var missedChanges: [MissedChange] = []
    package var misreadings: [Misreading] = []
    var unusualRecords = UnusualRecords()
    /// The observations that only a member of the live cluster can make. Empty for a capture.
    package var live = LiveObservations()
    /// Whether the observations come from a capture.
    package var isCaptured = false
    /// Whether an agent heals a server.
    var isHealed = false
    var coverage = Coverage()
    var sharedIDs: [IDClaims.SharedID] = []
    var calls = CallCounts()
    var overloadedPipes: [(name: String, overload: PipeLoad.Overload)] = []
    var gateways = GatewayStates()
    var settings = NodeSettings()
    var owners = ContactOwners()
    /// The id of a live cluster.
    var id: Int32?
    /// The connections and the unanswered PINGs by address, also where no node is known.
    var paths: [ConnectionPath] = []
    var unansweredRoutes: [UnansweredRoute] = []
    /// The addresses under which one connection was seen, before and after NAT.
    var translations: [Set<IPAddress>] = []
    /// The configurations of the servers.
    package var configurations: [ServerSettings] = []
    /// The logs that the user has named.
    package var logs: [LogReview] = []

    package init(period: ClosedRange<CaptureTime>) { self.period = period }

    package var end: CaptureTime { period.upperBound }

    /// Leaves out the traces of a guest. Servers try to reach it for a while after it left.
    package mutating func ignoreGuest(_ node: Int32, at url: BINEndpoint) {
        strayConnections.removeAll { $0.address == IPAddress(url.host) && Int($0.state.port) == url.port }
        if roles[node] != .server { roles[node] = .observer }
    }

    /// The ids of all nodes, in ascending order.
    var ids: [Int32] { nodes.keys.sorted() }

    /// The ids of the running nodes that are not known to be guests.
    package var servers: [Int32] {
        let guests = guests
        return ids.filter { nodes[$0]?.isRunning(at: end) == true && !guests.contains($0) }
    }

    /// All links with their clusters, in a fixed order.
    var allLinks: [(cluster: Int32, pair: NodePair, link: ObservedLink)] {
        links.sorted { $0.key < $1.key }.flatMap { cluster, links in
            links.sorted { $0.key < $1.key }.map { (cluster, $0.key, $0.value) }
        }
    }
}

/// The packets that one node sent to another in one cluster.
package struct ObservedLink: Sendable {
    package var firstPacket: CaptureTime
    package var lastPacket: CaptureTime
    /// The latest packet that is not a PONG. A node sends one only over a link that it uses or wants to use.
    package var lastInitiative: CaptureTime?
    /// The first and the last PING since the latest PONG, and their number; nil if every PING was answered.
    package var unanswered: Attempts?
    /// The periods in which the destination did not answer PINGs for at least a second. Each ended with a PONG.
    package var outages: [ClosedRange<CaptureTime>] = []
    /// The time of a PONG that should have brought the link up, if the source sent nothing but PONGs after it.
    package var idleSincePong: CaptureTime?
    /// The PONGs since ``lastInitiative``; nil if there are none.
    package var onlyAnswers: Attempts?
    /// The time from the latest PING to its PONG, in seconds; nil if no PING was answered at once.
    package var roundTrip: Double?
    /// Whether the source asked for the list of nodes since the latest PONG. Servers do so while a link is not up.
    var asksForList = false
    var lastPong: CaptureTime?
    /// The latest FULL_TOP_UPDATE.
    var lastTopology: CaptureTime?
    /// The packets of modules, and the port to which the latest one went.
    var data: Attempts?
    var port: UInt16?
    /// The time at which the packets of modules began, or resumed after a pause of at least ten seconds.
    var flowStart: CaptureTime?
    /// The latest connection that has carried more than PINGs and PONGs.
    var connection: (ports: (UInt16, UInt16), since: CaptureTime)?
    /// Whether the capture has frames in the opposite direction of a connection, such as acknowledgements.
    var hasReturnFrames = false
    var packets = 0

    /// The PINGs without a PONG, if they are more than a restart or a lost packet explains.
    var lastingUnanswered: Attempts? { unanswered.flatMap { $0.count > 2 && $0.duration > 1.5 ? $0 : nil } }

    /// Returns whether a module has sent a packet within the ten seconds before `time`.
    func hasFlow(at time: CaptureTime) -> Bool { data.map { time.seconds(since: $0.last) < 10 } ?? false }

    /// Returns whether a PONG is overdue. A sender whose data flow on has not missed it.
    func missesPong(at end: CaptureTime) -> Bool {
        guard let unanswered, lastingUnanswered == nil else { return unanswered != nil }
        return end.seconds(since: unanswered.first) > (unanswered.count > 1 ? 2 : 5)
            && data.map { $0.last < unanswered.first } ?? true
    }

    init(at time: CaptureTime) {
        firstPacket = time
        lastPacket = time
    }
}

/// Several attempts that failed in the same way.
package struct Attempts: Hashable, Sendable {
    package var count = 1
    package var first: CaptureTime
    package var last: CaptureTime

    package init(at time: CaptureTime) {
        first = time
        last = time
    }

    mutating func add(_ time: CaptureTime) {
        count += 1
        last = time
    }

    /// The number of seconds between the first and the last attempt.
    package var duration: Double { last.seconds(since: first) }
}

/// A change of a contact or dialog that a node was not sent.
package struct MissedChange: Hashable, Sendable {
    package var node: Int32
    package var sender: Int32
    package var capability: String
    package var time: CaptureTime
    /// Whether the change removed the contact or dialog. The node keeps it.
    package var isRemoval: Bool
}

extension CaptureTime {
    /// Returns the number of seconds from `earlier` to this time.
    package func seconds(since earlier: CaptureTime) -> Double {
        Double(nanosecondsSinceEpoch &- earlier.nanosecondsSinceEpoch) / 1e9
    }

    func adding(seconds: Double) -> CaptureTime {
        CaptureTime(nanosecondsSinceEpoch: nanosecondsSinceEpoch &+ Int64(seconds * 1e9))
    }
}
