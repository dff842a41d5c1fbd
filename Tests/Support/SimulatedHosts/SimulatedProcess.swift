package import BINCapture
import BINFormats
package import BINManagement
package import BINTransport
package import BINWire
import Foundation
package import ManagementProtocol
import NIOCore
package import Scheduling

/// A program on a ``SimulatedHost``. Its tasks get their clock, their sockets and their server from here.
package final class SimulatedProcess: @unchecked Sendable {
    let host: SimulatedHost
    var task: Task<Void, Never>?
    package private(set) var isAlive = true
    private var sockets: [SimulatedSocket] = []
    private var ports: [SimulatedPort] = []
    /// The jobs that wait while the process is suspended; nil while it runs.
    private var suspendedJobs: [UnownedJob]?
    private let time: VirtualTime

    init(on host: SimulatedHost) {
        self.host = host
        time = host.site.time
    }

    package var interface: PhoneInterface { host.interface }

    /// Cancels the program, and waits for its end.
    package func stop() async {
        resume()
        task?.cancel()
        await time.inRealTime { await task?.value }
        closeSockets()
    }

    /// Ends the program without a last word to its peers or its server.
    package func kill() async {
        closeSockets()
        await stop()
    }

    package func suspend() { suspendedJobs = suspendedJobs ?? [] }

    package func resume() { for job in suspendedJobs.take() ?? [] { enqueue(job) } }

    private func closeSockets() {
        isAlive = false
        for port in Swift.exchange(&ports, with: []) { port.close() }
        for socket in Swift.exchange(&sockets, with: []) { socket.close() }
    }

    func adopt(_ socket: SimulatedSocket) {
        if isAlive { sockets = sockets.filter(\.isOpen) + [socket] } else { socket.close() }
    }

    func sourceAddress(for remote: IPAddress) -> IPAddress { remote.isLoopback ? remote : host.address }
}

extension SimulatedProcess: Runtime, TaskExecutor {
    package var now: TimePoint { time.now }
    package var unixNanoseconds: Int64 { host.site.unixNanoseconds }
    package var executor: (any TaskExecutor)? { self }
    package var mayBlock: Bool { true }
    package var isSimulated: Bool { true }

    package func schedule(at deadline: TimePoint, _ fire: @escaping @Sendable () -> Void) -> @Sendable () -> Void {
        time.schedule(at: deadline, fire)
    }

    package func enqueue(_ job: UnownedJob) {
        time.enqueue { [self] in
            if suspendedJobs?.append(job) == nil { job.runSynchronously(on: asUnownedTaskExecutor()) }
        }
    }
}

extension SimulatedProcess: Network {
    package func client(to endpoint: BINEndpoint, _ configuration: TCPClient.Configuration, inbox: PacketInbox?)
        -> any StreamClient
    {
        SimulatedClient(of: self, to: IPEndpoint(simulating: endpoint), configuration, inbox ?? PacketInbox())
    }

    package func listen(on endpoint: BINEndpoint, _ configuration: TCPServer.Configuration, inbox: PacketInbox) throws
        -> any StreamListener
    {
        let local = IPEndpoint(simulating: endpoint)
        guard isAlive, host.listeners[local] == nil else { throw IOError(errnoCode: EADDRINUSE, reason: "bind") }
        ports.append(SimulatedPort(of: self, listeningAt: local, framing: configuration.framing, inbox))
        return ports[ports.count - 1]
    }

    package func bind(to endpoint: BINEndpoint, _ configuration: UDPTransport.Configuration, inbox: PacketInbox) throws
        -> any DatagramSocket
    {
        let local = IPEndpoint(simulating: endpoint)
        guard isAlive, host.datagramPorts[local] == nil else { throw IOError(errnoCode: EADDRINUSE, reason: "bind") }
        ports.append(SimulatedPort(of: self, boundTo: local, framing: configuration.framing, inbox))
        return ports[ports.count - 1]
    }

    package func probe(_ endpoint: BINEndpoint, within timeout: Duration) async throws {
        let remote = IPEndpoint(simulating: endpoint)
        try await SimulatedSocket.connect(
            from: host, at: sourceAddress(for: remote.address), to: remote, within: timeout
        )
        .close()
    }
}

extension SimulatedProcess: LocalMachine {
    package var addresses: [IPAddress: AddressState] {
        Dictionary(([host.address] + host.interface.addresses).map { ($0, .announced) }) { $1 }
            .merging([IPAddress(127, 0, 0, 1): .hidden]) { $1 }
    }

    package var localBindsOnly: Set<Int32> { [] }

    package func sockets(withIPv6: Bool) -> SocketTable? {
        let listening = host.listeners.keys.map {
            SocketTable.Socket(
                local: $0, remote: IPEndpoint(.unspecified, port: 0), isListening: true, isEstablished: false,
                blockedBytes: 0, isDue: true)
        }
        return SocketTable(sockets: listening + host.sockets.map(\.listing))
    }

    package func idleTime(of socket: SocketTable.Socket) -> Duration? {
        host.sockets.first { $0.local == socket.local && $0.remote == socket.remote }?.idleTime
    }

    package func waitingBytes(at endpoint: IPEndpoint) -> Int64? { host.interface.unreadBytes[endpoint.address] ?? 0 }

    package func capture(_ filter: CaptureFilter, to receiver: FrameReceiver?) async throws(CaptureError) {
        guard host.allowsCapture else { throw .liveCapture(interface: "any", reason: "no permission") }
        if let reason = host.captureFailure { throw .liveCapture(interface: "any", reason: reason) }
        if let receive = receiver?() { await host.tap.read(filter, receive) }
    }

    package func perform(_ exchange: Exchange) async throws(ManagementError) {
        try? await Task.wait(for: SimulatedSite.latency)
        guard isAlive, let management = host.management else { throw .down("no process reads the FIFO") }
        guard let request = try? JSONParser.parse(exchange.request) else { throw .refused("the request is not JSON") }
        let outcome: (name: String, value: JSONValue) =
            await management(request.text(of: "method"), request["params"]).map { ("result", $0) }
            ?? ("error", ["code": .of(-32601), "message": "Method not found"])
        try exchange.receive(Array(JSONValue.object([outcome, ("id", request["id"] ?? .null)]).text.utf8))
    }
}
