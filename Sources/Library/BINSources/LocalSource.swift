package import BINManagement
import BINMember
import BINMessages
import BINReplica
import BINWire
import ManagementProtocol
import ServiceLifecycle

/// Feeds a follower from the server of this machine: its traffic, and its lists. The cluster notices nothing.
package final class LocalSource: Service {
    private typealias Kind = ClusterRecord.Kind

    private struct State {
        var copies = BroadcastCopies()
        /// When each peer last got a packet of the server, unless its connection has ended since. A server shows its
        /// changes only while it has someone to tell, and can call a link up although nothing passes (CL-85).
        var witnesses: [Int32: ContinuousClock.Instant] = [:]
        var obstacles: [Kind: ClusterGap] = [:]
        var shared: Set<Kind> = []
    }

    private let follower: LiveFollower
    private let group: ServerGroup
    private let traffic: LocalTraffic
    /// The node id of the server, and the cluster in which it shares contacts.
    package let id: Int32
    package let cluster: Int32
    private let messages: ReleaseMessages
    private let state = SharedValue(State())

    package init(_ follower: LiveFollower, of group: ServerGroup) async throws {
        _ = try group.clusters(only: nil)
        guard let traffic = await LocalTraffic(of: group) else { throw ServerFailure(LocalTraffic.elsewhere) }
        guard let id = traffic.server.id else { throw ServerFailure(Server.withoutClusterer) }
        do {
            try await traffic.watch(cluster: nil, for: .zero) { _, _, _ in }
        } catch {
            throw ServerFailure("cannot read the traffic of node \(id): \(error)")
        }
        (self.follower, self.group, self.traffic, self.id) = (follower, group, traffic, id)
        let clusters = traffic.server.clusters.keys.sorted()
        cluster = clusters.first { traffic.server.shares(.contacts, in: $0) } ?? clusters.first ?? 1
        messages = ReleaseMessages(traffic.server.release ?? .newest)
    }

    /// Runs until the task is cancelled or a graceful shutdown begins.
    package func run() async { await cancelWhenGracefulShutdown { await self.follow() } }

    private func follow() async {
        await inspect()
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await self.capture() }
            tasks.addTask {
                while (try? await Task.sleep(for: .seconds(1))) != nil {
                    // A server answers one request at a time.
                    if !self.follower.act({ Kind.allCases.contains(where: $0.isReading) }) { await self.inspect() }
                }
            }
            while (try? await Task.sleep(for: .milliseconds(100))) != nil {
                for kind in tick() { tasks.addTask { await self.read(kind) } }
            }
        }
    }

    /// Returns the kinds whose read begins.
    private func tick() -> [Kind] {
        let (obstacles, isHeard) = state.act { state in
            state.witnesses = state.witnesses.filter { .now - $0.value < .seconds(10) }
            return (state.obstacles, !state.witnesses.isEmpty)
        }
        for (kind, gap) in obstacles { follower.act { $0.note(gap, in: [kind]) } }
        if !isHeard {
            note("no packets of node \(id) reach another node", in: Kind.allCases.filter { obstacles[$0] == nil })
        }
        follower.tick()
        return follower.act { follower in
            let due = follower.due
            for kind in due { follower.beginReading(kind) }
            return due
        }
    }

    private func note(_ reason: String, in kinds: [Kind] = Kind.allCases) {
        follower.act { $0.note(ClusterGap(reason, node: id), in: kinds) }
    }

    /// Asks the server whether it can know and show all changes.
    private func inspect() async {
        var (reasons, shared) = ([Kind: String](), Set<Kind>())
        do {
            let clusters = try await traffic.server.client.clusters(within: group.timeout) ?? [:]
            for kind in Kind.allCases {
                guard let cluster = clusters.values.first(where: { $0.capabilities[kind.capability] != nil }) else {
                    continue
                }
                let peers = cluster.peers.filter { $0.value.link == "Up" }.keys
                shared.insert(kind)
                if cluster.capabilities[kind.capability] == false { reasons[kind] = "has not synced its \(kind)s" }
                if peers.isEmpty { reasons[kind] = "has no link to another node, so it sends no changes" }
            }
        } catch {
            for kind in Kind.allCases { reasons[kind] = "cannot be asked: \(error)" }
        }
        state.act {
            $0.obstacles = reasons.mapValues { ClusterGap("node \(id) \($0)", node: id) }
            $0.shared = shared
        }
    }

    private func read(_ kind: Kind) async {
        var failure: String?
        if let subject = kind.subject, state.act({ $0.shared.contains(kind) }) {
            do {
                let leftOut = try await traffic.server.sync(subject, in: 1, within: group.listTimeout) {
                    bytes, header in
                    follower.act { _ = $0.read(bytes, header, of: kind, from: id) }
                }
                if leftOut > 0 { failure = "\(leftOut) cannot be read" }
            } catch {
                failure = "\(error)"
            }
        }
        let gap = failure.map { ClusterGap("cannot list the \(kind)s of node \(id): \($0)", node: id) }
        let isShared = kind.subject == nil || state.act { $0.shared.contains(kind) }
        follower.act {
            if isShared { $0.unshared.remove(kind) } else { $0.unshared.insert(kind) }
            $0.endReading(kind, failure: gap)
        }
    }

    private func capture() async {
        repeat {
            let lost: @Sendable () -> Void = { self.note("the capture has lost frames") }
            try? await traffic.watch(cluster: nil, gap: lost, broke: { $1 ? lost() : self.noteBreak(of: $0) }) {
                bytes, header, _ in self.receive(bytes, header)
            }
            state.act { $0.witnesses = [:] }
        } while (try? await Task.sleep(for: .seconds(1))) != nil
    }

    private func noteBreak(of peer: Int32) {
        if state.act({ $0.witnesses.removeValue(forKey: peer) != nil && $0.witnesses.isEmpty }) {
            note("the links of node \(id) were interrupted")
        }
    }

    private func receive(_ bytes: RawSpan, _ header: PacketHeader) {
        guard let packet = try? OpenedPacket(bytes, header), let node = packet.node else { return }
        let message = messages.kind(of: packet)
        if let peer = node == id ? packet.routing?.destination : message == .pong ? node : nil {
            state.act { if $0.witnesses.count <= ClustererLimits.nodes { $0.witnesses[peer] = .now } }
        }
        // A server sends its topology when a link comes up, so that link was down.
        if message == .fullTopologyUpdate, node == id, state.act({ $0.witnesses.count < 2 }) {
            note("the links of node \(id) were interrupted")
        }
        guard let receiver = packet.routing?.destination, node == id || receiver == id else { return }
        if message == .syncEnd, receiver == id, let layout = messages.layouts.sync {
            let name = (try? SyncEnd(decoding: packet, in: layout))?.capability.string(in: bytes)
            return note("node \(id) has synced with node \(node)", in: Kind.allCases.filter { $0.capability == name })
        }
        let name = packet.capability.validatedString()
        guard let kind = Kind.allCases.first(where: { $0.capability == name }),
            state.act({ $0.copies.isFirst(bytes.extracting(droppingLast: 4), to: Int(receiver)) })
        else { return }
        follower.act { $0.receive(bytes, header, of: kind, from: node) }
    }
}
