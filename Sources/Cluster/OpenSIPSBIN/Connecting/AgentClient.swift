import BINFormats
import BINMember
import BINTransport
import BINWeb
import BINWire
import LibC
import Logging
import NIOCore
package import NIOHTTP1
import Scheduling

/// A request to the API of an agent.
package struct AgentRequest: Sendable {
    package var method: HTTPMethod
    package let target: String
    package var body: [UInt8]?
    package var type = "application/json"
    /// The statuses that are not errors.
    var accepted: [HTTPResponseStatus] = [.ok]
    /// How long the agent may stay silent.
    var patience = Duration.seconds(5)

    /// - Parameter query: the parameters; those that are nil are left out.
    init(_ method: HTTPMethod, _ path: String, _ query: KeyValuePairs<String, String?> = [:]) {
        let pairs = query.compactMap { name, value in value.map { "\(name)=\(RequestTarget.encode($0))" } }
        (self.method, target) = (method, path + (pairs.isEmpty ? "" : "?" + pairs.joined(separator: "&")))
    }
}

/// The agents that a program may ask. It goes on to the next one if one fails.
final class AgentClient: Sendable {
    typealias Answer = (agent: Int, status: HTTPResponseStatus, body: [UInt8])

    private struct State {
        /// The agent that has answered last.
        var preferred = 0
        /// The tasks that feed loops; nil after the end.
        var tasks: [Int: Task<Void, Never>]? = [:]
        var lastNumber = 0
    }

    let calls: [HTTPCall]
    let timeout: Duration
    let logger: Logger?
    private let state = SharedValue(State())

    /// The file that the package's service takes its token from.
    private static let packagedToken = "/etc/opensips-bin/token"

    /// - Parameter agents: nil for that of this machine.
    init(_ agents: String?, token: String?, _ options: Cluster.Options) throws(ClusterError) {
        let packaged = agents == nil && token == nil ? try? WholeFile(Self.packagedToken).contents(upTo: 4096) : nil
        let words = (token ?? packaged.map { String(decoding: $0, as: UTF8.self) })?.split(
            whereSeparator: \.isWhitespace)
        guard words?.count ?? 0 <= 1, words?.joined().utf8.allSatisfy({ (0x21..<0x7F).contains($0) }) != false else {
            throw ClusterError(.invalidSetting, "a token is one word of ASCII characters")
        }
        let entries = (agents ?? "127.0.0.1").split { $0 == "," || $0.isWhitespace }
        calls = try (entries.isEmpty ? [""] : entries).map { entry throws(ClusterError) in
            var call = try Self.call(to: entry, hasToken: token != nil, options)
            call.authorization = words?.first.map { "Bearer \($0)" }
            return call
        }
        (timeout, logger) = (options.timeout, options.logger)
    }

    init(_ call: HTTPCall, _ options: Cluster.Options) {
        (calls, timeout, logger) = ([call], options.timeout, options.logger)
    }

    private static func call(to entry: Substring, hasToken: Bool, _ options: Cluster.Options) throws(ClusterError)
        -> HTTPCall
    {
        let isEncrypted = entry.hasPrefix("https://")
        var text = entry.dropFirst(isEncrypted ? 8 : entry.hasPrefix("http://") ? 7 : 0)
        if text.hasSuffix("/") { text = text.dropLast() }
        if !text.isEmpty, text.allSatisfy(\.isNumber) { text = "127.0.0.1:\(text)" }
        guard !text.contains("="), let address = try? HostAndPort(parsing: String(text), defaultPort: 5580) else {
            throw ClusterError(
                .invalidSetting, "'\(String(entry).printable)' is not the address of an agent, such as 10.0.0.1:5580")
        }
        let usesPort = hasToken || isEncrypted
        var call = usesPort ? HTTPCall(address, timeout: .seconds(2)) : HTTPCall(service: address, timeout: .seconds(2))
        guard isEncrypted else { return call }
        #if TLS
            var tls = options.tls ?? TLSOptions()
            for case .file(let path)? in [tls.certificateChain, tls.privateKey, tls.trustRoots]
            where access(path, R_OK) != 0 {
                throw ClusterError(.invalidSetting, "cannot read \(path.printable): \(SystemError.last)")
            }
            if tls.verification == .chain { tls.verification = .chainAndHost }
            do { call.encryption = try tls.clientHandlers(host: address.host) } catch {
                throw ClusterError(.invalidSetting, "the certificates cannot be used: \(error)")
            }
            return call
        #else
            throw ClusterError(.invalidSetting, "https: needs a build with the trait TLS")
        #endif
    }

    /// Returns a text that no other program has.
    static func newName() -> String { (0..<2).map { _ in String(UInt64.random(in: 0 ... .max), radix: 36) }.joined() }

    // MARK: Requests

    /// Returns the answer of the first agent that has one. Tries them again until the timeout.
    func ask(_ request: AgentRequest) async throws(ClusterError) -> Answer {
        let end = TimePoint.now + timeout
        while true {
            var failures: [ClusterError] = []
            for agent in order {
                let result: Result<Answer, ClusterError>
                do { result = .success(try await ask(request, of: agent)) } catch { result = .failure(error) }
                if case .failure(let error) = result, error.concernsOneAgent {
                    failures.append(error)
                    continue
                }
                // Also stays with an agent that returns an error, because all writes fail while another one is silent.
                if !failures.isEmpty { state.act { $0.preferred = agent } }
                return try result.get()
            }
            guard .now < end else {
                throw ClusterError(
                    failures.contains { $0.kind == .stale } ? .stale : .unavailable,
                    failures.map(\.description).joined(separator: "; "), nodes: failures.flatMap(\.nodes))
            }
            do { try await Task.wait(for: .milliseconds(200)) } catch { throw .ended }
        }
    }

    /// Lets the next requests begin with the agent after one.
    func leave(_ agent: Int) { state.act { if $0.preferred == agent { $0.preferred = (agent + 1) % calls.count } } }

    func prefer(_ agent: Int) { state.act { $0.preferred = agent } }

    /// The agents, beginning with the one that has answered last.
    var order: [Int] { state.act { state in calls.indices.map { ($0 + state.preferred) % calls.count } } }

    func ask(_ request: AgentRequest, of agent: Int) async throws(ClusterError) -> Answer {
        let body = SharedValue<[UInt8]>([])
        let status = try await read(request, from: agent) { bytes in
            guard
                body.act({
                    $0.append(contentsOf: bytes.readableBytesView); return $0.count <= 2 << 30
                })
            else {
                throw HTTPCallError.tooLong
            }
        }
        return (agent, status, body.act { $0 })
    }

    /// Passes each part of an answer to `take`. The time that this needs does not count as silence.
    @discardableResult
    func read(_ request: AgentRequest, from agent: Int, _ take: @escaping @Sendable (ByteBuffer) async throws -> Void)
        async throws(ClusterError) -> HTTPResponseStatus
    {
        guard state.act({ $0.tasks != nil }) else { throw .ended }
        let (call, heardAt) = (calls[agent], SharedValue<TimePoint?>(.now))
        let exchange: @Sendable () async throws -> HTTPResponseStatus = {
            var (status, failure, isWhole) = (HTTPResponseStatus.ok, [UInt8](), false)
            try await call.exchange(request.method, request.target, request.body, request.type) { part in
                heardAt.act { $0 = nil }
                defer { heardAt.act { $0 = .now } }
                switch part {
                case .head(let head): status = head.status
                case .body(let bytes) where request.accepted.contains(status): try await take(bytes)
                case .body(let bytes): failure += bytes.readableBytesView.prefix(max(0, 65_536 - failure.count))
                case .end: isWhole = true
                }
                return !isWhole
            }
            guard isWhole else { throw HTTPCallError.noAnswer }
            guard request.accepted.contains(status) else { throw Self.error(status, failure, of: call) }
            return status
        }
        let watch: @Sendable () async throws -> HTTPResponseStatus = {
            // Counting steps keeps a pause of this process from looking like one of the agent.
            var (latest, silence) = (heardAt.act { $0 }, Duration.zero)
            while silence < request.patience {
                try await Task.wait(for: .milliseconds(250))
                let time = heardAt.act { $0 }
                silence =
                    time == nil || Swift.exchange(&latest, with: time) != time ? .zero : silence + .milliseconds(250)
            }
            throw HTTPCallError.timeout
        }
        do {
            let status = try await race([exchange, watch])
            return status
        } catch {
            if Task.isCancelled { throw .ended }
            throw error as? ClusterError
                ?? ClusterError(.unavailable, "the agent at \(call.server): \(call.cause(of: error))")
        }
    }

    private static func error(_ status: HTTPResponseStatus, _ body: [UInt8], of call: HTTPCall) -> ClusterError {
        let agent = "the agent at \(call.server)"
        if let error = ClusterError(json: body) {
            return error.concernsOneAgent ? ClusterError(error.kind, "\(agent): \(error)", nodes: error.nodes) : error
        }
        let line = String(decoding: body.prefix { $0 != UInt8(ascii: "\n") }.prefix(200), as: UTF8.self).printable
        return switch status {
        case .unauthorized:
            ClusterError(
                .invalidSetting,
                "\(agent) \(call.authorization == nil ? "needs a token" : "has another token, or this one only reads")")
        case _ where status == .notFound || status == .methodNotAllowed || line.hasPrefix("<"):
            ClusterError(.unavailable, "\(call.server) is not an agent, or one of a version that serves no programs")
        case .misdirectedRequest: ClusterError(.invalidSetting, "\(agent): \(line)")
        default:
            ClusterError(
                status.code >= 500 && status != .insufficientStorage ? .unavailable : .refused, "\(agent): \(line)")
        }
    }

    // MARK: Streams

    /// Returns a feed that `work` fills, until the loop ends or the cluster is left.
    ///
    /// The task is unstructured, because it lasts from one step of a loop to the next.
    func feed<Batch>(_ work: @escaping @Sendable (Feed<Batch>.Inlet) async throws -> Void) -> Feed<Batch> {
        let feed = Feed<Batch>()
        let task = Task(executorPreference: Current.executor) { [inlet = feed.inlet] in
            do { try await work(inlet) } catch let error as ClusterError where error.kind != .ended {
                inlet.end(with: error)
            } catch {}
            inlet.end()
        }
        let number: Int? = state.act { state in
            state.lastNumber += 1
            state.tasks?[state.lastNumber] = task
            return state.tasks == nil ? nil : state.lastNumber
        }
        if number == nil { task.cancel() }
        feed.inlet.onEnd { [state] in
            task.cancel()
            state.act { $0.tasks?[number ?? 0] = nil }
        }
        return feed
    }

    func end() { for task in state.act({ $0.tasks.take() })?.values ?? [:].values { task.cancel() } }
}

extension ClusterError {
    /// Whether another agent, or a later attempt, may succeed.
    var concernsOneAgent: Bool { kind == .unavailable || kind == .stale }
}

extension HTTPCall {
    /// Returns why a request has failed, with the likely mistake.
    fileprivate func cause(of error: any Error) -> String {
        if let reason = Self.handshakeFailure(in: error, trustOption: "the option trust") { return reason }
        let mayBeEncrypted = encryption == nil && error as? HTTPCallError == .noAnswer
        return "\(error)" + (mayBeEncrypted ? "; does it use https://?" : "")
    }
}
