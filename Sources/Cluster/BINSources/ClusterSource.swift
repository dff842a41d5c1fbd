package import BINCluster
package import BINManagement
import BINMember
package import BINMessages
package import BINReplica
package import BINWire
import Scheduling

/// A way to look at a cluster: a capture, the management interfaces of servers with their traffic, or a member.
///
/// A source has two sides. It tells its observers what happens: packets, changes, gaps and the state of nodes. And it
/// gives the records of one node on request. Add all observers first, and then use the source inside ``run(while:)``.
///
/// A live source sends ``SourceEvent/tick`` several times a second, and ``SourceEvent/pause`` after changes. Without ticks, no
/// copy becomes current. A follower reads only from ``donors(of:)`` that are among ``servers``.
///
/// The scenarios in `Tests/Cluster/BINSourcesTests` say what each source must report.
package protocol ClusterSource: Sendable {
    /// Whether events arrive in real time. Otherwise they arrive only during ``advance(until:)``.
    var isLive: Bool { get }
    var order: ChangeOrder { get }
    /// The ids of the clusters that it shows. One that shares contacts comes first.
    var clusters: [Int32] { get }
    /// The node as which the source has joined the cluster; nil if it has not.
    var member: MemberConfiguration? { get }
    /// The running member, for callers that send through it or show its view.
    var memberSource: MemberSource? { get }
    /// The named servers whose management interfaces answer; nil if the source asks none itself.
    var answeringServers: [Server]? { get }
    /// Whether its records are the copies of agents. They lack some key/values, and single nodes may be missing.
    var isSecondHand: Bool { get }
    /// The ids of the servers whose changes it passes on.
    var servers: [Int32] { get }
    /// Why some of the named nodes could not be asked at the start, as sentences.
    var failures: [String] { get }

    func add(_ observer: any SourceObserver)

    /// Does the work that the observers need, until the task is cancelled.
    @Sendable func run() async throws

    /// Waits until a named node answers.
    /// - Parameter down: returns the nodes that are known to be down. If nil, a node that is down is an error.
    /// - Returns: false if all named nodes are down.
    func reach(unless down: (@Sendable () -> Set<Int32>)?) async throws -> Bool

    /// Passes on more of a source that is not live, until `isEnough` holds. Returns false at its end.
    func advance(until isEnough: @escaping @Sendable () -> Bool) async throws -> Bool

    /// Returns the nodes to which the user's question about a kind of records goes.
    func namedNodes(for kind: ClusterRecord.Kind) async throws -> [SourceNode]

    /// Returns the nodes that can give all records of a kind at present, the best first.
    func donors(of kind: ClusterRecord.Kind) -> [SourceNode]

    /// Returns the number of records that a node would have to list; nil if reading them does not hold it up.
    func listLength(of kind: ClusterRecord.Kind, on node: SourceNode) async throws -> Int?

    /// Returns whether a node must list the names of all users to find one.
    func needsList(for user: EnteredUser, on node: SourceNode) async throws -> Bool

    /// Returns the URIs of a node's destinations in `load_balancer`, by row id; none if the source cannot tell them.
    func balancerDestinations(of node: SourceNode) async -> [Int: String]

    /// Passes the contacts or dialogs of a donor as the packets of a sync. Throws an error unless they are complete.
    func sync(_ kind: ClusterRecord.Kind, from node: SourceNode, _ receive: @escaping SyncReceiver) async throws

    /// Does the same, and lets `complete` add to each record of a list what the list does not show.
    func sync(
        _ kind: ClusterRecord.Kind, from node: SourceNode, completing complete: (ClusterRecord) -> ClusterRecord,
        _ receive: @escaping SyncReceiver
    ) async throws

    /// Passes at least the records of a node that `question` asks for, until `body` returns false.
    func read(_ question: RecordQuestion, on node: SourceNode, _ body: (Snapshot) -> Bool) async throws
}

package typealias SyncReceiver = @Sendable (RawSpan, PacketHeader) -> Void

extension ClusterSource {
    package var isLive: Bool { true }
    package var order: ChangeOrder { .unknown }
    package var member: MemberConfiguration? { nil }
    package var memberSource: MemberSource? { nil }
    package var answeringServers: [Server]? { nil }
    package var isSecondHand: Bool { false }
    package var failures: [String] { [] }

    package func advance(until isEnough: @escaping @Sendable () -> Bool) -> Bool { false }
    package func listLength(of kind: ClusterRecord.Kind, on node: SourceNode) -> Int? { nil }
    package func balancerDestinations(of node: SourceNode) async -> [Int: String] { [:] }
    package func needsList(for user: EnteredUser, on node: SourceNode) -> Bool { false }

    package func sync(
        _ kind: ClusterRecord.Kind, from node: SourceNode, completing complete: (ClusterRecord) -> ClusterRecord,
        _ receive: @escaping SyncReceiver
    ) async throws {
        try await sync(kind, from: node, receive)
    }

    package func run<Result: Sendable>(
        while body: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        try await running(run, while: body)
    }

    /// Returns a copy of the records that ``read(_:on:_:)`` passes.
    package func copy(_ question: RecordQuestion, of node: SourceNode) async throws -> NodeCopy {
        var (whole, listed) = (NodeCopy?.none, ExactCopy(release: node.release))
        let progress = ReadProgress.current
        try await read(question, on: node) { snapshot in
            switch snapshot {
            case .record(let record):
                listed.insert(record)
                progress?.add(records: 1)
            case .copy(let copy): whole = copy
            }
            return listed.loss == nil
        }
        if let loss = listed.loss {
            throw ServerFailure("cannot keep the \(question.kind)s of \(node.phrase): \(loss)")
        }
        return whole ?? NodeCopy(listed.replica)
    }

    /// Lets the observers see the cluster for a time, or all of a capture. Cancelling the task ends the time early.
    /// - Parameter isDone: tells that more time would show nothing.
    package func observe(for duration: Duration, unless isDone: () -> Bool = { false }) async throws {
        guard isLive else { return _ = try await advance { false } }
        _ = try await reach(unless: nil)
        let end = TimePoint.now + duration
        while .now < end, !isDone(), (try? await Task.wait(for: .milliseconds(50))) != nil {}
    }
}

/// A node whose records a source can give.
package struct SourceNode: Hashable, Sendable {
    /// The node id; nil for a server that belongs to no cluster.
    package let id: Int32?
    /// The node in a table: its id, otherwise its address.
    package let name: String
    /// The cluster in which a donor shares the records.
    package var cluster: Int32?
    /// The SIP address. Nodes of different sites may have different records.
    package var site = ""
    package var release: Release?
    /// Whether the node lists its records. Lists lack some fields, arrive late, and keep the node busy (MI-8, MI-9).
    package var isListed = false
    /// Whether it has said that it is not a server.
    package var isGuest = false

    package init(_ id: Int32?, name: String? = nil) {
        self.id = id
        self.name = name ?? id.map(String.init) ?? ""
    }

    /// The node in a sentence, such as `node 1`.
    package var phrase: String { id == nil ? name : "node \(name)" }
}

/// The records that a caller needs. A source that can ask for a part of them does so.
package struct RecordQuestion: Sendable {
    package enum Part: Sendable {
        case all
        /// The records that a donor would sync.
        case replicated
        /// The contacts of one user, in any table.
        case user(EnteredUser)
        case addresses(Set<AddressOfRecord>)
        /// Dialogs by their Call-IDs, or counters by their names.
        case names(Set<String>)
    }

    package let kind: ClusterRecord.Kind
    package let part: Part

    package init(_ kind: ClusterRecord.Kind, _ part: Part = .all) {
        self.kind = kind
        self.part = part
    }
}

/// The records of a node, or one of them.
package enum Snapshot: Sendable {
    /// One record of a list.
    case record(ClusterRecord)
    /// All records at once.
    case copy(NodeCopy)
}

package struct NodeCopy: Sendable {
    package var replica: Replica
    /// The time at which the node had these records; nil if it has them now, including expired ones.
    package var time: ReplicaTime?
    /// The names of the nodes that sent the records; nil if the copy does not tell its senders.
    package var senders: [Int32: String]?

    package init(_ replica: Replica, at time: ReplicaTime? = nil, senders: [Int32: String]? = nil) {
        (self.replica, self.time, self.senders) = (replica, time, senders)
    }
}
