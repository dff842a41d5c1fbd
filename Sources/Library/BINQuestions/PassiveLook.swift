import BINAnalysis
import BINCapture
import BINManagement
import BINNode
import BINReplica
package import BINWire

/// What a ``ClusterDoctor`` does instead of joining: watches the traffic of this machine, and lists the data of servers.
package final class PassiveLook: Sendable {
    package typealias Receiver = @Sendable (RawSpan, PacketHeader, IPAddress) -> Void

    private struct State {
        var trafficObstacle: String?
        var hasPackets = false
        var isListing = false
        var gaps = 0
        var dataObstacles: [ReplicaChunks.Subject: String] = [:]
    }

    private let group: ServerGroup
    private let cluster: Int32
    private let observer: SharedValue<LiveClusterObserver>
    private let receiver: Receiver?
    private let state = SharedValue(State())
    private let feed = SharedValue(ServerFeed())

    init(_ group: ServerGroup, cluster: Int32, _ observer: SharedValue<LiveClusterObserver>, _ receiver: Receiver?) {
        self.group = group
        self.cluster = cluster
        self.observer = observer
        self.receiver = receiver
    }

    /// The number of times that the capture lost frames; nil while it shows no traffic.
    package var gapCount: Int? { state.act { $0.trafficObstacle == nil && $0.hasPackets ? $0.gaps : nil } }

    /// Why the latest list is incomplete; nil if it is complete.
    package var listFailure: String? { state.act { $0.dataObstacles.values.min() } }

    /// Whether servers are busy with lists of their records.
    var isListing: Bool { state.act { $0.isListing } }

    /// What could not be observed, as phrases after "not checked".
    var blindSpots: [String] {
        let state = state.act { $0 }
        var spots: [String] = []
        if let obstacle = state.trafficObstacle
            ?? (state.hasPackets ? nil : "no packet of the cluster passed this machine")
        {
            spots.append("the traffic (silent nodes, releases, formats and limits), because \(obstacle)")
        } else if state.gaps > 0 {
            spots.append("a part of the traffic, because the system dropped frames of the capture")
        }
        return spots + state.dataObstacles.map { "the \($0) one by one: \($1)" }.sorted()
    }

    /// Watches the traffic until the task is cancelled.
    func watch() async {
        guard let traffic = await LocalTraffic(of: group), let id = traffic.server.id else {
            return state.act { $0.trafficObstacle = LocalTraffic.elsewhere }
        }
        observer.act { $0.local = LocalLinks(of: id) }
        await withDiscardingTaskGroup { group in
            group.addTask { await self.capture(traffic) }
            while !Task.isCancelled, let bytes = await traffic.blockedBytes() {
                observer.act { $0.local?.noteBlocked(bytes, at: .now) }
                try? await Task.sleep(for: .seconds(2))
            }
        }
    }

    private func capture(_ traffic: LocalTraffic) async {
        do {
            try await traffic.watch(cluster: cluster, gap: noteGap) { [self] bytes, header, source in
                state.act { $0.hasPackets = true }
                observer.act { $0.receive(bytes, header, from: source, at: .now) }
                guard let receiver else { return }
                feed.act { if $0.admits(bytes, header, from: source) { receiver(bytes, header, source) } }
            }
        } catch {
            state.act { $0.trafficObstacle = error.description }
        }
    }

    @Sendable private func noteGap() {
        state.act { $0.gaps += 1 }
        observer.act { $0.local?.noteGap(at: .now) }
    }

    /// Passes the data of the servers to the receiver, and compares them.
    func readData() async throws {
        state.act { $0.isListing = true }
        defer { state.act { $0.isListing = false } }
        var differences: [LiveObservations.DataDifference] = []
        for subject in ReplicaChunks.Subject.allCases {
            let sharing = group.sharing(subject, in: cluster)
            var obstacles: [String] = []
            for server in sharing.servers {
                do { try await pass(subject, of: server) } catch { obstacles.append("\(server.name): \(error)") }
            }
            do { differences += try await sharing.differences(in: subject) } catch { obstacles.append("\(error)") }
            try Task.checkCancellation()
            state.act { $0.dataObstacles[subject] = obstacles.first }
        }
        observer.act { $0.note(differences) }
    }

    private func pass(_ subject: ReplicaChunks.Subject, of server: Server) async throws {
        guard let receiver else { return }
        feed.act { $0.hold() }
        defer {
            feed.act { feed in
                let (packets, isComplete) = feed.release()
                for packet in packets { receiver(packet.bytes.span.bytes, packet.header, packet.source) }
                if !isComplete { noteGap() }
            }
        }
        let leftOut = try await server.sync(subject, in: cluster, within: group.listTimeout) {
            receiver($0, $1, .unspecified)
        }
        if leftOut > 0 { throw ServerFailure("\(leftOut.counted("record")) cannot be shown") }
    }
}
