import BINFormats
public import BINMessages
public import BINWire
package import ManagementProtocol
import Scheduling
import Synchronization

/// The management interface (MI) of an OpenSIPS server of release 3.0 or later.
public struct ManagementClient: Sendable, CustomStringConvertible {
    package let address: ManagementAddress
    let traits = SharedTraits()
    /// The time that a short request waits for a running list, in addition to its timeout.
    var patience = ManagementTurn.usualPatience

    /// The facts that the server has shown. An upgrade or a restart changes them while a client lives.
    struct Traits {
        /// Whether it has the command names of 4.0.
        var isQualified = false
        var release: Release?
        /// Whether the module `rtp_relay` is loaded.
        var hasMediaRelay = false
        /// Whether a look-up of a contact is known to cause a query of a database.
        var queriesForContacts: Bool?
        /// Whether it is known to keep contacts in memory.
        var hasShownContacts = false
        /// Whether it has taken long to count the bytes in its UDP sockets.
        var countsBytesSlowly = false
        /// Whether it is known to have phones that need a connection.
        var hasConnectedPhones = false
        /// The `reply_dir` of `mi_fifo`.
        var replyFolder: String?
    }

    final class SharedTraits: Sendable {
        private let traits = Mutex(Traits())

        var value: Traits { traits.withLock { $0 } }

        func change(_ body: (inout Traits) -> Void) { traits.withLock { body(&$0) } }
    }

    /// The outcome of a command that a server has read.
    enum Reply {
        case result(JSONValue)
        case error(code: Int64, message: String)

        /// The code of JSON-RPC for an unknown method.
        static let unknownCommand: Int64 = -32601
    }

    /// Creates a client for the module `mi_http`.
    /// - Parameter path: the path of the interface, for example `/mi`.
    public init(_ server: HostAndPort, path: String) { address = .http(ManagementAddress.Web(server, path: path)) }

    /// Creates a client for `fifo:FILE`, `udp:HOST:PORT`, `unix:FILE`, or an `http:` or `https:` URL.
    public init(address: String) throws { self.address = try ManagementAddress(parsing: address) }

    package init(_ address: ManagementAddress) { self.address = address }

    /// The address of the interface, without its login.
    public var description: String { address.description }

    /// The folder in which the latest answer of `mi_fifo` has arrived.
    package var replyFolder: String? { traits.value.replyFolder }

    /// Returns the release of the server; nil if it does not tell.
    public func release(within timeout: Duration = .seconds(5)) async throws(ManagementError) -> Release? {
        guard let release = try await resultIfAny(of: .version, within: timeout).flatMap(Release.init(version:)) else {
            return nil
        }
        traits.change { ($0.isQualified, $0.release) = (release.major >= 4, release) }
        return release
    }

    /// Returns the time at which the server started, as its own text, and the seconds since.
    package func start(within timeout: Duration) async throws(ManagementError) -> (text: String, age: Int32)? {
        let uptime = try await result(of: .uptime, within: timeout)
        return uptime["Up since"]?.string.map { ($0, Self.age(in: uptime) ?? .max) }
    }

    private static func age(in uptime: JSONValue) -> Int32? { Int32(uptime.text(of: "Up time").prefix { $0.isNumber }) }

    /// Returns the seconds since the start of the server.
    package func age(within timeout: Duration) async throws(ManagementError) -> Int32? {
        Self.age(in: try await result(of: .uptime, within: timeout))
    }

    /// Returns the latest report about the server's own sync of a capability.
    package func syncReport(of capability: String, within timeout: Duration) async throws(ManagementError) -> String? {
        try await resultIfAny(of: .syncReports(of: capability), within: timeout)?.array?.last?["Log"]?
            .string
    }

    /// Runs a command and returns its result.
    /// - Parameter each: receives the elements of the command's list, until it returns false.
    @discardableResult
    func result(
        of command: ManagementRequest, within timeout: Duration, each: (AnswerReader.Element) -> Bool = { _ in true }
    ) async throws(ManagementError) -> JSONValue {
        try await reply(to: command, within: timeout, each: each).result(of: command)
    }

    /// Returns the result of a command that looks up one record; nil if the server does not have the record.
    func lookUp(_ command: ManagementRequest, within timeout: Duration) async throws(ManagementError) -> JSONValue? {
        let reply = try await reply(to: command, within: timeout)
        if case .error(404, _) = reply { return nil }
        return try reply.result(of: command)
    }

    /// Returns the result of a command that not every server has; nil if the server answers with an error.
    func resultIfAny(
        of command: ManagementRequest, within timeout: Duration
    ) async throws(ManagementError) -> JSONValue? {
        guard case .result(let result) = try await reply(to: command, within: timeout) else { return nil }
        return result
    }

    func reply(
        to command: ManagementRequest, within timeout: Duration, each: (AnswerReader.Element) -> Bool = { _ in true }
    ) async throws(ManagementError) -> Reply {
        let end = TimePoint.now + timeout
        let isQualified = traits.value.isQualified
        let first = try await send(command, isQualified: isQualified, within: timeout, each)
        guard case .error(Reply.unknownCommand, _) = first else { return first }
        let second = try await send(command, isQualified: !isQualified, within: end - .now, each)
        if case .error(Reply.unknownCommand, _) = second { return second }
        traits.change { $0.isQualified = !isQualified }
        return second
    }

    private func send(
        _ command: ManagementRequest, isQualified: Bool, within timeout: Duration,
        _ each: (AnswerReader.Element) -> Bool
    ) async throws(ManagementError) -> Reply {
        let id = Int32.random(in: 1 ... .max)
        let exchange = await Exchange(
            command.request(id: id, isQualified: isQualified), to: address, timeout: timeout, patience: patience,
            isLong: command.list != nil,
            release: traits.value.release)
        try await exchange.perform()
        if let folder = exchange.answer.folder { traits.change { $0.replyFolder = folder } }
        guard let answer = try await read(exchange.answer, of: command, each) else { return .result(.null) }
        // Others can write to the FIFO or socket of an answer.
        if !address.isWeb, answer["id"]?.int32 != id { throw .refused("the answer belongs to another request") }
        if let error = answer["error"] {
            return .error(code: error["code"]?.integer ?? 0, message: error.text(of: "message"))
        }
        guard let result = answer["result"] else { throw .refused("\(command.name): the answer has no result") }
        if let list = command.list, [answer[list], result[list], result["Domains"]].allSatisfy({ $0?.array == nil }) {
            throw .refused("\(command.name): the answer lacks the list '\(list)'")
        }
        return .result(result)
    }

    /// Returns the answer without the elements of its list; nil if `each` returned false.
    private func read(
        _ spool: AnswerSpool, of command: ManagementRequest, _ each: (AnswerReader.Element) -> Bool
    ) async throws(ManagementError) -> JSONValue? {
        var reader = AnswerReader(list: command.list)
        while true {
            let part: (bytes: [UInt8], isLast: Bool)
            if let short = spool.shortAnswer {
                part = (short, true)
            } else {
                part = try await BlockingWork.run { (_) throws(ManagementError) in try spool.next() }
            }
            do throws(AnswerReader.Failure) {
                guard try reader.read(part.bytes).allSatisfy(each) else { return nil }
                if part.isLast { return try reader.finish() }
            } catch {
                throw .refused("\(command.name): \(error)")
            }
            guard !Task.isCancelled else { throw .silent("interrupted") }
        }
    }
}

extension ManagementClient.Reply {
    func result(of command: ManagementRequest) throws(ManagementError) -> JSONValue {
        switch self {
        case .result(let result): return result
        case .error(Self.unknownCommand, _):
            throw .refused("the module \(command.module) is not loaded: the server does not know \(command.name)")
        case .error(_, let message):
            throw .refused("\(command.name): \(String(message.prefix(200)).printable)")
        }
    }
}
