package import BINWire

extension ObservedCluster {
    /// Returns a finding if a server that can get a tag does not listen at the address of that tag, as another one does.
    package func missingSocket(of node: Int32, at address: IPAddress, forTag tag: String) -> Finding? {
        guard sockets(of: node)?.lacks(address) == true, let server = live.servers[node],
            let other = live.servers.keys.sorted().first(where: { sockets(of: $0)?.addresses.contains(address) == true }
            )
        else { return nil }
        let isOwner = server.tags.contains { DiagnosticRule.tag(in: $0) == tag && $1 }
        return Finding(
            .unusableSocket, isOwner ? .critical : .warning, Finding.Place(node: node, tag: tag), since: nil,
            summary: "\(name(node).capitalizedFirst) has no SIP socket at \(address), the address of the tag \(tag).",
            effect: "While it has that tag, phones reach no server.",
            evidence: [Finding.Evidence(server.time, nil, "node \(other) listens there, and node \(node) does not")],
            remedy: "Add the lines 'socket=' for that address to its file, and restart it."
                + (isOwner ? " Until then, move the tag to another server." : ""))
    }
}
