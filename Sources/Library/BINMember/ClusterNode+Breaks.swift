import BINMessages
import BINTransport
import BINWire
import ClusterProtocol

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
        if !known.contains(where: { $0 === connection }) { noteBreak(.other, of: node) }
    }

    func noteBreak(_ kind: LinkBreak, of node: Int32) {
        configuration.observer?.noteBreak(kind, of: node)
        member.doubtSyncs(from: node, at: clock.now)
    }

    /// Replaces the connections with silent nodes as soon as the network works. After a cut, TCP would wait about as long
    /// again before it repeats a segment, and so would the TCP of a server.
    ///
    /// If the network fails again just then, the node learns late that its connection has ended, and opens another one only
    /// for its next packet. So it gets frequent PINGs for a while.
    func renewConnections() async {
        var closedAt: [Int32: ContinuousClock.Instant] = [:]
        while !isStopped, (try? await Task.sleep(for: .milliseconds(200))) != nil {
            closedAt = closedAt.filter { .now - $0.value < .seconds(20) }
            for (node, url) in member.silentNodes(at: clock.now) {
                guard await connections.client(to: url)?.renewIfStalled() == .working, inbox.unreadBytes == 0,
                    member.silentNodes(at: clock.now).contains(where: { $0.node == node })
                else { continue }
                if let incoming = senderConnections.removeValue(forKey: node) {
                    (lastConnection, closedAt[node]) = (nil, .now)
                    for connection in incoming { connection.close() }
                    // The node must see the end before it answers.
                    try? await Task.sleep(for: .milliseconds(50))
                }
                if closedAt[node] != nil { act { $0.pingSilentNode(node, at: $1) } }
            }
        }
    }
}
