import BINMessages
import BINReplica
import Phrases

extension DiagnosticRule {
    static let unusableSocket: Self = Self(
        "unusable-socket", drain: .explainsNothing, takeover: .hindersNamedServer, summary: .confidential,
        traits: [.blocksSyncs], needsRestart: true, consequences: [.foreignDialogSocket],
        explanation: """
            Phones or calls use a SIP socket, but a backup has no socket with the same address or socket tag.

            The backup refuses such calls, so they end when their node fails. The backup stores such phones without a \
            socket, and after a takeover sends to them from another address or port. Phones behind NAT ignore those \
            packets.

            Add the socket to the backup. If each node has an address of its own, give these sockets the same tag.
            """
    ) { cluster in
        Set(cluster.live.servers.keys).union(cluster.live.socketlessPhones.keys).sorted().compactMap {
            lackingSockets(of: $0, in: cluster) ?? socketlessPhones(of: $0, in: cluster)
        }
    }

    private static func lackingSockets(of id: Int32, in cluster: ObservedCluster) -> Finding? {
        let lacking = cluster.neededSockets(of: id).filter { cluster.sockets(of: id)?.has($0.name) == false }
        guard !lacking.isEmpty else { return nil }
        let hasCalls = lacking.contains(where: \.forCalls)
        let users = [lacking.contains(where: \.forPhones) ? "phones" : nil, hasCalls ? "calls" : nil].compactMap(
            \.self)
        let names = lacking.map(\.name)
        // The owner of all tags has nothing to take over at present.
        let isOwner = cluster.live.servers[id].map { !$0.tags.isEmpty && !$0.tags.values.contains(false) } == true
        return Finding(
            .unusableSocket, hasCalls && !isOwner ? .critical : .warning,
            Finding.Place(node: id, capability: hasCalls ? CapabilityName.dialogs : CapabilityName.contacts),
            since: nil,
            summary: "\(cluster.name(id).capitalizedFirst) lacks the socket\(names.count == 1 ? "" : "s") "
                + "\(names.listed(atMost: 3)), which \(users.listed) use.",
            effect: hasCalls
                ? "It refuses these calls, so they end if their node fails."
                : "After a takeover, it cannot reach those of these phones that are behind NAT.",
            evidence: names.prefix(4).map { Finding.Evidence(cluster.end, nil, "records name the socket \($0)") },
            remedy:
                "Add that socket to \(cluster.name(id)), or give its own one the same tag as on the other nodes, "
                + "and restart it. Records keep the name of their socket, so a new tag helps only new ones.")
    }

    private static func socketlessPhones(of id: Int32, in cluster: ObservedCluster) -> Finding? {
        guard let phones = cluster.live.socketlessPhones[id] else { return nil }
        let takesOver = cluster.takesPhonesOver(id)
        return Finding(
            .unusableSocket, takesOver ? .warning : .notice,
            Finding.Place(node: id, capability: CapabilityName.contacts), since: nil,
            summary: "\(cluster.name(id).capitalizedFirst) stores \(phones.count.counted("phone")) behind NAT "
                + "without a socket, because it lacks \(phones.sockets.sorted().listed(atMost: 3)).",
            effect: "It calls them from an address that their NAT does not know, so they do not answer"
                + (takesOver ? " after a takeover." : ", unless its script passes these calls to their own node."),
            evidence: [Finding.Evidence(cluster.end, nil, "its contacts have neither a socket nor a Path")],
            remedy: "Let the nodes share one SIP address, or store a Path that leads to the node of each phone. "
                + "The phones get either when they register again.")
    }
}

extension ObservedCluster {
    /// Servers that each serve their own phones at their own address take no phones over: these register again.
    fileprivate func takesPhonesOver(_ id: Int32) -> Bool {
        guard let server = live.servers[id] else { return false }
        let isStandby = !server.tags.isEmpty && !server.tags.values.contains(true)
        return server.capabilities[CapabilityName.contacts] != nil && (isStandby || !floatingAddresses.isEmpty)
    }

    /// Returns the sockets of records that a server needs for a takeover.
    func neededSockets(of id: Int32) -> [(name: String, forPhones: Bool, forCalls: Bool)] {
        guard let server = live.servers[id], !live.recordSockets.uses.isEmpty else { return [] }
        let takesPhones = takesPhonesOver(id)
        let takesCalls = server.capabilities[CapabilityName.dialogs] != nil
        // A copy that comes from a list does not show the tags of sockets. The files are compared for those.
        let others = live.servers.keys.filter { $0 != id }.compactMap(sockets(of:))
        return live.recordSockets.uses.sorted { $0.key < $1.key }
            .filter { use in !others.contains { $0.mayHaveTag(use.key) } }
            .map { (name: $0, forPhones: takesPhones && $1.hasContacts, forCalls: takesCalls && $1.hasDialogs) }
            .filter { $0.forPhones || $0.forCalls }
    }
}
