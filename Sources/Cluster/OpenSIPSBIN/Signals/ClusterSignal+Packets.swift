import BINCluster
import BINMember
import BINMessages
import BINReplica
import BINSources
import BINWire
import ServerFacts

extension ClusterSignal {
    /// The messages of 4.0 and of earlier releases. Their syncs have different types.
    private static let senders = [Release(4, 0, 1), Release(3, 4, 0)].map(ReleaseMessages.init)

    init(_ message: ScriptMessage) {
        let (text, tag) = (String(binBytes: message.message), String(binBytes: message.tag))
        self.init(kind: .message, node: message.source)
        self.message = Message(node: message.source, text: text, tag: tag, isRequest: message.isRequest)
    }

    /// Returns nil for a packet that changes neither a gateway nor the cache.
    init?(_ packet: [UInt8], of capability: String, from node: Int32) {
        let bytes = packet.span.bytes
        guard let header = try? PacketHeader(datagram: bytes, framing: .v2_3),
            let opened = try? OpenedPacket(bytes, header)
        else { return nil }
        if capability != SharedData.cache {
            guard let gateway = BINReplica.Gateway.set(by: packet) else { return nil }
            self.init(gateway)
        } else if header.type == 1, let insert = try? CacheInsert(decoding: bytes, range: opened.body, in: .b) {
            self.init(insert.collection, insert.key, insert.value, lasting: insert.expires, in: packet)
        } else if header.type == 2, let remove = try? CacheRemove(decoding: bytes, range: opened.body, in: .b) {
            self.init(remove.collection, remove.key, nil, lasting: 0, in: packet)
        } else {
            return nil
        }
        self.node = node
    }

    /// Returns the states in the packets of syncs; nil if one cannot be read.
    static func all(inSync packets: [[UInt8]]) -> [ClusterSignal]? {
        var signals: [ClusterSignal] = []
        for packet in packets {
            guard let content = senders.lazy.compactMap({ SyncContent(packet, sentWith: $0) }).first else { return nil }
            for chunk in content.chunks.lazy.map({ Array(packet[$0]) }) {
                if let gateway = BINReplica.Gateway.listed(in: chunk, of: content.capability) {
                    signals.append(ClusterSignal(gateway))
                } else if content.capability == SharedData.cache,
                    let entry = try? CacheSyncChunk(decoding: chunk.span.bytes, range: chunk.indices, in: .b)
                {
                    signals.append(Self(entry.collection, entry.key, entry.value, lasting: entry.expires, in: chunk))
                } else {
                    return nil
                }
            }
        }
        return signals
    }

    private init(_ gateway: BINReplica.Gateway) {
        let module =
            switch gateway.module {
            case .dispatcher: "dispatcher"
            case .gateway: "drouting"
            case .carrier: "drouting-carrier"
            case .balancer: "load_balancer"
            }
        self.init(kind: .gateway)
        self.gateway = Gateway(
            module: module, partition: String(binBytes: gateway.partition), set: gateway.number,
            name: String(binBytes: gateway.name),
            state: gateway.state == .working ? .working : gateway.state == .failed ? .failed : .off)
    }

    private init(_ collection: Text, _ key: Text, _ value: Text?, lasting seconds: Int32, in bytes: [UInt8]) {
        func string(_ text: Text) -> String { String(binBytes: Array(bytes[text.range])) }
        let end = seconds > 0 ? ReplicaTime(milliseconds: NodeClock.unixMilliseconds + UInt64(seconds) * 1000) : nil
        self.init(kind: .cache)
        entry = CacheEntry(collection: string(collection), key: string(key), value: value.map(string), expires: end)
    }
}

extension ClusterSignal.Kind {
    package var capabilities: [String] {
        self == .gateway ? Gateway.capabilities : self == .cache ? [SharedData.cache] : []
    }
}

extension MemberSource {
    /// Returns the packets of syncs with all states of a kind, each from a server that has synced them.
    func snapshot(of kind: ClusterSignal.Kind) async throws -> [[UInt8]] {
        var all: [[UInt8]] = []
        for capability in kind.capabilities {
            let holders = roster.peers.filter { $0.isLinked && $0.capabilities[capability] != nil }
            guard !holders.isEmpty else { continue }
            guard let donor = holders.first(where: { $0.capabilities[capability] == true }) else {
                throw ClusterError(.unavailable, "no server has synced \(capability)")
            }
            all += try await packets(of: [capability], on: donor.id)
        }
        return all
    }
}

extension ClusterSignal.Message {
    /// The longest text, in bytes. It also fits into a message between agents.
    private static let limit = 48_000

    /// Creates a request with a new tag.
    init(_ text: String, to node: Int32) {
        self.init(node: node, text: text, tag: AgentClient.newName(), isRequest: true)
    }

    /// Sends the message, and returns when the server has read it.
    func send(through source: MemberSource, within timeout: Duration) async throws(ClusterError) {
        let (text, tag) = (text.binBytes, tag.binBytes)
        guard (1...Self.limit).contains(text.count), (1...256).contains(tag.count), !(text + tag).contains(0) else {
            throw ClusterError(.refused, "a message needs 1 to \(Self.limit) bytes and a tag, without a zero byte")
        }
        let isKnown = source.roster.peers.contains { $0.id == node }
        guard isKnown else { throw ClusterError(.refused, "the cluster has no node \(node)", nodes: [node]) }
        do throws(NodeError) {
            try await source.node.waitUntilUp(node, timeout)
            // A server replies only over a link that is up.
            if isRequest { try? await source.node.waitUntilLinkedBack(node, min(timeout / 2, .seconds(5))) }
            try await source.node.sendMessage(text, tag: tag, isRequest: isRequest, to: node)
            try await source.node.settle(node, within: timeout)
        } catch {
            throw Task.isCancelled ? .ended : ClusterError(.notConfirmed, "\(error)", nodes: [node])
        }
    }
}
