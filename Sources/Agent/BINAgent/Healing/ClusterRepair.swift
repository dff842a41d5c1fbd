import AgentProtocol
package import BINCapture
import BINCluster
package import BINHealing
package import BINManagement
import BINMember
import BINReplica
package import BINSources
import BINTransport
import BINWire
import ManagementProtocol
import NIOPosix
import Scheduling

/// Reads the servers of a cluster through a member, and writes a ``RepairPlan`` to them.
package struct ClusterRepair: Sendable {
    /// The servers that have restarted, as far as no management interface tells; nil if that is unknown.
    package var restarted: Set<Int32>?
    private let split: CaptureTime?
    private let group: ServerGroup?

    private static let kinds = [ClusterRecord.Kind.contact, .dialog]

    /// - Parameters:
    ///   - split: the time up to which the servers were equal.
    ///   - group: the servers whose management interfaces are known.
    package init(split: CaptureTime?, group: ServerGroup?) { (self.split, self.group) = (split, group) }

    package func plan(in source: MemberSource) async throws -> RepairPlan {
        let nodes = try await servers(in: source)
        var earlier: [Int32: [[UInt8]]] = [:]
        for (node, capabilities) in nodes { earlier[node] = try await read(capabilities, on: node, source) }
        // Changes that were on their way have arrived by then.
        try await Task.wait(for: .seconds(1))
        var later: [Int32: [[UInt8]]] = [:]
        for (node, capabilities) in nodes { later[node] = try await read(capabilities, on: node, source) }
        let snapshot = await source.node.snapshot
        var servers: [RepairPlan.Server] = []
        for (node, _) in nodes {
            let routing = Routing(cluster: source.clusters[0], source: source.member?.node ?? 0, destination: node)
            let asked = group?.servers.first { $0.id == node }
            var server = try await NIOThreadPool.singleton.offload { [earlier, later] in
                // A server without contacts does not show its layout, so those of the others stand in.
                let own = later[node] ?? []
                let release =
                    asked?.release ?? RecordPackets(reading: later.values.flatMap(\.self), routing: routing)?.release
                guard let packets = release.flatMap({ RecordPackets($0, routing: routing) }),
                    let before = packets.versions(inSync: earlier[node] ?? []),
                    let after = packets.versions(inSync: own)
                else { throw ServerFailure(Self.otherReleases) }
                var server = RepairPlan.Server(packets)
                server.earlier = before
                server.records = after
                return server
            }
            guard servers.allSatisfy({ $0.packets.hasLayouts(of: server.packets.release) }) else {
                throw ServerFailure(Self.otherReleases)
            }
            server.activeTags =
                asked?.clusters[routing.cluster]?.activeTags
                ?? Set(snapshot.tags.filter { $0.holder == node }.map { "\($0.name)" })
            server.tags = Set(snapshot.tags.map { "\($0.name)" })
            server.start = try await start(of: node, asked)
            if let asked { await Self.complete(&server, from: asked) }
            servers.append(server)
        }
        let (now, split) = (NodeClock().now, split.map { $0.nanosecondsSinceEpoch / 1_000_000_000 })
        return try await NIOThreadPool.singleton.offload { [servers] in RepairPlan(servers, split: split, at: now) }
    }

    /// Adds the facts for the guard that only the management interface tells.
    private static func complete(_ server: inout RepairPlan.Server, from asked: Server) async {
        let listing = asked.clusters[server.packets.routing.cluster] ?? ClusterListing()
        server.tags.formUnion(listing.tags.keys)
        server.disabledPeers = Set(listing.peers.filter { !$1.isEnabled }.keys)
        guard let examination = try? await asked.examination(listsConnections: false, within: .seconds(10)) else {
            return
        }
        server.traits = ServerTraits(examination)
        let addresses = Set(examination.sockets.compactMap(NodeSockets.address))
        let hasWildcard = addresses.contains { $0 == .unspecified || $0 == IPAddress("::") }
        // Each host has the usual loopback address, so that shows no floating one.
        let usual = Set([IPAddress("127.0.0.1"), IPAddress("::1")].compactMap(\.self))
        server.addresses = addresses.isEmpty || hasWildcard ? nil : addresses.subtracting(usual)
    }

    private static let otherReleases =
        "the servers must run releases from 3.4 to 4.0 with the same packets; 3.4 and 3.6 differ"

    private func start(of node: Int32, _ server: Server?) async throws -> Int64? {
        if restarted?.contains(node) == true { return .max }
        guard let age = try await server?.ask({ try await $0.age(within: .seconds(5)) }) else {
            return restarted == nil ? nil : 0
        }
        return CaptureTime.now.nanosecondsSinceEpoch / 1_000_000_000 - Int64(age)
    }

    /// Waits until all named nodes are linked, and returns the servers with the capabilities that all of them share.
    private func servers(in source: MemberSource) async throws -> [(node: Int32, capabilities: [String])] {
        let named = source.namedNodes(for: .contact).compactMap(\.id)
        for node in named { try await source.node.reach(node, directly: true, within: source.timeout) }
        // Each server lists its capabilities, and then syncs its dialogs because of this member (DL-35).
        try await Task.wait(for: .seconds(2))
        // A guest that serves its copy reads the servers again after the repairs.
        let peers = source.roster.peers.filter { $0.isServer && !$0.isGuest }
        let servers = peers.map(\.id).filter(named.contains).sorted()
        if let other = peers.map(\.id).first(where: { !named.contains($0) }) {
            throw ServerFailure("node \(other) is a server, too; name it with --from")
        }
        if let unknown = restarted?.subtracting(servers).min() {
            throw ServerFailure("--restarted names node \(unknown), which is none of the servers")
        }
        guard servers.count > 1 else { throw ServerFailure("two servers are needed, or more") }
        if let peer = peers.first(where: { $0.site != peers[0].site }) {
            throw ServerFailure("node \(peer.id) has another SIP address: the sites of a federation cannot be repaired")
        }
        let views = await source.node.snapshot.nodes.filter { servers.contains($0.node) }
        let shared = Self.kinds.map(\.capability).filter { name in
            views.allSatisfy { $0.capabilities.contains { "\($0.name)" == name } }
        }
        guard !shared.isEmpty else { throw ServerFailure("the servers share neither contacts nor dialogs") }
        return servers.map { ($0, shared) }
    }

    private func read(_ capabilities: [String], on node: Int32, _ source: MemberSource) async throws -> [[UInt8]] {
        do { return try await source.packets(of: capabilities, on: node) } catch  where !Task.isCancelled {
            throw ServerFailure("cannot read the records of node \(node): \(error)")
        }
    }

    /// Waits while a server gets a sync of its own, because it could hang after many packets (CL-92).
    private func waitForSyncs(of kinds: [ClusterRecord.Kind], on node: Int32, _ source: MemberSource) async throws {
        let end = TimePoint.now + source.timeout
        while !kinds.allSatisfy({ source.roster.donors(of: $0.capability).contains(node) }) {
            guard .now < end else { throw ServerFailure("it is getting a sync, or has lost its link") }
            try await Task.wait(for: .milliseconds(100))
        }
    }

    /// Takes back the written copies of records that have ended meanwhile, and adds these removals to the plan.
    package func withdrawCopies(of plan: inout RepairPlan, in source: MemberSource) async throws {
        let kinds = Self.kinds(of: plan.repairs)
        for packets in plan.origins {
            let node = packets.routing.destination
            do {
                let sync = try await read(kinds.map(\.capability), on: node, source)
                let records = try await NIOThreadPool.singleton.offload { packets.versions(inSync: sync) }
                guard let records else { throw ServerFailure(Self.otherReleases) }
                var extended = plan
                try await write(extended.withdrawCopies(of: node, keeping: records), in: source)
                plan = extended
            } catch let failure as ServerFailure {
                throw ServerFailure("the listed repairs are written, but their check has failed: \(failure)")
            }
        }
    }

    private static func kinds(of repairs: [(node: Int32, repair: Repair)]) -> [ClusterRecord.Kind] {
        kinds.filter { kind in repairs.contains { ($0.repair.subject.kind == .contact) == (kind == .contact) } }
    }

    /// Returns when each server has confirmed its repairs.
    package func write(_ repairs: [(node: Int32, repair: Repair)], in source: MemberSource) async throws {
        for (node, repairs) in Dictionary(grouping: repairs, by: \.node).sorted(by: { $0.key < $1.key }) {
            let writes = repairs.compactMap(\.repair.write)
            let kinds = Self.kinds(of: repairs)
            do {
                for start in stride(from: 0, to: writes.count, by: Repair.batch) {
                    try await waitForSyncs(of: kinds, on: node, source)
                    try await ServerWriter(member: source, server: node).deliver(
                        Array(writes[start...].prefix(Repair.batch)))
                }
            } catch {
                await source.notifyGuests(of: kinds, writtenTo: [node])
                throw ServerFailure(
                    "node \(node) may have got only a part of its repairs, so run the command again: \(error)")
            }
            await source.notifyGuests(of: kinds, writtenTo: [node])
        }
    }
}
