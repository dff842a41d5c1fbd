import BINCluster
import BINMessages
import BINTransport
import BINWire
import NIOCore
import Scheduling

// The connections of a node that has a `LinkObserver`: their breaks, and their renewal after a cut.

extension ClusterNode {
    /// Notes the connection of a packet. If its sender has a new one, packets may have been lost with the former.
    func noteSender(of bytes: RawSpan, _ header: PacketHeader, on connection: PacketConnection, at address: IPAddress) {
        guard connection.id != lastConnection, configuration.observer != nil,
            let node = (try? OpenedPacket(bytes, header))?.node, member.isAddress(address, of: node)
        else { return }
        lastConnection = connection.id
        let known = senderConnections[node] ?? []
        senderConnections[node] = known.filter { $0 !== connection }.suffix(15) + [connection]
        guard !known.contains(where: { $0 === connection }) else { return }
        explainClose(by: node)
        let isOutgoing = connection.remoteAddress.port == member.url(of: node)?.port
        noteBreak(isOutgoing ? .outgoing : .other, of: node)
    }

    /// Enlarges the receive buffers of the connections from a node for a sync, or resets them.
    package func setBuffers(of node: Int32, areLarge: Bool) async {
        for connection in senderConnections[node] ?? [] { await connection.setBuffer(isLarge: areLarge) }
    }

    /// Notes the end of the connection to a node.
    ///
    /// An overloaded server closes it, too (TR-9), but still runs. Beside the server, the next attempt to connect shows at
    /// once whether it has ended (GU-9).
    func noteClose(by node: Int32) {
        guard member.configuration.sharesID, senderConnections[node] != nil else { return noteRestart(of: node) }
        unexplainedCloses.insert(node)
        member.doubtSyncs(from: node, at: clock.now)
        act { $0.pingsWereLost(to: node, at: $1) }
    }

    /// Call this when a node refuses a connection, or sends on a new one.
    func explainClose(by node: Int32) {
        if unexplainedCloses.remove(node) != nil { noteRestart(of: node) }
    }

    /// Notes that a node may have restarted.
    private func noteRestart(of node: Int32) {
        noteBreak(.outgoing, of: node)
        act { $0.connectionClosed(to: node, at: $1) }
    }

    func noteBreak(_ kind: LinkBreak, of node: Int32) {
        configuration.observer?.noteBreak(kind, of: node)
        member.doubtSyncs(from: node, at: clock.now)
    }

    /// Replaces the connections with silent nodes as soon as the network works. After a cut, TCP would wait about as long
    /// again before it repeats a segment, and so would the TCP of a server.
    ///
    /// A server opens a new connection only for its next packet, and can lose that one. So it gets frequent PINGs for a while.
    func renewConnections() async {
        var renewed: [Int32: (url: BINEndpoint, time: TimePoint)] = [:]
        // The nodes whose incoming connections may be closed. The agent's own server joins them only after TCP has failed.
        // It is also silent during a large sync, and would send the rest through its peers (TR-12).
        var cutOff: Set<Int32> = []
        func isSilent(_ node: Int32) -> Bool { member.silentNodes(at: clock.now).contains { $0.node == node } }
        while !isStopped, (try? await Task.wait(for: .milliseconds(200))) != nil {
            renewed = renewed.filter { .now - $1.time < .seconds(20) }
            var urls = renewed.filter { !member.hasLink(to: $0.key) }.mapValues(\.url)
            // Further PINGs would keep a link up although its node hangs.
            for (node, url) in member.silentNodes(at: clock.now) where !member.hasLink(to: node) { urls[node] = url }
            cutOff.formIntersection(urls.keys)
            if urls.isEmpty, renewed.isEmpty { try? await renewal.wait() }
            for (node, url) in urls {
                let path = await connections.client(to: url)?.renewIfStalled()
                if path != .working || !member.configuration.sharesID { cutOff.insert(node) }
                guard path == .working, inbox.unreadBytes == 0, cutOff.contains(node) else { continue }
                if isSilent(node), let incoming = senderConnections.removeValue(forKey: node) {
                    (lastConnection, renewed[node]) = (nil, (url, .now))
                    for connection in incoming { connection.close() }
                    // The node must see the end before it answers.
                    try? await Task.wait(for: .milliseconds(50))
                }
                guard renewed[node] != nil, isSilent(node) || !member.hasLink(to: node) else { continue }
                act { $0.pingSilentNode(node, at: $1) }
            }
        }
    }
}
