package import BINMessages
import BINWire

/// The data that a node stores on disk for its next start, as a packet that `opensips-bin inspect` can show.
struct Memory: Sendable {
    var cluster: Int32
    var node: Int32
    var generation: Int32
    var flags: [(flag: WireName, highestFence: UInt64, holder: Int32)] = []
    var members: [(node: Int32, url: [UInt8])] = []
    /// The names of flags, each followed by its quorums (GS-56).
    var quorums: [WireName] = []

    /// Decodes the content of a ``GossipAction/store(_:)`` action. Returns nil if it is invalid.
    init?(decoding stored: [UInt8]) {
        let bytes = unsafe stored.span.bytes
        guard let header = try? PacketHeader(datagram: bytes, framing: .v2_3),
            let packet = try? OpenedPacket(bytes, header), packet.gossipKind == .gossipMemory,
            let routing = packet.routing,
            let message = try? GossipMemory(decoding: packet, in: .a), message.generation >= 0
        else { return nil }
        (cluster, node, generation) = (routing.cluster, routing.source, message.generation)
        do throws(GossipRefusal) {
            for flag in message.flags {
                flags.append((WireName(bytes: try copy(flag.flag, bytes)), flag.highestFence, flag.holder))
            }
            for entry in message.members where entry.node == 0 {
                quorums.append(WireName(bytes: try copy(entry.url, bytes)))
            }
            for member in message.members where member.node > 0 {
                members.append((member.node, try copy(member.url, bytes)))
            }
        } catch {
            return nil
        }
    }
}

extension GossipMember {
    /// Returns the cluster and node to which stored data belongs; nil if the data is invalid.
    /// - Parameter stored: the content of a ``GossipAction/store(_:)`` action.
    public static func owner(ofMemory stored: [UInt8]) -> (cluster: Int32, node: Int32)? {
        Memory(decoding: stored).map { ($0.cluster, $0.node) }
    }

    /// Returns whether stored data show that any node has asked for a flag.
    package static func wasRequested(_ flag: WireName, inMemory stored: [UInt8]) -> Bool {
        Memory(decoding: stored)?.flags.contains { $0.flag == flag && $0.highestFence > 0 } ?? true
    }

    /// Requests that the caller write the data of ``Memory`` to disk.
    mutating func store() {
        mustStore = false
        membersChanged = false
        storedAt = now.nanoseconds
        var texts = TextArena()
        var message = GossipMemory()
        message.generation = generation
        message.flags = flags.compactMap(\.memory).map { flag, highestFence, holder in
            var memory = FlagMemory()
            memory.flag = texts.add(flag.bytes)
            memory.highestFence = highestFence
            memory.holder = holder
            return memory
        }
        var places: [(node: Int32, url: [UInt8])] = []
        for record in table.records.dropFirst() where record.standing.status != .left {
            guard places.count < configuration.limits.storedMembers else { break }
            if let url = record.value(GossipKey.url), url.count <= 128 { places.append((record.node, url)) }
        }
        // Until this node knows other members, it keeps those that it stored before the restart.
        if places.isEmpty { places = Array(rememberedPlaces.prefix(configuration.limits.storedMembers)) }
        for state in flags where state.memory != nil {
            if let quorums = state.electorate?.all {
                places.append((0, state.configuration.name.followed(by: quorums).bytes))
            }
        }
        message.members = places.map { node, url in
            var place = MemberPlace()
            place.node = node
            place.url = texts.add(url)
            return place
        }
        var writer = PacketWriter()
        let routing = Routing(
            cluster: configuration.cluster, source: configuration.node, destination: configuration.node)
        do throws(WireError) {
            try writer.write(message, texts, routing)
        } catch {
            return
        }
        // Replaces an earlier `store` action that the caller has not performed yet.
        if case .store? = actions.first { actions.removeFirst() }
        actions.insert(.store(writer.copyBytes()), at: 0)
    }
}
