import BINCapture
import BINCluster
import BINMessages
import BINWire

extension ClusterObserver {
    /// The sender of a packet, and the way that it took.
    struct Context {
        var cluster: Int32
        /// The node that created the packet. Another node may have forwarded it.
        var node: Int32
        /// The message and the layouts that fit it.
        var candidate: MessageCandidate
        var origin: PacketOrigin
        /// The node to which the packet went on this connection; nil if it is not known yet.
        var destination: Int32?

        var time: CaptureTime { origin.time }
    }

    mutating func read(_ packet: OpenedPacket, _ kind: MessageKind, _ context: Context) {
        switch kind {
        case .ping, .pong: readPing(packet, kind, context)
        case .linkStateUpdate, .fullTopologyUpdate, .nodeDescription, .capabilityUpdate:
            readTopology(packet, kind, context)
        case .syncRequest, .syncPacket, .syncEnd: readSync(packet, kind, context)
        case .sharingTagActive: readTag(packet, context)
        case .aorInsert, .aorDelete, .contactInsert, .contactUpdate, .contactDelete:
            readContact(packet, kind, context)
        case .dialogCreated, .dialogUpdated, .dialogDeleted: readDialog(packet, kind, context)
        case .dialogValue: readDialogValue(packet, context)
        case .pipeCounters: readPipes(packet, context)
        case .profileCounters: readProfiles(packet, context)
        case .other: readGateway(packet, context)
        default: break
        }
    }

    mutating func decode<M: Message>(_ message: M.Type, _ packet: OpenedPacket, _ context: Context) -> M?
    where M.Layout: RawRepresentable, M.Layout.RawValue == UInt8 {
        let key = ObjectIdentifier(context.candidate)
        if let known = layouts[key], let layout = M.Layout(rawValue: known) {
            return try? M(decoding: packet, in: layout)
        }
        // All releases of the candidate send the same fields, so the layout of any of them fits.
        let releases = context.candidate.releases
        guard let layout = M.Layout.allCases.first(where: { M.releases(in: $0).overlaps(releases) }) else { return nil }
        layouts[key] = layout.rawValue
        return try? M(decoding: packet, in: layout)
    }

    /// Changes the node with an id, and adds it first unless there are too many nodes.
    mutating func update(_ id: Int32, _ change: (inout ObservedCluster.Node) -> Void) {
        guard nodes.has(id) || nodes.count < ClusterObserver.limit else { return }
        change(&nodes[id, default: ObservedCluster.Node(id: id)])
    }

    /// Notes what a packet tells about the kind of a node.
    mutating func note(_ role: ObservedCluster.Role, of node: Int32) {
        guard roles[node].map({ $0 < role }) ?? (roles.count < ClusterObserver.limit) else { return }
        roles[node] = role
    }

    // MARK: Cluster

    private mutating func readPing(_ packet: OpenedPacket, _ kind: MessageKind, _ context: Context) {
        if located[context.origin.source.address] == nil, located.count < ClusterObserver.limit {
            located[context.origin.source.address] = context.node
        }
        claims.note(context.node, in: context.cluster, isPing: kind == .ping, context.origin)
        if kind == .ping {
            let (source, destination) = (context.origin.source, context.origin.destination)
            if context.origin.transport == .tcp, ports.count < 64 { ports.insert(destination.port) }
            // A connection works in both directions. The port of its client is ephemeral, and so the higher one.
            if context.origin.transport == .tcp, destination.port < source.port,
                listeningPorts.count < ClusterObserver.limit
            {
                listeningPorts[destination.address] = destination.port
            }
            let key = ClusterRoute(
                cluster: context.cluster, route: Route(from: source.address, to: destination.address))
            if decode(Ping.self, packet, context)?.requestsNodeList == 1 { links[key]?.asksForList = true }
        } else if let pong = decode(Pong.self, packet, context) {
            pong.nodes.forEach { mention($0) }
        }
    }

    /// Remembers a node that another one names.
    private mutating func mention(_ node: Int32, at url: String? = nil) {
        guard described.count < ClusterObserver.limit || described[node] != nil else { return }
        let address = url.flatMap { try? BINEndpoint(parsing: $0) }.flatMap { IPAddress($0.host) }
        if address != nil || described[node] == nil { described[node] = .some(address) }
    }

    private mutating func readTopology(_ packet: OpenedPacket, _ kind: MessageKind, _ context: Context) {
        var timestamp: Int32 = 0
        var isDirect = false
        switch kind {
        case .linkStateUpdate:
            guard let update = decode(LinkStateUpdate.self, packet, context) else { return }
            (timestamp, isDirect) = (update.timestamp, update.path.isDirect)
            mention(update.neighbour)
            if update.state == 0 { endDetour(from: context.node, to: update.neighbour) }
            if update.state == 1, update.neighbour == context.destination, isDirect {
                self.update(context.node) { $0.leftAt = context.time }
            }
        case .fullTopologyUpdate:
            guard let update = decode(FullTopologyUpdate.self, packet, context) else { return }
            (timestamp, isDirect) = (update.timestamp, update.path.isDirect)
            if timestamp > 0 { note(sequence: update.sequence, sentAt: timestamp, of: kind, context) }
            for node in update.nodes {
                mention(node.node, at: node.description.url.string(in: packet.bytes))
                for peer in node.neighbours where node.node == context.node { endDetour(from: node.node, to: peer) }
                // Nodes that have never run have the number -1 (CL-21). 2.3 has no time stamps, and no capabilities.
                if timestamp > 0, node.sequence >= 0 || node.node == context.node { note(.observer, of: node.node) }
            }
        case .nodeDescription:
            guard let description = decode(NodeDescription.self, packet, context) else { return }
            mention(context.node, at: description.properties.url.string(in: packet.bytes))
        default:
            guard let update = decode(CapabilityUpdate.self, packet, context) else { return }
            // Agents repeat number 0 of a restarted server with later times, and mark that in the path (HE-19).
            (timestamp, isDirect) = (update.timestamp, update.path.isDirect && !context.origin.mayBeFromAgent)
            if timestamp > 0, !update.path.nodes.starts(with: [context.node, context.node]) {
                note(sequence: update.sequence, sentAt: timestamp, of: kind, context)
            }
            readCapabilities(update, packet, context)
        }
        // A forwarded packet may be late.
        guard timestamp > 0, isDirect else { return }
        let offset = Double(timestamp) - Double(context.time.nanosecondsSinceEpoch) / 1e9
        // Packets can arrive late, but not early. So the greatest difference is the most accurate.
        update(context.node) { $0.clockOffset = max($0.clockOffset ?? offset, offset) }
        // The connection of a server that has ended can still deliver old updates.
        if offset > (nodes[context.node]?.clockOffset ?? offset) - 2 { noteRun(context) }
    }

    /// Notes that the sender of a fresh update has run for as long as it has used this connection.
    private mutating func noteRun(_ context: Context) {
        let route = Route(from: context.origin.source.address, to: context.origin.destination.address)
        guard context.origin.source.port != 0, node(at: route.from) == context.node,
            let since = links[ClusterRoute(cluster: context.cluster, route: route)]?.connection?.since
        else { return }
        update(context.node) { $0.runs.note(from: since, to: context.time) }
    }

    /// Ends a detour when its link is up again. A third host does not see the direct packets.
    private mutating func endDetour(from node: Int32, to neighbour: Int32) {
        let pair = NodePair(node, neighbour)
        if detours.has(pair) { detours[pair] = .some(nil) }
    }

    /// Notes a start of the node if it counts its updates from 0 again.
    private mutating func note(sequence: Int32, sentAt timestamp: Int32, of kind: MessageKind, _ context: Context) {
        let counter = ObservedCluster.Node.UpdateCounter(cluster: context.cluster, kind: kind)
        update(context.node) { node in
            let first = node.updateCounters[counter] ?? timestamp
            if node.updateCounters.count < 64 { node.updateCounters[counter] = first }
            guard sequence == 0 else { return }
            // A counter begins late if the links are stuck (CL-90).
            // Other nodes pass its number 0 on, so that can come many times, and after higher ones (CL-93).
            let isFirst = (0...5).contains(Int64(first) - Int64(timestamp))
            if let start = node.starts.last, isFirst || context.time.seconds(since: start) <= 5 { return }
            node.updateCounters = [counter: timestamp]
            node.starts = node.starts.suffix(15) + [context.time]
            node.hasWaited = false
        }
    }

    private mutating func readCapabilities(_ message: CapabilityUpdate, _ packet: OpenedPacket, _ context: Context) {
        // Nodes also list the capabilities of nodes that have stopped.
        for record in message.nodes where !record.capabilities.isEmpty {
            let capabilities = record.resolved(in: packet.bytes)
            note(
                capabilities.isEmpty ? .observer : capabilities.contains(where: \.isSynced) ? .server : .requester,
                of: record.node)
        }
        for record in message.nodes where record.node == context.node {
            let isComplete = message.isComplete(record)
            // Only the node's own word counts, because servers keep the marks of an earlier user of its id (CL-86).
            if isComplete { standbys.remove(record.node) }
            if record.isStandby(in: packet.bytes), standbys.count < Self.limit { standbys.insert(record.node) }
            let capabilities = record.resolved(in: packet.bytes)
            let names = capabilities.map(\.name.description)
            var synced: [String] = []
            update(context.node) { node in
                if isComplete, node.clusters.count < 64 {
                    node.hasAnnouncedAll = true
                    node.clusters[context.cluster] = Set(names)
                    let all = Set(node.clusters.values.joined())
                    node.capabilities = node.capabilities.filter { all.contains($0.key) }
                }
                let isRunning = !isComplete && !node.hasStarted(after: context.time.adding(seconds: -5))
                for (name, capability) in zip(names, capabilities) {
                    let (isSynced, before) = (capability.isSynced, node.capabilities[name]?.isSynced)
                    if name == CapabilityName.contacts, !isSynced { node.hasWaited = true }
                    guard before != isSynced, before != nil || node.capabilities.count < 64 else { continue }
                    if before == false { synced.append(name) }
                    node.capabilities[name] = ObservedCluster.Capability(
                        isSynced: isSynced, since: context.time, wasWithdrawn: isRunning && !isSynced)
                }
            }
            if capabilities.contains(where: { !$0.isSynced }) { hasUnsynced = true }
            // The sync itself may have gone over a link that is not recorded.
            for name in synced { broadcasts.noteSync(of: name, to: context.node, at: context.time) }
        }
    }

    private mutating func readSync(_ packet: OpenedPacket, _ kind: MessageKind, _ context: Context) {
        guard let routing = packet.routing else { return }
        let text =
            switch kind {
            case .syncRequest: decode(SyncRequest.self, packet, context)?.capability
            case .syncPacket: decode(SyncPacket.self, packet, context)?.capability
            default: decode(SyncEnd.self, packet, context)?.capability
            }
        guard let capability = text?.name(in: packet.bytes) else { return }
        let isRequest = kind == .syncRequest
        let (requester, donor) =
            isRequest ? (routing.source, routing.destination) : (routing.destination, routing.source)
        let key = SyncKey(requester: requester, capability: capability)
        guard syncs[key] != nil || syncs.count < ClusterObserver.limit else { return }
        var sync = syncs[key] ?? ObservedCluster.Sync(requester: requester, donor: donor, capability: capability)
        if sync.endedAt != nil || sync.donor != donor {
            sync = ObservedCluster.Sync(requester: requester, donor: donor, capability: capability)
        }
        switch kind {
        case .syncRequest: sync.requestedAt = context.time
        case .syncPacket:
            note(.server, of: donor)
            sync.packets += 1
            sync.bytes += packet.bytes.byteCount
            if capability == CapabilityName.dialogs { readSyncedCalls(packet, NodePair(donor, requester), context) }
            sync.firstPacket = sync.firstPacket ?? context.time
            sync.lastPacket = context.time
        default:
            sync.endedAt = context.time
            broadcasts.noteSync(of: capability, to: requester, at: context.time)
        }
        syncs[key] = sync
    }

    private mutating func readTag(_ packet: OpenedPacket, _ context: Context) {
        guard let routing = packet.routing, let message = decode(SharingTagActive.self, packet, context),
            let tag = message.tag.name(in: packet.bytes)
        else { return }
        let name = "\(tag)/\(context.cluster)"
        guard tags[name] != nil || tags.count < ClusterObserver.limit else { return }
        var announcements = tags[name] ?? []
        if announcements.count == 64 { announcements.removeFirst() }
        let announcement = ObservedCluster.TagAnnouncement(
            time: context.time, link: NodePair(routing.source, routing.destination))
        tags[name] = announcements + [announcement]
        let route = Route(from: context.origin.source.address, to: context.origin.destination.address)
        guard unconfirmedTags[route].map({ $0.count < 64 }) ?? (unconfirmedTags.count < ClusterObserver.limit) else {
            return
        }
        unconfirmedTags[route, default: []].append(
            UnconfirmedTag(name: name, announcement: announcement, port: context.origin.source.port))
    }
}

extension Text {
    /// Returns a name that is kept; nil if it is too long for one. So hostile names cannot fill the memory.
    func name(in bytes: RawSpan) -> String? { length <= 256 ? string(in: bytes) : nil }
}
