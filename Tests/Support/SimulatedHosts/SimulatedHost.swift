package import BINFormats
import BINWeb
package import BINWire
import Scheduling

/// One machine of a ``SimulatedSite``, with its sockets.
package final class SimulatedHost: @unchecked Sendable {
    /// Returns the result of a command; nil if the server does not know it.
    package typealias Management = @Sendable (_ command: String, _ parameters: JSONValue?) async -> JSONValue?

    package let address: IPAddress
    package let tap: Tap
    /// Answers at each management address; nil while no server runs.
    package var management: Management?
    /// The interface at which phones reach the host. The packets of servers and agents use another one.
    package let interface: PhoneInterface
    /// Whether programs may read the traffic.
    package var allowsCapture = true
    /// Why a capture that is allowed cannot begin; nil if it can.
    package var captureFailure: String?
    /// The TCP ports at which a firewall refuses the new connections of other hosts.
    package var closedPorts: Set<UInt16> = []
    unowned let site: SimulatedSite
    var sockets: [SimulatedSocket] = []
    var listeners: [IPEndpoint: (SimulatedSocket) -> Void] = [:]
    var datagramPorts: [IPEndpoint: ([UInt8], IPEndpoint) -> Void] = [:]
    var website: (process: SimulatedProcess, respond: @Sendable (HTTPRequest) async -> HTTPResponse)?
    private var lastPort: UInt16 = 32_000

    init(_ address: IPAddress, in site: SimulatedSite) {
        self.address = address
        self.site = site
        tap = Tap()
        interface = PhoneInterface(on: site.router)
    }

    func freePort() -> UInt16 {
        lastPort = lastPort == .max ? 32_000 : lastPort + 1
        return lastPort
    }

    /// Runs a program to its end.
    package func run<Value: Sendable>(_ main: @Sendable () async throws -> Value) async throws -> Value {
        try await SimulatedProcess(on: self).run(main)
    }

    /// Starts a program.
    package func launch(_ main: @escaping @Sendable () async -> Void) -> SimulatedProcess {
        let process = SimulatedProcess(on: self)
        process.task = Task(executorPreference: process) { await process.run(main) }
        return process
    }

    /// Resets the connections with another host that use a port at one end. Their unsent bytes are lost.
    package func resetConnections(with other: IPAddress, port: UInt16) {
        for socket in sockets
        where socket.remote.address == other && [socket.local.port, socket.remote.port].contains(port) {
            socket.abort()
        }
    }

    /// Opens a connection that carries no packet, and returns a function that closes it in order.
    package func openSpareConnection(to endpoint: IPEndpoint) async throws -> @Sendable () -> Void {
        let socket = try await SimulatedSocket.connect(from: self, at: address, to: endpoint, within: .seconds(1))
        return { socket.close() }
    }
}
