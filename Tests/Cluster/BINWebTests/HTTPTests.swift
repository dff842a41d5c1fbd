import BINCluster
import BINFormats
import BINGossip
import BINMessages
import BINNode
import BINServices
import BINWeb
import BINWire
import CoreMetrics
import Foundation
import Logging
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import TestSupport
import Testing

/// Runs an HTTP server that answers with `respond`, while `body` sends requests to it.
private func serving<Result: Sendable>(
    _ respond: @escaping @Sendable (HTTPRequest) async -> HTTPResponse,
    _ configure: (inout HTTPListener.Configuration) -> Void = { _ in },
    _ body: @escaping @Sendable (HTTPCall) async throws -> Result
) async throws -> Result {
    var configuration = HTTPListener.Configuration(HostAndPort("127.0.0.1", 0))
    configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    configuration.token = "0123456789abcdef"
    configure(&configuration)
    let listener = try await HTTPListener.bind(configuration, respond: respond)
    var draft = HTTPCall(HostAndPort("127.0.0.1", listener.localAddress.port ?? 0), timeout: busyLimit)
    draft.authorization = "Bearer 0123456789abcdef"
    let call = draft
    return try await withThrowingTaskGroup(of: Result?.self) { group in
        group.addTask {
            try await listener.run()
            return nil
        }
        group.addTask { try await body(call) }
        defer { group.cancelAll() }
        while let result = try await group.next() {
            if let result { return result }
        }
        throw CancellationError()
    }
}

/// A plain TCP connection, for requests that an HTTP client would not send.
private struct RawClient {
    private let connection: NIOAsyncChannel<ByteBuffer, ByteBuffer>

    init(_ port: Int) async throws {
        connection = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(host: "127.0.0.1", port: port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
                }
            }
    }

    /// Sends these bytes, and returns what the server sends until it closes the connection.
    /// - Parameter rest: bytes to send after the first answer.
    func send(_ text: String, then rest: String? = nil) async throws -> String {
        try await connection.executeThenClose { inbound, outbound in
            try await outbound.write(ByteBuffer(string: text))
            var answer = ""
            // A reset also ends the answer.
            do {
                for try await bytes in inbound {
                    if answer.isEmpty, let rest { try await outbound.write(ByteBuffer(string: rest)) }
                    answer += String(buffer: bytes)
                }
            } catch {}
            return answer
        }
    }

    /// Sends these bytes, and reads nothing until the task is cancelled.
    func sendOnly(_ text: String) async throws {
        try await connection.executeThenClose { _, outbound in
            try await outbound.write(ByteBuffer(string: text))
            try await Task.sleep(for: .seconds(60))
        }
    }
}

private func echo(_ request: HTTPRequest) -> HTTPResponse {
    let query = request.query.map { "\($0.name)=\($0.value)" }.joined(separator: ";")
    return .text(.ok, "\(request.method.rawValue) \(request.path) \(query) \(request.body.count)")
}

@Suite(.timeLimit(.minutes(5))) struct HTTPListenerTests {
    @Test(arguments: [
        ("/state/a%20b%2F%C3%BC?x=1&y=a+b", "GET /state/a b/ü x=1;y=a b 0\n"), ("/", "GET /  0\n"),
        ("/?a", "GET / a= 0\n"),
    ])
    func `paths and queries are decoded`(target: String, answer: String) async throws {
        let (status, body) = try await serving(echo) { try await $0.ask(.GET, target) }
        #expect(status == .ok)
        #expect(String(decoding: body, as: UTF8.self) == answer)
    }

    @Test(arguments: ["/%", "/%4", "/%zz", "/%+1", "/%ff", "nowhere"])
    func `an invalid path is refused`(target: String) async throws {
        #expect(try await serving(echo) { try await $0.ask(.GET, target).status } == .badRequest)
    }

    @Test(arguments: [
        ("GET http://127.0.0.1:80/a?b=c HTTP/1.1\r\nHost: other.example", "HTTP/1.1 200", "GET /a b=c 0\n"),
        ("GET HTTP://localhost?b=c HTTP/1.1", "HTTP/1.1 200", "GET / b=c 0\n"),
        ("GET http://other.example/ HTTP/1.1\r\nHost: 127.0.0.1", "HTTP/1.1 421", "of this server\n"),
        ("OPTIONS /healthz HTTP/1.0", "HTTP/1.0 200", "GET /healthz  0\n"),
        ("OPTIONS /nodes HTTP/1.1", "HTTP/1.1 200", "OPTIONS /nodes  0\n"),
        ("PUT / HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 0", "HTTP/1.0 200", "PUT /  0\n"),
        ("PUT / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 999999999", "HTTP/1.1 413", "too long\n"),
    ])
    func `the requests of proxies and health checks are understood`(head: String, start: String, end: String)
        async throws
    {
        let answer = try await serving(echo) { try await RawClient($0.server.port).send(head + "\r\n\r\n") }
        #expect(answer.hasPrefix(start) && answer.hasSuffix(end), "\(answer)")
    }

    @Test func `a client that waits with its body is told to go on`() async throws {
        let head = "PUT / HTTP/1.1\r\nExpect: 100-Continue\r\nContent-Length: 3\r\n\r\n"
        let answer = try await serving(echo) { try await RawClient($0.server.port).send(head, then: "abc") }
        #expect(
            answer.hasPrefix("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200") && answer.hasSuffix("PUT /  3\n"), "\(answer)"
        )
    }

    @Test(arguments: [("1.0", "\r\n\r\n[1]"), ("1.1", "\r\n\r\n3\r\n[1]\r\n0\r\n\r\n")])
    func `a stream has chunks only if the client knows them`(version: String, end: String) async throws {
        let stream = HTTPResponse(
            status: .ok, type: "application/json", body: .stream { try await $0(ByteBuffer(string: "[1]")) })
        let answer = try await serving({ _ in stream }) {
            try await RawClient($0.server.port).send("GET / HTTP/\(version)\r\n\r\n")
        }
        #expect(answer.hasSuffix(end) && answer.contains("chunked") == (version == "1.1"), "\(answer)")
    }

    @Test func `encoded text is decoded to the original`() async throws {
        let text = "a/b ü%+?&=#\"\\~.-_"
        let (_, body) = try await serving(echo) { try await $0.ask(.GET, "/" + RequestTarget.encode(text)) }
        #expect(String(decoding: body, as: UTF8.self) == "GET /\(text)  0\n")
    }

    @Test func `a listener can stop while clients connect`() async throws {
        for pause in 0..<60 {
            var configuration = HTTPListener.Configuration(HostAndPort("127.0.0.1", 0))
            configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
            configuration.requestTimeout = .milliseconds(200)
            let listener = try await HTTPListener.bind(configuration, respond: echo)
            let call = HTTPCall(HostAndPort("127.0.0.1", listener.localAddress.port ?? 0))
            let running = Task { try await listener.run() }
            let clients = (0..<20).map { _ in Task { try? await call.ask(.GET, "/").status } }
            try await Task.sleep(for: .microseconds(pause * 100))
            running.cancel()
            _ = await running.result
            for client in clients {
                let status = await client.value
                #expect(status == nil || status == .ok)
            }
        }
    }

    @Test func `a body over the limit is refused`() async throws {
        try await serving(echo, { $0.bodyBytes = 100 }) { call in
            let longest = try await call.ask(.PUT, "/x", body: [UInt8](repeating: 1, count: 100))
            #expect(longest.status == .ok)
            let longer = try await call.ask(.PUT, "/x", body: [UInt8](repeating: 1, count: 101))
            #expect(longer.status == .payloadTooLarge)
        }
    }

    @Test func `streams do not keep short requests out`() async throws {
        let forever = HTTPResponse.Body.stream { write in
            try await write(ByteBuffer(string: "first\n"))
            try await Task.sleep(for: .seconds(60))
        }
        try await serving(
            { $0.path == "/forever" ? HTTPResponse(status: .ok, type: "text/plain", body: forever) : echo($0) },
            { $0.connections = 1 }
        ) { call in
            let lines = AsyncStream.makeStream(of: String.self)
            let following = Task {
                try await call.follow(.GET, "/forever") { _, line in
                    lines.continuation.yield(line)
                    return true
                }
            }
            defer { following.cancel() }
            for await line in lines.stream {
                #expect(line == "first")
                break
            }
            let answer = try await call.ask(.GET, "/")
            #expect(answer.status == .ok)
        }
    }

    @Test(arguments: [\HTTPListener.Configuration.connections, \.connectionsPerAddress])
    func `idle connections do not keep others out`(
        limit: any WritableKeyPath<HTTPListener.Configuration, Int> & Sendable
    ) async throws {
        try await serving(echo, { $0[keyPath: limit] = 8 }) { call in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<100 {
                    let client = try await RawClient(call.server.port)
                    group.addTask { _ = try? await client.send("GET / HTTP/1.1\r\n") }
                }
                for _ in 0..<92 { try await group.next() }
                #expect(try await call.ask(.GET, "/").status == .ok)
                group.cancelAll()
            }
        }
    }

    @Test(arguments: ["", "GET / HTTP/1.1\r\n", "PUT / HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: 9\r\n\r\n1"])
    func `an incomplete request ends after its timeout`(text: String) async throws {
        let respond: @Sendable (HTTPRequest) -> HTTPResponse = { request in
            Issue.record("answered \(request)")
            return echo(request)
        }
        let answer = try await serving(respond, { $0.requestTimeout = .milliseconds(200) }) {
            // On a busy machine the connection may end before the client sends.
            try? await RawClient($0.server.port).send(text)
        }
        #expect(answer == nil || answer == "")
    }

    @Test func `an answer that is not read stays small and ends after its timeout`() async throws {
        let (ends, end) = AsyncStream.makeStream(of: Int.self)
        let endless = HTTPResponse.Body.stream { write in
            var written = 0
            defer { end.yield(written) }
            while written < 1 << 30 {
                try await write(ByteBuffer(repeating: 0, count: 64 << 10))
                written += 64 << 10
            }
        }
        try await serving(
            { _ in HTTPResponse(status: .ok, type: "text/plain", body: endless) },
            { $0.writeTimeout = .milliseconds(200) }
        ) { call in
            let client = try await RawClient(call.server.port)
            let reading = Task { try await client.sendOnly("GET / HTTP/1.1\r\nhost: 127.0.0.1\r\n\r\n") }
            defer { reading.cancel() }
            for await written in ends {
                // The buffers of the system hold some megabytes.
                #expect(written < 64 << 20)
                break
            }
        }
    }

    @Test(arguments: [
        ("127.0.0.1:80", "200"), ("[::1]", "200"), ("localhost:1", "200"), ("example.org", "421"), ("", "421"),
    ])
    func `only the server's own names are answered, once for each connection`(
        host: String, status: String
    ) async throws {
        let request = "GET /a HTTP/1.1\r\nhost: \(host)\r\n\r\n"
        let answer = try await serving(echo) { try await RawClient($0.server.port).send(request + request) }
        #expect(answer.hasPrefix("HTTP/1.1 \(status) "))
        #expect(answer.components(separatedBy: "HTTP/1.1").count == 2)
    }

    @Test func `a health check without a host name is answered`() async throws {
        let answer = try await serving(echo) { try await RawClient($0.server.port).send("GET /a HTTP/1.0\r\n\r\n") }
        #expect(answer.hasPrefix("HTTP/1.0 200 "))
    }

    @Test func `a long JSON array is sent in pieces`() async throws {
        let (status, body) = try await serving({ _ in
            .json([("node", .of(1))], "list") { append in for number in 0..<20_000 { try await append(.of(number)) } }
        }) { try await $0.ask(.GET, "/") }
        #expect(status == .ok)
        let json = try JSONParser.parse(body)
        #expect(json["node"]?.integer == 1)
        #expect(json["list"]?.array?.compactMap { $0.integer.map { Int($0) } } == Array(0..<20_000))
    }

    @Test func `a refused connection is an error`() async throws {
        let port = try await serving(echo) { $0.server.port }
        let call = HTTPCall(HostAndPort("127.0.0.1", port))
        await #expect(throws: HTTPCallError.refused) { _ = try await call.ask(.GET, "/") }
    }

    @Test func `a request without a response ends after its timeout`() async throws {
        try await serving({ _ in
            try? await Task.sleep(for: .seconds(30))
            return .text(.ok, "late")
        }) { call in
            var hasty = call
            hasty.timeout = .seconds(1)
            let impatient = hasty
            await #expect(throws: HTTPCallError.timeout) { _ = try await impatient.ask(.GET, "/") }
        }
    }
}

@Suite struct PrometheusTests {
    @Test func `counters, gauges and timers are written in the text format of Prometheus`() {
        let registry = PrometheusRegistry()
        let counter = registry.makeCounter(label: "bin.packets", dimensions: [("peer", "a\"b\\c\nd")])
        counter.increment(by: 2)
        registry.makeCounter(label: "bin.packets", dimensions: [("peer", "a\"b\\c\nd")]).increment(by: 1)
        registry.makeRecorder(label: "bin_doctor_nodes", dimensions: [], aggregate: false).record(Int64(4))
        let removed = registry.makeRecorder(label: "removed", dimensions: [], aggregate: false)
        removed.record(Int64(1))
        registry.destroyRecorder(removed)
        registry.makeTimer(label: "wait", dimensions: []).recordNanoseconds(1_500_000_000)
        #expect(
            registry.text == """
                # HELP bin_doctor_nodes Running nodes that the doctor sees.
                # TYPE bin_doctor_nodes gauge
                bin_doctor_nodes 4.0
                # TYPE bin_packets_total counter
                bin_packets_total{peer="a\\"b\\\\c\\nd"} 3
                # TYPE wait_seconds summary
                wait_seconds_count 1
                wait_seconds_sum 1.5

                """)
    }
}

/// The site of a single member.
@Suite(.timeLimit(.minutes(5))) struct GossipSiteTests {
    private func site<Result: Sendable>(
        aloneAfter: Duration = .milliseconds(500),
        _ body: @escaping @Sendable (HTTPCall, GossipNode) async throws -> Result
    ) async throws -> Result {
        let url = BINEndpoint(host: "127.0.0.1", port: TestPort.next())
        var member = GossipConfiguration(cluster: 1, node: 5, url: url)
        member.flags = [FlagConfiguration("vip", preferred: [5, 6])]
        member.timing = GossipTiming(interval: .milliseconds(50))
        member.timing.aloneAfter = aloneAfter
        var configuration = GossipNode.Configuration(member: member)
        configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let node = try GossipNode(configuration)
        return try await serving(GossipSite(node, member).respond) { call in
            try await withThrowingTaskGroup(of: Result?.self) { group in
                group.addTask {
                    try await node.run()
                    return nil
                }
                group.addTask { try await body(call, node) }
                defer { group.cancelAll() }
                while let result = try await group.next() {
                    if let result { return result }
                }
                throw CancellationError()
            }
        }
    }

    @Test func `the first member becomes healthy without others`() async throws {
        try await site { call, _ in
            while try await call.ask(.GET, "/healthz").status != .ok { try await Task.sleep(for: .milliseconds(50)) }
        }
    }

    private func json(_ call: HTTPCall, _ path: String) async throws -> [String: Any] {
        let (status, body) = try await call.ask(.GET, path)
        #expect(status == .ok)
        return try #require(try JSONSerialization.jsonObject(with: Data(body)) as? [String: Any])
    }

    @Test func `members, state and owners are served, and a key can be set, read and deleted`() async throws {
        try await site { call, node in
            let written = try await call.ask(.PUT, "/state/a%2Fb", body: [0xFF, 0])
            #expect(written.status == .ok)
            let state = try await json(call, "/state?node=5&key=a/b")["state"] as? [[String: Any]]
            #expect((state?.first?["value"] as? [String: String]) == ["hex": "ff00"])
            let deleted = try await call.ask(.DELETE, "/state/a/b")
            #expect(deleted.status == .ok)
            #expect(await node.value(Array("a/b".utf8), of: 5) == nil)
            let members = try await json(call, "/members")
            #expect(members["node"] as? Int == 5)
            let member = try #require((members["members"] as? [[String: Any]])?.first)
            #expect(member["status"] as? String == "alive")
            #expect(member["self"] as? Bool == true)
            while await node.owns("vip") == nil { try await Task.sleep(for: .milliseconds(20)) }
            let flags = try await json(call, "/owners")["flags"] as? [[String: Any]]
            #expect(flags?.first?["owner"] as? Int == 5)
            #expect((flags?.first?["fence"] as? String).flatMap { UInt64($0) } == (await node.owns("vip")))
        }
    }

    @Test func `a change is sent at once as an event`() async throws {
        try await site { call, node in
            let first = try await withThrowingTaskGroup(of: String?.self) { group in
                group.addTask {
                    let found = Mutex<String?>(nil)
                    try await call.follow(.GET, "/events") { _, line in
                        guard line.contains("\"state\"") else { return true }
                        found.withLock { $0 = line }
                        return false
                    }
                    return found.withLock { $0 }
                }
                group.addTask {
                    for round in 0..<200 {
                        try? await node.set([UInt8(ascii: "k")], to: Array("\(round)".utf8))
                        try await Task.sleep(for: .milliseconds(20))
                    }
                    return nil
                }
                defer { group.cancelAll() }
                return try await group.next() ?? nil
            }
            #expect(first?.hasPrefix("data: {\"event\":\"state\",\"node\":5,\"key\":\"k\",\"value\":\"") == true)
        }
    }

    @Test(arguments: [
        (HTTPMethod.PUT, "/state/url", HTTPResponseStatus.badRequest), (.PUT, "/state/own/vip", .badRequest),
        (.PUT, "/state/", .badRequest), (.POST, "/state/k", .methodNotAllowed), (.PUT, "/members", .methodNotAllowed),
        (.GET, "/elsewhere", .notFound), (.GET, "/state?node=x", .badRequest), (.GET, "/metrics", .notFound),
        (.GET, "/healthz", .serviceUnavailable), (.GET, "/", .ok),
    ])
    func `a request that cannot be served gets the matching status`(
        method: HTTPMethod, path: String, status: HTTPResponseStatus
    ) async throws {
        let answer = try await site(aloneAfter: .seconds(600)) { call, _ in
            try await call.ask(method, path, body: [1]).status
        }
        #expect(answer == status)
    }

    @Test func `a full state is reported with its status`() async throws {
        try await site { call, _ in
            let large = [UInt8](repeating: 1, count: 10_000)
            let first = try await call.ask(.PUT, "/state/a", body: large)
            #expect(first.status == .ok)
            let second = try await call.ask(.PUT, "/state/b", body: large + large)
            #expect(second.status == .insufficientStorage)
        }
    }

    @Test func `a key gives its bare value, has a lifetime, and belongs to the site of its node`() async throws {
        try await site { call, _ in
            #expect(try await call.ask(.PUT, "/state/a/b?lifetime=600", body: Array("<b>".utf8)).status == .ok)
            #expect(try await call.ask(.PUT, "/state/a/b?lifetime=soon", body: []).status == .badRequest)
            #expect(try await call.ask(.GET, "/state/a/b", body: nil).body == Array("<b>".utf8))
            #expect(try await call.ask(.GET, "/state/a/b?site=elsewhere", body: nil).status == .notFound)
            let listed = try JSONParser.parse(await call.ask(.GET, "/state?key=a/b", body: nil).body)["state"]?.array?
                .first
            #expect(listed?["status"] == "alive" && (1...600).contains(listed?["lifetime"]?.integer ?? 0))
            #expect(try await call.ask(.DELETE, "/state/a/b", body: nil).status == .ok)
            #expect(try await call.ask(.GET, "/state/a/b", body: nil).status == .notFound)
        }
    }
}
