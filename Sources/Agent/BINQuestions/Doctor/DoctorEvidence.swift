import BINAnalysis
import BINCapture
import BINCluster
import BINManagement
import BINMember
import BINMessages
package import BINSources
package import BINWire
import ManagementProtocol
import Scheduling

/// Collects what a live source shows about the health of one cluster.
final class DoctorEvidence: SourceObserver {
    struct State {
        var observer: LiveClusterObserver
        /// The servers that count as a part of this cluster.
        var asked: Set<Int32> = []
        /// The servers that have named only other clusters.
        var elsewhere: Set<Int32> = []
        var silent: [Int32: ManagementError] = [:]
        /// The failures of management interfaces whose node is unknown, so that no finding can name it.
        var unidentified: [String] = []
        var joinFailure: SessionError?
        var trafficObstacle: TrafficObstacle?
        var hasPackets = false
        /// The latest time at which the capture lost frames.
        var loss: TimePoint?
        /// The latest time at which the logs of the agents stood in for the traffic.
        var logged: TimePoint?
    }

    let state: SharedValue<State>
    private let cluster: Int32
    private let isPassive: Bool

    /// - Parameter servers: the servers that belong to the cluster even if they say otherwise.
    init(of cluster: Int32, in source: any ClusterSource, release: Release?, servers: Set<Int32>) {
        let member = source.member
        (self.cluster, isPassive) = (cluster, member == nil)
        let observer = LiveClusterObserver(
            cluster: cluster, node: member?.node ?? 0, address: source.endpoint, release: release,
            namedNodes: servers.union(member?.nodes.map(\.node) ?? []), at: .now)
        state = SharedValue(State(observer: observer, asked: servers))
    }

    var interests: Interests { [.traffic, .health] }

    var observed: ObservedCluster {
        state.act { state in
            if isPassive { state.observer.advance(to: .now) }
            return state.observer.cluster()
        }
    }

    /// The part of the traffic that could not be observed, as a phrase after "not checked".
    /// - Parameter period: how long lost frames count; nil for ever.
    func blindSpot(within period: Duration?) -> String? {
        guard isPassive else { return nil }
        return state.act { state in
            if let time = state.logged, .now - time < .seconds(2) { return nil }
            if let reason = state.hasPackets
                ? nil : state.trafficObstacle?.description ?? "no packet of the cluster passed this machine"
            {
                return "the traffic (silent nodes, releases, formats and limits), because \(reason)"
            }
            guard let loss = state.loss, period.map({ .now - loss < $0 }) ?? true else { return nil }
            return "a part of the traffic, because the system dropped frames of the capture"
        }
    }

    func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        guard !isPassive || (try? OpenedPacket(bytes, header))?.cluster == cluster else { return }
        state.act { state in
            // Only a part of the packets of an encrypted cluster can be read.
            state.hasPackets = if case .encrypted? = state.trafficObstacle { false } else { true }
            // A change from the log of an agent has no port, and shows no link.
            guard isPassive, origin.source.port != 0 else {
                return state.observer.receive(bytes, header, from: origin.source.address, at: .now)
            }
            state.observer.receive(bytes, header, from: Self.current(origin))
        }
    }

    /// Returns the origin with a time that fits the reports of the servers, even if the clock was set meanwhile.
    private static func current(_ origin: PacketOrigin) -> PacketOrigin {
        var (origin, now) = (origin, CaptureTime.now)
        if abs(now.seconds(since: origin.time)) > 10 { origin.time = now }
        return origin
    }

    private func observe(
        _ origin: PacketOrigin, in state: inout State, _ body: (inout ClusterObserver, PacketOrigin) -> Void
    ) {
        let origin = Self.current(origin)
        state.observer.observe(at: origin.time) { body(&$0, origin) }
    }

    func note(_ event: SourceEvent) {
        state.act { state in
            switch event {
            case .member(let snapshot): state.observer.note(snapshot, at: .now)
            case .server(let server, let contacts): note(server, contacts, &state)
            case .silent((let id?, let client), let error): note(error, of: id, client, &state)
            case .silent((nil, let client), let error): state.unidentified.append("\(client): \(error)")
            case .notJoined(let error): state.joinFailure = error
            case .local(let id, _): state.observer.local = LocalLinks(of: id)
            case .noTraffic(let reason, let id) where id ?? cluster == cluster:
                state.trafficObstacle = reason
                state.hasPackets = false
            case .framesLost:
                state.loss = .now
                state.observer.noteLoss(at: .now)
            case .logged(cluster):
                state.logged = .now
                // A log shows changes, and a working peer may have none.
                state.observer.local?.noteGap(at: .now)
            case .sockets(let sockets): state.observer.local?.note(sockets, at: .now)
            case .addresses(let nodes): state.observer.addresses = nodes
            case .examined(let id, let examination): state.observer.note(examination, of: id, at: .now)
            case .connection(let event, let origin): observe(origin, in: &state) { $0.connection(event, from: $1) }
            case .ended(let origin): observe(origin, in: &state) { $0.ended(from: $1) }
            case .notice(let notice, let origin): observe(origin, in: &state) { $0.notice(notice, from: $1) }
            case .foreignPing(let bytes, let header, let origin):
                state.observer.receive(bytes.span.bytes, header, from: Self.current(origin))
            case .probed(let id, _, let isRefused) where isPassive:
                if isRefused == true { state.observer.noteRefusal(by: id, at: .now) }
            case .probed(let id, let url, let isRefused):
                let result: LiveObservations.ConnectionResult =
                    isRefused.map { $0 ? .refused : .unanswered } ?? .accepted
                state.observer.noteConnection(to: id, at: url, result, at: .now)
            default: break
            }
        }
        switch event {
        case .server(let server, _): if let id = server.id { readAddresses(for: id) }
        case .examined(let id, _): readAddresses(for: id)
        default: break
        }
    }

    /// Reads the addresses of this machine just after the tags of its server, because the two move together.
    /// The answers of servers arrive on a thread that may block.
    private func readAddresses(for id: Int32) {
        guard state.act({ $0.observer.runsHere(id) }) else { return }
        let addresses = Current.machine.addresses
        state.act { $0.observer.note(addressesOfMachine: addresses, for: id) }
    }

    private func note(_ server: Server, _ contacts: Int?, _ state: inout State) {
        guard let id = server.id else { return }
        guard var report = ServerReport(of: cluster, in: server.clusters) else {
            guard state.asked.contains(id) || server.clusters.isEmpty else { return _ = state.elsewhere.insert(id) }
            return note(
                .refused(Server.absence(from: cluster, in: server.clusters.keys)), of: id, server.client, &state)
        }
        (report.release, report.contacts) = (server.release, contacts)
        if let row = server.clusters[cluster]?.loopbackRow { state.observer.namedGuests.insert(row.node) }
        state.asked.insert(id)
        state.observer.namedNodes.insert(id)
        state.observer.note(report, of: id)
        state.silent[id] = nil
    }

    private func note(_ error: ManagementError, of id: Int32, _ client: ManagementClient, _ state: inout State) {
        guard state.asked.contains(id) || !state.elsewhere.contains(id) else { return }
        state.asked.insert(id)
        state.observer.namedNodes.insert(id)
        state.observer.noteSilence(of: id, reason: "\(client): \(error)", at: .now)
        state.silent[id] = error
    }
}

extension ClusterSource {
    /// The endpoint at which packets for the source arrive.
    package var endpoint: IPEndpoint { member?.endpoint ?? IPEndpoint(IPAddress(127, 0, 0, 1), port: 0) }
}
