import BINTransport
import BINWire
import NIOCore
import Scheduling

extension SimulatedSocket {
    /// Passes the received packets to an inbox.
    func attach(to inbox: PacketInbox, framing: Framing) {
        let connection = PacketConnection(transport: .bin, remote: remote.socketAddress, local: local.socketAddress) {
            [weak self] packet throws(SendError) in
            guard let self, isOpen else { throw .closed }
            send(packet)
        } close: { [weak self] in
            self?.close()
        }
        onData = { inbox.deliver($0, framing: framing, from: connection) }
    }
}

extension IPEndpoint {
    init(simulating endpoint: BINEndpoint) {
        self.init(IPAddress(endpoint.host) ?? .unspecified, port: UInt16(endpoint.port))
    }

    var socketAddress: SocketAddress {
        guard let address = try? SocketAddress(ipAddress: "\(address)", port: Int(port)) else {
            preconditionFailure("\(self) is not an address")
        }
        return address
    }
}

/// A connection that is opened again after each failure, and then drops its queue, as those of members do.
final class SimulatedClient: StreamClient, @unchecked Sendable {
    let events = ClientEvents()
    let packets: PacketInbox
    private(set) var failures = 0
    private let process: SimulatedProcess
    private let remote: IPEndpoint
    private let configuration: TCPClient.Configuration
    private let alarm = Alarm()
    private var socket: SimulatedSocket?
    private var queue: [[UInt8]] = []
    private var isStopped = false

    init(
        of process: SimulatedProcess, to remote: IPEndpoint, _ configuration: TCPClient.Configuration,
        _ inbox: PacketInbox
    ) {
        self.process = process
        self.remote = remote
        self.configuration = configuration
        packets = inbox
    }

    var isConnected: Bool { socket?.isOpen == true }

    func offer(_ packets: RawSpan) throws(SendError) -> UInt64 {
        guard !isStopped else { throw .closed }
        if let socket, socket.isOpen { socket.send(packets.array) } else { queue.append(packets.array) }
        return 0
    }

    func run() async throws {
        defer {
            socket?.close()
            events.finish()
        }
        var backoff = configuration.backoff
        var random = SeededRandom(seed: UInt64(remote.port))
        while !isStopped, process.isAlive {
            do {
                let began = try await keepConnection()
                if .now - began >= backoff.resetAfter { backoff.reset() }
                noteFailure(.disconnected(isStopped ? .shutdown : .peer, writtenThrough: 0, confirmedThrough: 0))
            } catch  where !Task.isCancelled {
                noteFailure(.connectFailed(reason: SocketFailure(error).description, retryIn: .zero))
                if case ChannelError.connectTimeout = error { continue }
            }
            let end = TimePoint.now + backoff.next(using: &random)
            while !isStopped, .now < end { try await alarm.wait(until: end) }
        }
    }

    /// Connects, and waits for the end of the connection. Returns the time of its start.
    private func keepConnection() async throws -> TimePoint {
        let address = configuration.localAddress.map { IPAddress($0) } ?? process.sourceAddress(for: remote.address)
        let socket = try await SimulatedSocket.connect(
            from: process.host, at: address, to: remote, within: configuration.connectTimeout)
        let began = TimePoint.now
        self.socket = socket
        process.adopt(socket)
        socket.attach(to: packets, framing: configuration.framing)
        socket.onEnd = { [alarm] in alarm.ring() }
        events.post(.connected(local: socket.local.socketAddress, remote: remote.socketAddress))
        for bytes in exchange(&queue, with: []) { socket.send(bytes) }
        while socket.isOpen, !isStopped { try await alarm.wait() }
        return began
    }

    private func noteFailure(_ event: ClientEvent) {
        queue = []
        failures += 1
        events.post(event)
    }

    func shutdown() {
        isStopped = true
        alarm.ring()
    }

    func renewIfStalled() async -> TCPPath {
        guard let socket, socket.isOpen else { return .unknown }
        guard socket.timeouts < 2 else {
            socket.abort()
            return .stalled
        }
        let isAnswered = (Duration.milliseconds(200)..<(.seconds(1))).contains(.now - socket.acknowledgedAt)
        return !socket.isWaiting && isAnswered ? .working : .unknown
    }

    func peerAccepts(envelopesWith routing: Routing?) {}
    func acknowledgeBreak() {}
}

/// A listener or a UDP socket. It receives from its creation on.
final class SimulatedPort: StreamListener, DatagramSocket, @unchecked Sendable {
    private let process: SimulatedProcess
    private let local: IPEndpoint
    private let alarm = Alarm()
    private var accepted: [SimulatedSocket] = []
    private var release: () -> Void = {}

    init(of process: SimulatedProcess, listeningAt local: IPEndpoint, framing: Framing, _ inbox: PacketInbox) {
        self.process = process
        self.local = local
        process.host.listeners[local] = { [self] socket in
            accepted = accepted.filter(\.isOpen) + [socket]
            socket.attach(to: inbox, framing: framing)
        }
        release = { process.host.listeners[local] = nil }
    }

    init(of process: SimulatedProcess, boundTo local: IPEndpoint, framing: Framing, _ inbox: PacketInbox) {
        self.process = process
        self.local = local
        process.host.datagramPorts[local] = { [self] packet, sender in
            let connection = PacketConnection(transport: .udp, remote: sender.socketAddress, local: localAddress) {
                self.send($0, to: sender.socketAddress)
            }
            inbox.deliver(packet, framing: framing, from: connection)
        }
        release = { process.host.datagramPorts[local] = nil }
    }

    var localAddress: SocketAddress { local.socketAddress }

    func run() async throws {
        defer { close() }
        try await alarm.wait()
    }

    func close() {
        exchange(&release, with: {})()
        for socket in exchange(&accepted, with: []) { socket.close() }
        alarm.ring()
    }

    func send(_ packet: [UInt8], to peer: SocketAddress) {
        let site = process.host.site
        let remote = IPEndpoint(peer)
        guard process.isAlive, let other = site.route(from: process.host, to: remote.address) else { return }
        site.time.after(SimulatedSite.latency) { [local] in other.datagramPorts[remote]?(packet, local) }
    }
}
