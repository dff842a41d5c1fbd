import BINMember
import BINTransport
package import BINWeb
package import BINWire
import LibC
package import Logging
import Metrics
import NIOCore
import NIOHTTP1
package import ServiceLifecycle
package import UnixSignals

/// Runs parts in one process: it has the signals, the notices to systemd, the metrics and the HTTP port of all of them.
package struct ServiceRunner: Sendable {
    package let metrics: PrometheusRegistry
    private let http: HTTPListener.Configuration?
    package let logger: Logger
    private let complain: @Sendable (String) -> Void

    /// The registry of this process. Metrics that are created before its first use are lost.
    private static let processMetrics = {
        let registry = PrometheusRegistry()
        MetricsSystem.bootstrap(registry)
        return registry
    }()

    /// Creates a runner. Do this before the parts are created, because they create their metrics.
    /// - Parameters:
    ///   - http: the port for the sites of the parts; nil for none.
    ///   - complain: receives sentences for the operator.
    package init(http: HTTPListener.Configuration?, logger: Logger, complain: @escaping @Sendable (String) -> Void) {
        metrics = http == nil ? PrometheusRegistry() : Self.processMetrics
        (self.http, self.logger, self.complain) = (http, logger, complain)
    }

    /// Runs the parts until one of them ends, or the process receives SIGINT or SIGTERM. The last part stops first.
    /// - Parameter subject: what the HTTP port serves, such as "nodes and metrics".
    package func run(_ parts: [ServicePart], serving subject: String) async throws {
        defer { for part in parts { part.end() } }
        var services: [any Service] = []
        if let http { services += try await listeners(http, for: parts, subject) }
        services.append(
            ServiceManager(watchdog: parts.compactMap(\.watchdog).min()) { for part in parts { await part.check() } })
        // Without a terminal to lose, SIGHUP always means 'systemctl reload'.
        if case let reloads = parts.flatMap(\.reloads), !reloads.isEmpty || environmentVariable("NOTIFY_SOCKET") != nil
        {
            let signals = await UnixSignalsSequence(trapping: .sighup)
            services.append(Job { for await _ in signals { for reload in reloads { await reload() } } })
        }
        try await Self.run(services + parts.flatMap(\.services), logger: logger, until: [.sigint, .sigterm])
    }

    /// Runs a part without signals and without an HTTP port, until it ends or the task is cancelled.
    package func runAlone(_ part: ServicePart) async throws {
        defer { part.end() }
        try await Self.run(part.services, logger: logger)
    }

    /// The address of the HTTP port; nil for none.
    package var address: HostAndPort? { http?.address }

    /// Runs services until one of them ends. A part can call this for services that it creates late.
    package static func run(_ services: [any Service], logger: Logger, until signals: [UnixSignal] = []) async throws {
        let (ends, ended) = AsyncStream<Void>.makeStream()
        var services: [any Service] = services.map { InTurn(service: $0, ended: ended) }
        services.append(Job { for await _ in ends { return } })
        let all = services.map {
            ServiceGroupConfiguration.ServiceConfiguration(
                service: $0, successTerminationBehavior: .gracefullyShutdownGroup)
        }
        try await ServiceGroup(
            configuration: .init(services: all, gracefulShutdownSignals: signals, logger: logger)
        ).run()
    }

    private struct ListenFailure: Error, CustomStringConvertible {
        let description: String
        /// Whether the system has refused the address. Otherwise the settings are wrong, such as a certificate.
        let isOfAddress: Bool
    }

    /// Returns the HTTP port, and the control socket that belongs to it.
    private func listeners(_ http: HTTPListener.Configuration, for parts: [ServicePart], _ subject: String) async throws
        -> [any Service]
    {
        let (http, sites) = (completed(http, for: parts), parts.compactMap(\.site))
        let respond: ServicePart.Site = { await Self.respond(to: $0, with: sites) }
        @Sendable func openPort() async throws -> HTTPListener {
            let listener = try await Self.listen(http, respond)
            let address = HostAndPort(http.address.host, listener.localAddress.port ?? http.address.port)
            complain("\(subject) at \(http.scheme)://\(address)/")
            return listener
        }
        @Sendable func openControl(of port: Int) async throws -> HTTPListener {
            try await Self.listen(http.at(ControlSocket(of: HostAndPort(http.address.host, port))), respond)
        }
        guard let failing = parts.compactMap(\.failing).first, http.address.port != 0 else {
            let port = try await openPort()
            return [port, try await openControl(of: port.localAddress.port ?? http.address.port)]
        }
        // Each works without the other, so commands also reach a process whose port is in use.
        let control = Duty(.http, instance: 1, in: failing, open: { try await openControl(of: http.address.port) }) {
            try await $0.run()
        }
        let port = Duty(.http, in: failing, open: openPort) { try await $0.run() }
        return [try await control.tried(), try await port.tried { ($0 as? ListenFailure)?.isOfAddress != true }]
    }

    private func completed(_ http: HTTPListener.Configuration, for parts: [ServicePart]) -> HTTPListener.Configuration {
        var http = http
        http.logger = logger
        http.access = parts.compactMap(\.access).first ?? http.access
        if let count = parts.compactMap(\.connections).max() {
            // Many systems allow only 1,024 open files, unless a program asks for more.
            let files = OpenFiles.allow(3 * count)
            // The listener closes idle connections only at its own limit, so that limit must be below the limit of files.
            http.connections = min(count, max(files - 256, files / 8, 1))
            http.connectionsPerAddress = http.connections
        }
        return http
    }

    private static func listen(_ http: HTTPListener.Configuration, _ respond: @escaping ServicePart.Site) async throws
        -> HTTPListener
    {
        do { return try await HTTPListener.bind(http, respond: respond) } catch {
            let isResolved = await BINEndpoint(host: http.address.host, port: http.address.port).resolve() != nil
            let place = http.control.map { "the control socket \($0)" } ?? "\(http.scheme)://\(http.address)"
            throw ListenFailure(
                description: "cannot listen at \(place): \(SocketFailure(error))",
                isOfAddress: error is IOError || !isResolved)
        }
    }

    /// Returns the answer of the first site that knows the path. Health and metrics concern all sites, so each is asked,
    /// and the first complaint counts.
    private static func respond(to request: HTTPRequest, with sites: [ServicePart.Site]) async -> HTTPResponse {
        let isCommon = request.path == "/healthz" || request.path == "/metrics"
        var answers: [HTTPResponse] = []
        for site in sites {
            let answer = await site(request)
            if !isCommon, answer.status != .notFound, answer.status != .methodNotAllowed { return answer }
            answers.append(answer)
        }
        return answers.first { $0.status == .serviceUnavailable } ?? answers.last { $0.status == .ok }
            ?? answers.first { $0.status == .notFound } ?? answers.first ?? .text(.notFound, "unknown path")
    }
}

/// Reports the end of a service, and then waits for its turn to stop. A group would fail if a service ended while it
/// stops another, as the reader of a node's events does.
private struct InTurn: Service {
    let service: any Service
    let ended: AsyncStream<Void>.Continuation

    func run() async throws {
        try await service.run()
        ended.yield()
        try? await gracefulShutdown()
    }
}
