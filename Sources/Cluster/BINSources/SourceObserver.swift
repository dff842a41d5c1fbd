package import BINCapture
package import BINCluster
package import BINManagement
package import BINMember
package import BINMessages
package import BINReplica
package import BINWire
package import ManagementProtocol
import Synchronization

/// Learns from a ``ClusterSource`` what happens in a cluster. Calls come from any thread, and must return soon.
package protocol SourceObserver: Sendable {
    var interests: Interests { get }

    /// Receives each packet that the source sees, also further copies and those of strangers.
    func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin)

    /// Receives each change of records once.
    /// - Parameter kind: nil if the source cannot tell it.
    func change(
        _ bytes: RawSpan, _ header: PacketHeader, of kind: ClusterRecord.Kind?, by node: Int32, at address: IPAddress)

    func note(_ event: SourceEvent)
}

extension SourceObserver {
    package func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {}

    package func change(
        _ bytes: RawSpan, _ header: PacketHeader, of kind: ClusterRecord.Kind?, by node: Int32, at address: IPAddress
    ) {}
}

/// The things that an observer needs. A source does no work, and asks no server, for the others.
package struct Interests: OptionSet, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    package static let traffic = Interests(rawValue: 1)
    package static let changes = Interests(rawValue: 2)
    package static let gaps = Interests(rawValue: 4)
    /// The reports of all servers, and tests of connections.
    package static let health = Interests(rawValue: 8)
}

package enum SourceEvent: Sendable {
    // MARK: Changes and gaps

    /// Changes may be missing. While the cause lasts, this is repeated before each ``tick``.
    case gap(ClusterGap, [ClusterRecord.Kind])
    /// The servers themselves say that they lack records. This is repeated in the same way.
    case unsynced(ClusterGap, ClusterRecord.Kind)
    /// Changes may arrive late or never, but a new read would not help; nil once that doubt has ended. This is also
    /// repeated before each ``tick``.
    case unproved(ClusterGap?, ClusterRecord.Kind)
    /// Changes of a node arrive late, but none is lost. This is also repeated before each ``tick``.
    case late(Int32)
    /// The traffic arrives faster than the source reads it. This is also repeated before each ``tick``.
    case behind
    /// Time has passed in a live cluster.
    case tick
    /// A source that is not live has reached this time.
    case time(ReplicaTime)
    /// No further change is waiting.
    case pause

    /// A member has got a packet of one of its further capabilities.
    case other([UInt8], capability: String, from: Int32)
    /// The script of a server has sent a message to a member.
    case message(ScriptMessage)

    // MARK: Nodes

    /// The user has stated the release of a node.
    case release(Release, of: Int32)
    /// A node may have restarted, also with another release.
    case replaced(Int32)
    case member(ClusterSnapshot)
    /// A server has answered. The number of its contacts is known only with ``Interests/health``.
    case server(Server, contacts: Int?)
    /// A server has told about its memory, lists and settings. This needs ``Interests/health``.
    case examined(Int32, ServerExamination)
    /// An agent has reported its server's listing of one cluster.
    case reported(ClusterListing, Release?, of: Int32, cluster: Int32)
    case silent(ServerGroup.Interface, ManagementError)
    /// The server whose traffic is read, and the addresses at which it listens.
    case local(Int32, [BINEndpoint])
    /// The member has reached no node, so only the management interfaces tell something.
    case notJoined(SessionError)

    // MARK: Connections

    /// The traffic of a cluster, or of all, cannot be read.
    case noTraffic(TrafficObstacle, cluster: Int32?)
    case framesLost
    /// The logs of the agents stand in for the traffic of a cluster. This is repeated before each ``tick``.
    case logged(Int32)
    /// The connections of the local server, by peer.
    case sockets([Int32: PeerSockets])
    /// The nodes at the addresses that the local server lists.
    case addresses([IPAddress: Int32])
    /// A PING in a cluster that the local server does not know.
    case foreignPing([UInt8], PacketHeader, PacketOrigin)
    /// A test of a node that gives no sign of life: nil if it accepts connections, otherwise whether it refuses.
    case probed(Int32, BINEndpoint, isRefused: Bool?)
    case notice(CaptureNotice, PacketOrigin)
    case ended(PacketOrigin)
    case connection(ConnectionEvent, PacketOrigin)
}

/// The observers of one source.
package struct SourceObservers: Sendable {
    package private(set) var interests: Interests = []
    private var all: [any SourceObserver] = []
    private var ofTraffic: [any SourceObserver] = []
    private var ofChanges: [any SourceObserver] = []

    package init() {}

    package mutating func add(_ observer: any SourceObserver) {
        interests.formUnion(observer.interests)
        all.append(observer)
        if observer.interests.contains(.traffic) { ofTraffic.append(observer) }
        if observer.interests.contains(.changes) { ofChanges.append(observer) }
    }

    package func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        for observer in ofTraffic { observer.receive(bytes, header, from: origin) }
    }

    package func change(
        _ bytes: RawSpan, _ header: PacketHeader, of kind: ClusterRecord.Kind?, by node: Int32, at address: IPAddress
    ) {
        for observer in ofChanges { observer.change(bytes, header, of: kind, by: node, at: address) }
    }

    package func note(_ event: SourceEvent) { for observer in all { observer.note(event) } }
}

/// An observer that passes the traffic to a packet sink.
private final class SinkObserver: SourceObserver {
    /// With a generic type, each packet would look up the layout of the lock.
    let sink: Mutex<any PacketSink & Sendable>

    init(_ sink: some PacketSink & Sendable) { self.sink = Mutex(sink) }

    var interests: Interests { .traffic }

    func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        sink.withLock { $0.receive(bytes, header, from: origin) }
    }

    func note(_ event: SourceEvent) {
        switch event {
        case .notice(let notice, let origin): sink.withLock { $0.notice(notice, from: origin) }
        case .ended(let origin): sink.withLock { $0.ended(from: origin) }
        case .connection(let event, let origin): sink.withLock { $0.connection(event, from: origin) }
        default: break
        }
    }
}

extension ClusterSource {
    /// Returns `sink` after it has got all traffic of a source that is not live.
    package func traffic<Sink: PacketSink & Sendable>(into sink: Sink) async throws -> Sink {
        let observer = SinkObserver(sink)
        add(observer)
        _ = try await advance { false }
        return observer.sink.withLock { $0 } as? Sink ?? sink
    }
}
