public import ArgumentParser
import BINFormats
import BINTransport
import BINWeb
public import BINWire
import NIOCore

extension HostAndPort: ExpressibleByArgument {
    /// Parses an HTTP address such as `http://10.0.0.1:8080`, `10.0.0.1:8080`, or `8080` for a port of this machine.
    public init?(argument text: String) {
        var text = text[...]
        if text.hasPrefix("http://") { text = text.dropFirst(7) }
        if text.hasSuffix("/") { text = text.dropLast() }
        if !text.contains(":") { text = "127.0.0.1:\(text)" }
        guard let address = try? HostAndPort(parsing: String(text), defaultPort: 80) else { return nil }
        self = address
    }

    /// Starts an HTTP server at this address, and prints the address after `subject`, such as "nodes and metrics".
    func listen(
        _ subject: String, _ log: LogArguments, _ respond: @escaping @Sendable (HTTPRequest) async -> HTTPResponse,
        _ configure: (inout HTTPListener.Configuration) -> Void = { _ in }
    ) async throws -> HTTPListener {
        var configuration = HTTPListener.Configuration(self)
        configuration.logger = log.quietLogger
        configure(&configuration)
        let scheme = configuration.scheme
        do {
            let listener = try await HTTPListener.bind(configuration, respond: respond)
            Terminal.complain("\(subject) at \(scheme)://\(HostAndPort(host, listener.localAddress.port ?? port))/")
            return listener
        } catch {
            throw CommandFailure("cannot listen at \(scheme)://\(self): \(SocketFailure(error))")
        }
    }
}
