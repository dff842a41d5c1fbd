import BINFormats
import BINServices
import BINTransport
import BINWire
import LibC
import ManagementProtocol
import NIOCore
import NIOPosix
import ServiceLifecycle

/// The Unix socket through which root reloads or unlinks an agent, and learns the result.
///
/// The agent cannot read the files of its keys and its token, and systemd copies them only at the start. So a reload has
/// their contents. A request is one line of JSON, and so is the answer.
package struct ControlSocket: Service {
    enum Order {
        case reload(credentials: [String: [UInt8]])
        case unlink
    }

    typealias Handler = @Sendable (Order) async -> Result<String, ServiceFailure>
    private typealias Connection = NIOAsyncChannel<ByteBuffer, ByteBuffer>

    private let listener: NIOAsyncChannel<Connection, Never>
    private let handle: Handler

    private static let timeout = Duration.seconds(20)
    private static let lineLimit = 8 << 20

    package static func path(in folder: String) -> String { "\(folder)/control" }

    /// Replaces the socket of an earlier process.
    init(in folder: String, handle: @escaping Handler) async throws {
        let path = Self.path(in: folder)
        self.handle = handle
        do {
            listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .bind(unixDomainSocketPath: path, cleanupExistingSocketFile: true, childChannelInitializer: Self.wrap)
        } catch {
            throw ServiceFailure(description: "cannot listen at \(path): \(SocketFailure(error))")
        }
        chmod(path, 0o600)
    }

    /// Returns whether a running agent has a folder.
    static func isListening(in folder: String) async -> Bool {
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(.seconds(1))
        guard let channel = try? await bootstrap.connect(unixDomainSocketPath: path(in: folder)).get() else {
            return false
        }
        try? await channel.close()
        return true
    }

    @Sendable private static func wrap(_ channel: any Channel) -> EventLoopFuture<Connection> {
        channel.eventLoop.makeCompletedFuture { try Connection(wrappingChannelSynchronously: channel) }
    }

    package func run() async throws {
        try await Job {
            try await listener.executeThenClose { connections in
                for try await connection in connections {
                    _ = try? await within(Self.timeout) { try await answer(connection) }
                }
            }
        }.run()
    }

    private func answer(_ connection: Connection) async throws {
        try await connection.executeThenClose { inbound, outbound in
            guard let order = try await Self.line(from: inbound).flatMap(Self.order(in:)) else { return }
            let answer: JSONValue =
                switch await handle(order) {
                case .success(let sentence): ["ok": .bool(true), "text": .string(sentence)]
                case .failure(let failure): ["ok": .bool(false), "text": .string(failure.description)]
                }
            try await outbound.write(ByteBuffer(string: answer.text + "\n"))
        }
    }

    private static func order(in request: JSONValue) -> Order? {
        if request["unlink"] == .bool(true) { return .unlink }
        guard case .object(let members)? = request["credentials"] else { return nil }
        return .reload(credentials: Dictionary(members.map { ($0, $1.bytes ?? []) }) { $1 })
    }

    private static func line(from inbound: NIOAsyncChannelInboundStream<ByteBuffer>) async throws -> JSONValue? {
        var bytes: [UInt8] = []
        for try await part in inbound {
            bytes += part.readableBytesView
            guard bytes.count <= lineLimit else { return nil }
            if bytes.last == UInt8(ascii: "\n") { return try? JSONParser.parse(bytes) }
        }
        return nil
    }

    /// Reloads the agent that has a folder, and returns its sentence. Throws `ServiceFailure` with the reason otherwise.
    package static func reload(in folder: String, credentials: [String: [UInt8]]) async throws -> String {
        try await ask(["credentials": .object(credentials.map { ($0, .of(bytes: $1)) })], "reload", in: folder)
    }

    /// Prepares the agent that has a folder for the stop of its server. Returns and throws as a reload does.
    package static func unlink(in folder: String) async throws -> String {
        try await ask(["unlink": .bool(true)], "request", in: folder)
    }

    private static func ask(_ request: JSONValue, _ name: String, in folder: String) async throws -> String {
        let answer: JSONValue??
        do {
            answer = try await within(timeout) {
                let connection = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                    .connect(unixDomainSocketPath: path(in: folder), channelInitializer: wrap)
                return try await connection.executeThenClose { inbound, outbound in
                    try await outbound.write(ByteBuffer(string: request.text + "\n"))
                    return try await line(from: inbound)
                }
            }
        } catch {
            throw ServiceFailure(description: "no agent answers at \(path(in: folder)): \(SocketFailure(error))")
        }
        guard let answer = answer ?? nil else {
            throw ServiceFailure(description: "the agent has not answered the \(name)")
        }
        guard answer["ok"] == .bool(true) else { throw ServiceFailure(description: answer.text(of: "text")) }
        return answer.text(of: "text")
    }
}
