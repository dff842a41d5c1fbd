import BINCluster
import BINConformance
import BINMessages
import BINNode
import BINReplica
import BINTransport
import BINWire
import Foundation
import Logging
import Synchronization
import TestSupport

/// A node of this package with short timeouts, as a target for conformance cases.
///
/// It provides the data of two capabilities and requests the data of two others. It has a sharing tag. A replica stores
/// its contacts, dialogs and counters, and ``ModuleHandlers`` store the rest.
struct OwnNode {
    let node: ClusterNode
    private let replica: LiveReplica
    private let release: Release
    let target: ConformanceTarget

    /// - Parameter isClosed: whether the node accepts only the first two nodes of the runner.
    init(_ release: Release, node id: Int32 = 1, runnerID: Int32 = 9, isClosed: Bool = false, relays: Bool = true)
        throws
    {
        let port = TestPort.next()
        let network = UInt8.random(in: 70..<250)
        let url = BINEndpoint(host: "127.0.\(network).\(id)", port: port)
        var member = MemberConfiguration(cluster: 1, node: id, url: url, release: release)
        member.becomeFullMember()
        member.tags = [TagConfiguration("vip", isActive: true)]
        member.timing.pingInterval = .milliseconds(800)
        member.timing.pingTimeout = .milliseconds(800)
        member.timing.nodeTimeout = .seconds(1)
        member.timing.restartDelay = .milliseconds(50)
        member.timing.syncTimeout = .seconds(2)
        member.timing.glareWindow = .zero
        member.capabilities = ["gives-a", "gives-b", "wants-a", "wants-b"].map { name in
            var capability = CapabilityConfiguration(WireName(name))
            capability.isAnnounced = true
            capability.servesSync = true
            capability.syncsAtStart = name.hasPrefix("wants")
            return capability
        }
        var replicated = ReplicaConfiguration(release: release, seed: 1)
        replicated.profiles = [
            ProfileDefinition("calls", hasValues: false), ProfileDefinition("caller", hasValues: true),
        ]
        let replica = LiveReplica(replicated)
        let modules = replica.handlers + ModuleHandlers(release: release).all
        member.capabilities += modules.map { module in
            var capability = CapabilityConfiguration(WireName(module.capability))
            capability.isAnnounced = true
            capability.servesSync = true
            return capability
        }
        member.relays = relays
        member.discoversNodes = !isClosed
        if isClosed {
            member.nodes = [runnerID, runnerID + 1].map { other in
                NodeConfiguration(node: other, url: BINEndpoint(host: "127.0.\(network).\(other)", port: port))
            }
        }
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let givers = ["gives-a", "gives-b", "wants-a", "wants-b"].map { Giver($0) }
        node = try ClusterNode(configuration, handlers: givers + modules)
        self.replica = replica
        self.release = release
        var target = ConformanceTarget(
            endpoint: BINEndpoint(.bin, host: url.host, port: Int(port)), release: release, cluster: 1, node: runnerID,
            host: "127.0.\(network).\(runnerID)", unixTime: { Int64(Date().timeIntervalSince1970) })
        if isClosed { target.port = Int(port) }
        self.target = target
    }

    func run(_ cases: [ConformanceCase], _ configure: (inout ConformanceTarget) -> Void) async throws
        -> [ConformanceResult]
    {
        var target = target
        target.activeTag = "vip"
        target.patience = busyLimit
        configure(&target)
        return try await ConformanceResults.of(target, cases) {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await node.run() }
                group.addTask { try await broadcastCounters() }
                try await group.next()
                group.cancelAll()
            }
        }
    }
}

extension OwnNode {
    /// Broadcasts the counters of this node: one call in two profiles, and a pipe in use.
    private func broadcastCounters() async throws {
        var producer = try ReplicationProducer(for: release, routing: Routing(cluster: 1, source: 1, destination: 2))
        try replica.change { replica throws(ReplicaChange.Reason) in
            try replica.profiles.setOwn("calls", count: 1)
            try replica.profiles.setOwn("caller", value: "alice", count: 1)
        }
        // Early releases also broadcast the pipes that only their peers use (RL-8).
        let repeatsPipes = release < Release(3, 1, 4) || release == Release(3, 2, 0)
        while !Task.isCancelled {
            let copy = replica.snapshot()
            let profiles = copy.profiles.round()
            let heard = copy.pipes.records(at: replica.now).filter { repeatsPipes && $0.name != "calls" }
            let pipes =
                [PipeCount(name: "calls", algorithm: .tailDrop, limit: 100, count: 1)]
                + heard.map { PipeCount(name: $0.name, algorithm: $0.algorithm, limit: $0.limit, count: 0) }
            for packet in try producer.profileCounts(profiles) + producer.pipeCounts(pipes) {
                // Broadcasting fails if there is no other node.
                _ = try? await node.broadcast(Routing.removed(from: packet))
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }
}

/// Collects the results of a runner.
final class ConformanceResults: Sendable {
    private let results = Mutex<[ConformanceResult]>([])

    /// Runs cases against a target while `node` runs.
    static func of(
        _ target: ConformanceTarget, _ cases: [ConformanceCase],
        against node: @escaping @Sendable () async throws -> Void
    ) async throws -> [ConformanceResult] {
        let runner = ConformanceRunner(target: target, cases: cases)
        let collected = ConformanceResults()
        try await withThrowingTaskGroup(of: Bool.self) { group in
            group.addTask {
                try await node()
                return false
            }
            group.addTask {
                // The runner does not wait until the target listens.
                try await Task.sleep(for: .milliseconds(200))
                try await runner.run { result in collected.results.withLock { $0.append(result) } }
                return true
            }
            while let isDone = try await group.next(), !isDone {}
            group.cancelAll()
        }
        return collected.results.withLock { $0 }
    }
}

/// A capability with a thousand records, which need several packets.
private struct Giver: CapabilityHandler {
    let capability: String

    init(_ capability: String) { self.capability = capability }

    func receive(_ delivery: Delivery, on connection: PacketConnection?) {}

    func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int {
        SyncChunks(part.packet.span.bytes, range: part.chunks, isSized: true).contents.count
    }

    func chunks(for node: Int32) -> SyncChunkSource? {
        let position = Mutex(0)
        return SyncChunkSource(dataVersion: 1) {
            position.withLock { position in
                guard position < 1000 else { return nil }
                defer { position += 1 }
                return [UInt8](repeating: UInt8(truncatingIfNeeded: position), count: 100)
            }
        }
    }
}
