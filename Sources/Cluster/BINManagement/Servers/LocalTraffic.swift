package import BINCapture
import BINMessages
import BINTransport
package import BINWire
import ManagementProtocol
import NIOCore
import Scheduling

/// The BIN traffic of the server on this machine. Watching it sends nothing.
package struct LocalTraffic: Sendable {
    /// A fault of a connection with a peer.
    package enum Fault: Sendable {
        case ended
        case refused
        /// The capture lacks some of its bytes.
        case incomplete
        /// The peer has not acknowledged a segment.
        case repeatedToPeer
        /// The server has not acknowledged a segment.
        case repeatedByPeer
        /// The server has acknowledged a segment that the peer had to repeat.
        case acknowledgedLate
    }

    /// Something in the traffic that is not a packet of the server's clusters.
    package enum Event: Sendable {
        case connection(ConnectionEvent)
        case ended
        case notice(CaptureNotice)
        case foreignPing([UInt8], PacketHeader)
    }

    package let server: Server
    /// The addresses at which the server has accepted connections of other nodes.
    package let listening: [BINEndpoint]
    /// The addresses of the other nodes, by id. Names that cannot be resolved are missing.
    private let peers: [(id: Int32, endpoint: IPEndpoint)]
    private let urls: [BINEndpoint]
    /// The address of the agent as a member. Its traffic is left out, because its syncs would overflow the capture.
    private let agent: IPAddress?

    /// The number of sockets above which the server is not asked for its connections. It would list those of all phones.
    private static let socketLimit = 5000

    /// Finds the first server of a group that runs on this machine; nil if there is none.
    package init?(of group: ServerGroup) async {
        let servers = group.servers
        let own = await Self.ownAddresses
        let found = await BlockingWork.run { _ in
            servers.first { server in
                guard let host = server.client.address.host else { return true }
                return Self.resolve(host).map { $0.isLoopback || own.contains($0) } ?? false
            }
        }
        guard let server = found else { return nil }
        await self.init(of: server, within: group.timeout)
    }

    /// - Parameter known: addresses at which the server was seen to listen.
    package init(of server: Server, knowing known: [BINEndpoint] = [], within timeout: Duration) async {
        let listed = server.clusters.values.flatMap(\.peers).compactMap { id, peer in peer.url.map { (id, $0) } }
        let sockets = await Self.sockets()?.sockets ?? []
        let open = Set(sockets.filter(\.isListening).map { Int($0.local.port) })
        let ends = sockets.count < Self.socketLimit ? try? await server.client.ownEndpoints(within: timeout) : nil
        self.server = server
        urls = listed.map(\.1)
        listening = (ends ?? []).union(known).filter { open.contains($0.port) }.sorted {
            $0.description < $1.description
        }
        let peers = await BlockingWork.run { _ in
            listed.compactMap { id, url in
                Self.resolve(url.host).map { (id: id, endpoint: IPEndpoint($0, port: UInt16(clamping: url.port))) }
            }
        }
        let rows = server.clusters.values.compactMap(\.loopbackRow?.node)
        let address = peers.first { rows.contains($0.id) }?.endpoint.address
        let isShared =
            listening.contains { IPAddress($0.host) == address }
            || peers.contains { $0.endpoint.address == address && !rows.contains($0.id) }
        (self.peers, agent) = (peers, isShared ? nil : address)
    }

    /// Looks at the server anew. Returns nil unless its ports or peers have changed.
    package func renewed(for server: Server, within timeout: Duration) async -> LocalTraffic? {
        let new = await LocalTraffic(of: server, knowing: listening, within: timeout)
        func ends(_ traffic: LocalTraffic) -> Set<[AnyHashable]> { Set(traffic.peers.map { [$0.id, $0.endpoint] }) }
        return Set(new.ports).isSubset(of: ports) && ends(new) == ends(self) ? nil : new
    }

    /// Returns whether a later report of the server names other addresses of nodes.
    package func isOutdated(by server: Server) -> Bool {
        Set(server.clusters.values.flatMap(\.peers.values).compactMap(\.url)) != Set(urls)
    }

    package static func resolve(_ host: String) -> IPAddress? {
        IPAddress(host) ?? (try? SocketAddress.makeAddressResolvingHost(host, port: 0)).map { IPAddress($0) }
    }

    /// Returns whether a host is an address of this machine.
    package static func isOwn(_ host: String) async -> Bool {
        let own = await ownAddresses
        return await BlockingWork.run { _ in resolve(host).map(own.contains) ?? false }
    }

    /// Returns whether this machine has each of some addresses; nil if there are none, or one is a wildcard.
    package static func hasAll(_ addresses: [IPAddress]) async -> Bool? {
        guard !addresses.isEmpty, !addresses.contains(where: { $0 == IPAddress("0.0.0.0") || $0 == IPAddress("::") })
        else { return nil }
        return await Set(addresses).subtracting(ownAddresses).allSatisfy(\.isLoopback)
    }

    private static var ownAddresses: [IPAddress] {
        get async { await BlockingWork.run { [machine = Current.machine] _ in Array(machine.addresses.keys) } }
    }

    private static func sockets() async -> SocketTable? {
        await BlockingWork.run { [machine = Current.machine] _ in machine.sockets(withIPv6: true) }
    }

    /// Returns the endpoints at which other nodes reach the server; none if nothing shows them. Without a link, only the
    /// sockets of this machine do.
    package func ownEndpoints() async -> [BINEndpoint] {
        let isLocal = peers.allSatisfy(\.endpoint.address.isLoopback)
        let known = listening.filter { IPAddress($0.host).map { isLocal || !$0.isLoopback } ?? false }
        guard known.isEmpty else { return known }
        let sockets = await Self.sockets()?.sockets ?? []
        let candidates = sockets.filter { socket in
            socket.isListening && socket.local.address != .unspecified && socket.local.address.isLoopback == isLocal
                && peers.contains { $0.endpoint.port == socket.local.port }
                && !peers.contains { $0.endpoint.address == socket.local.address }
        }
        guard candidates.count == 1, let own = candidates.first?.local,
            let like = urls.first(where: { $0.port == Int(own.port) })
        else { return [] }
        return [BINEndpoint(like.transport, host: "\(own.address)", port: like.port)]
    }

    /// The node at each address that has only one, including the server itself.
    package var nodes: [IPAddress: Int32] {
        let own = listening.compactMap { IPAddress($0.host) }.compactMap { address in server.id.map { (address, $0) } }
        let all = Dictionary(grouping: own + peers.map { ($0.endpoint.address, $0.id) }, by: \.0).mapValues {
            Set($0.map(\.1))
        }
        return all.compactMapValues { $0.count == 1 ? $0.first : nil }
    }

    /// The BIN ports of the server and of the other nodes.
    package var ports: [UInt16] { Set((urls + listening).map { UInt16(clamping: $0.port) }).sorted() }

    /// Returns whether packets between the server and a node that it reaches are encrypted.
    /// - Parameter cluster: nil to ask whether that holds in each cluster.
    package func isEncrypted(in cluster: Int32?) -> Bool {
        if !listening.isEmpty, listening.allSatisfy({ $0.transport == .bins }) { return true }
        let listings = server.clusters.filter { $0.key == cluster ?? $0.key }.values
        return !listings.isEmpty
            && listings.allSatisfy { $0.peers.values.contains { $0.isReachable && $0.url?.transport == .bins } }
    }

    /// The addresses by which a ``ConnectionSurvey`` finds the server's connections.
    package var ends: ConnectionSurvey.Ends {
        ConnectionSurvey.Ends(
            ownAddresses: listening.compactMap { IPAddress($0.host) },
            ownPorts: Set((listening.isEmpty ? urls : listening).map(\.port)),
            peers: peers.map { .init(id: $0.id, endpoint: $0.endpoint) })
    }

    /// Throws the reason why the traffic cannot be read, if there is one.
    package func check() async throws(TrafficObstacle) { try await capture(in: nil, to: nil) }

    /// Passes the packets of the server's clusters to `receive`, until the task is cancelled.
    /// - Parameters:
    ///   - cluster: the only cluster to watch; nil for all.
    ///   - withAgent: whether to pass the packets that an agent writes to the server, too.
    ///   - gap: called after the system has dropped frames.
    ///   - broke: called with a peer whose connection has a fault.
    ///   - receive: also gets the peer to whose address the packet goes.
    /// - Throws: the reason why the traffic cannot be read.
    package func watch(
        cluster: Int32?, withAgent: Bool = false, gap: @escaping @Sendable () -> Void,
        broke: @escaping @Sendable (Int32, Fault) -> Void,
        other: @escaping @Sendable (Event, PacketOrigin) -> Void,
        receive: @escaping @Sendable (RawSpan, PacketHeader, PacketOrigin, Int32?) -> Void
    ) async throws(TrafficObstacle) {
        let clusters = Set(cluster.map { [$0] } ?? Array(server.clusters.keys))
        while true {
            try await capture(in: cluster, withAgent: withAgent) {
                var sink = Sink(
                    clusters: clusters, known: Set(server.clusters.keys), peers: peers, broke: broke, other: other,
                    body: receive)
                // Each capture needs a new assembler. The former one would wait for lost bytes, which no one sends again.
                var assembler = PacketAssembler()
                return { bytes, frame in
                    // A switch floods frames for a host whose port is down. Their answers never reach this capture.
                    guard !frame.linkType.isForOtherHost(bytes) else { return }
                    assembler.receive(
                        frame: bytes, linkType: frame.linkType, originalLength: frame.originalLength, at: frame.time,
                        into: &sink)
                    if let (source, destination) = assembler.takeResumedStream() {
                        sink.note(.acknowledgedLate, from: source, to: destination)
                    }
                }
            }
            guard !Task.isCancelled else { return }
            gap()
        }
    }

    private func capture(in cluster: Int32?, withAgent: Bool = false, to receiver: LocalMachine.FrameReceiver?)
        async throws(TrafficObstacle)
    {
        guard !isEncrypted(in: cluster) else { throw .encrypted }
        guard !ports.isEmpty else { throw .noPeers }
        do {
            try await Current.machine.capture(
                CaptureFilter(ports: ports, excluded: agent, hearsExcluded: withAgent), to: receiver)
        } catch {
            throw "\(error)".contains("permi") ? .notPermitted : .failed(error)
        }
    }

    private struct Sink: PacketSink {
        let clusters: Set<Int32>
        /// All clusters of the server.
        let known: Set<Int32>
        let peers: [(id: Int32, endpoint: IPEndpoint)]
        let broke: (Int32, Fault) -> Void
        let other: (Event, PacketOrigin) -> Void
        let body: (RawSpan, PacketHeader, PacketOrigin, Int32?) -> Void
        var uses = ConnectionUses()

        mutating func ended(from origin: PacketOrigin) {
            if uses.end(origin) { note(.ended, origin) }
            other(.ended, origin)
        }

        func notice(_ notice: CaptureNotice, from origin: PacketOrigin) {
            note(.incomplete, origin)
            other(.notice(notice), origin)
        }

        func connection(_ event: ConnectionEvent, from origin: PacketOrigin) {
            other(.connection(event), origin)
            if event == .refused, let peer = peers.first(where: { $0.endpoint == origin.source }) {
                broke(peer.id, .refused)
            }
            guard event == .repeated else { return }
            if let peer = addressee(origin) { return broke(peer, .repeatedToPeer) }
            note(.repeatedByPeer, from: origin.source, to: origin.destination)
        }

        /// Reports a fault of a stream, if the stream goes from a peer to the server.
        func note(_ fault: Fault, from source: IPEndpoint, to destination: IPEndpoint) {
            guard !peers.contains(where: { $0.endpoint == destination }) else { return }
            for peer in peers where peer.endpoint.address == source.address { broke(peer.id, fault) }
        }

        private func addressee(_ origin: PacketOrigin) -> Int32? {
            peers.first { $0.endpoint == origin.destination }?.id
        }

        private func note(_ fault: Fault, _ origin: PacketOrigin) {
            for peer in peers where [origin.source.address, origin.destination.address].contains(peer.endpoint.address)
            {
                broke(peer.id, fault)
            }
        }

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            uses.note(origin)
            guard let packet = try? OpenedPacket(bytes, header), let cluster = packet.cluster else { return }
            if clusters.contains(cluster) { return body(bytes, header, origin, addressee(origin)) }
            // Type 0 of the cluster's own packets is PING.
            if !known.contains(cluster), packet.belongsToCluster, header.type == 0 {
                other(.foreignPing(bytes.array, header), origin)
            }
        }
    }
}
