import BINCapture
import BINWire
package import ManagementProtocol
import Scheduling

/// Finds the connections between the local server and its peers in the socket table, again and again.
///
/// Linux searches all its buckets to list the sockets, which takes milliseconds. So while each peer is connected in both
/// directions, the survey asks only about the known connections. It lists the table when one ends or stalls, and at intervals.
package struct ConnectionSurvey: Sendable {
    package struct Ends: Equatable, Sendable {
        struct Peer: Equatable, Sendable {
            let id: Int32
            let endpoint: IPEndpoint
        }

        let ownAddresses: [IPAddress]
        let ownPorts: Set<Int>
        let peers: [Peer]
    }

    private struct Connection: Sendable {
        let peer: Int32
        let socket: SocketTable.Socket
        /// Whether the server has opened it. A server sends only on such connections (TR-1).
        let isOutgoing: Bool

        var openingPort: UInt16 { isOutgoing ? socket.local.port : socket.remote.port }
    }

    private let longestPause: Duration
    private var connections: [Connection] = []
    /// The addresses and time of the latest listing; nil if a connection was new, missing or stalled.
    private var steady: (ends: Ends, time: TimePoint)?

    /// - Parameter longestPause: the longest time between two listings. A new connection can stay unnoticed for that time.
    package init(longestPause: Duration) { self.longestPause = longestPause }

    /// Returns the server's connections with each peer to which it can send, or has sent late packets; nil if the system does not tell.
    package mutating func read(_ ends: Ends) async -> [Int32: PeerSockets]? {
        let machine = Current.machine
        if let steady, steady.ends == ends, .now - steady.time < longestPause {
            let idleTimes = connections.map { machine.idleTime(of: $0.socket) }
            if !idleTimes.contains(nil) { return summary(idleTimes) }
        }
        steady = nil
        let withIPv6 = (ends.peers.map(\.endpoint.address) + ends.ownAddresses).contains(where: \.isIPv6)
        guard let table = await BlockingWork.run({ _ in machine.sockets(withIPv6: withIPv6) }) else { return nil }
        let former = exchange(&connections, with: Self.connections(between: ends, in: table))
        let isComplete = ends.peers.allSatisfy { peer in
            Set(connections.filter { $0.peer == peer.id }.map(\.isOutgoing)).count == 2
        }
        if isComplete, former.map(\.openingPort) == connections.map(\.openingPort),
            connections.allSatisfy({ $0.socket.blockedBytes == 0 })
        {
            steady = (ends, .now)
        }
        return summary(connections.map { machine.idleTime(of: $0.socket) })
    }

    private static func connections(between ends: Ends, in table: SocketTable) -> [Connection] {
        // Other servers and agents of this machine connect to the same peers, but from other addresses.
        let own = Set(table.sockets.filter(\.isListening).map(\.local.address)).intersection(ends.ownAddresses)
        return table.sockets.flatMap { socket -> [Connection] in
            guard own.isEmpty || own.contains(socket.local.address), socket.isEstablished || socket.blockedBytes > 0
            else { return [] }
            if let peer = ends.peers.first(where: { $0.endpoint == socket.remote }) {
                return [Connection(peer: peer.id, socket: socket, isOutgoing: true)]
            }
            guard socket.isEstablished, ends.ownPorts.contains(Int(socket.local.port)) else { return [] }
            return ends.peers.filter { $0.endpoint.address == socket.remote.address }.map {
                Connection(peer: $0.id, socket: socket, isOutgoing: false)
            }
        }
    }

    /// - Parameter idleTimes: one for each connection.
    private func summary(_ idleTimes: [Duration?]) -> [Int32: PeerSockets] {
        var found: [Int32: PeerSockets] = [:]
        let open = zip(connections, idleTimes).filter(\.0.socket.isEstablished)
        // An accepted connection can outlast a cut unnoticed, so it does not count alone.
        for (peer, all) in Dictionary(grouping: open, by: \.0.peer) where all.contains(where: \.0.isOutgoing) {
            var sockets = PeerSockets()
            sockets.ports = Set(all.map(\.0.openingPort))
            sockets.blockedBytes = all.filter(\.0.isOutgoing).reduce(0) { $0 + $1.0.socket.blockedBytes }
            // A link needs one connection in each direction.
            if all.count > 2 {
                let used = all.filter { $1 ?? .zero < PeerSockets.spareTime }
                sockets.sparePorts = sockets.ports.subtracting(used.map(\.0.openingPort))
            }
            found[peer] = sockets
        }
        for late in connections where late.isOutgoing && late.socket.blockedBytes > 0 {
            found[late.peer, default: PeerSockets()].latePorts.insert(late.openingPort)
            found[late.peer]?.lateBytes += late.socket.blockedBytes
            if late.socket.isDue { found[late.peer]?.isDue = true }
        }
        return found
    }
}
