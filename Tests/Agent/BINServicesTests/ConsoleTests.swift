import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINWire
import Foundation
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

@testable import BINServices
@testable import BINWeb

private let corpus = Repository.path("Tests/Corpus")

private func site(of capture: String) throws -> ConsoleSite {
    ConsoleSite(CaptureConsole(try CapturedCluster(["\(corpus)/\(capture).pcap"])))
}

extension ConsoleSite {
    /// Returns the status and the JSON value of the answer to a GET request.
    func get(
        _ target: String, _ headers: [String: String] = [:], access: HTTPAccess? = nil
    ) async throws -> (status: UInt, json: JSONValue?, text: String) {
        var request = try #require(HTTPRequest(.GET, target: target, body: []))
        request.headers = headers
        if let access {
            request.has = { [request] in
                await access.grants($0, to: .init(origin: .unknown, isCertified: false), request)
            }
        }
        let response = await respond(request)
        guard case .bytes(let bytes) = response.body else { return (response.status.code, nil, "") }
        return (response.status.code, try? JSONParser.parse(bytes), String(decoding: bytes, as: UTF8.self))
    }
}

/// The part of JSON Schema that `openapi.json` uses.
struct Schemas {
    let document: JSONValue

    /// Returns the violations of a schema, each with its place.
    func faults(_ value: JSONValue, _ schema: JSONValue, at place: String = "") -> [String] {
        if let name = schema["$ref"]?.string?.split(separator: "/").last {
            guard let schema = document["components"]?["schemas"]?[String(name)] else { return ["no schema \(name)"] }
            return faults(value, schema, at: place)
        }
        if let choices = schema["oneOf"]?.array {
            return choices.contains { faults(value, $0).isEmpty } ? [] : ["\(place): no choice fits"]
        }
        let types = schema["type"]?.array?.compactMap(\.string) ?? [schema["type"]?.string].compactMap { $0 }
        guard types.isEmpty || types.contains(where: { isA($0, value) }) else {
            return ["\(place): \(value.text.prefix(60)) is not of type \(types.joined(separator: " or "))"]
        }
        if let allowed = schema["enum"]?.array, !allowed.contains(value) {
            return ["\(place): \(value.text) is not allowed"]
        }
        if let values = value.array, let items = schema["items"] {
            return values.enumerated().flatMap { faults($1, items, at: "\(place)[\($0)]") }
        }
        guard case .object(let members) = value else { return [] }
        let missing = (schema["required"]?.array ?? []).compactMap(\.string).filter { value[$0] == nil }
        return missing.map { "\(place): \($0) is missing" }
            + members.flatMap { name, value in
                if let schema = schema["properties"]?[name] { return faults(value, schema, at: "\(place).\(name)") }
                return schema["additionalProperties"] == .bool(false) ? ["\(place): \(name) is not described"] : []
            }
    }

    private func isA(_ type: String, _ value: JSONValue) -> Bool {
        switch (type, value) {
        case ("null", .null), ("boolean", .bool), ("string", .string), ("array", .array), ("object", .object): true
        case ("number", .number): true
        case ("integer", .number(let digits)): digits.allSatisfy { $0.isNumber || $0 == "-" }
        default: false
        }
    }
}

@Suite(.timeLimit(.minutes(2))) struct ConsoleTests {
    @Test(arguments: [
        ("captures/4.0.1/usrloc", "alice"), ("captures/4.0.1/dialog", ""), ("captures/4.0.1/ratelimit", ""),
        ("faults/one-way-link/cluster", ""), ("captures/2.1/usrloc", ""),
    ])
    func `each answer has the form that openapi.json describes`(capture: String, aor: String) async throws {
        let site = try site(of: capture)
        let schemas = Schemas(document: try #require(try await site.get("/openapi.json").json))
        guard case .object(let paths)? = schemas.document["paths"] else { throw CancellationError() }
        let names: [String: String?] = [
            "/v1/profiles/{name}": try await site.get("/v1/profiles").json?["profiles"]?.array?.first?["profile"]?
                .string,
            "/v1/pipes/{name}": try await site.get("/v1/pipes").json?["pipes"]?.array?.first?["pipe"]?.string,
            "/v1/contacts/{aor}": aor,
        ]
        for (path, description) in paths where path.hasPrefix("/v1") && path != "/v1/events" {
            var target = path
            if path.contains("{") {
                guard let name = names[path] ?? nil, !name.isEmpty else { continue }
                target = path.prefix { $0 != "{" } + RequestTarget.encode(name)
            }
            if path == "/v1/story" { target += "?aor=alice" }
            let (status, json, text) = try await site.get(target)
            #expect(status == 200, "\(target): \(text)")
            let content = description["get"]?["responses"]?["200"]?["content"]?["application/json"]?["schema"]
            #expect(schemas.faults(try #require(json), try #require(content)) == [], "\(target)")
        }
    }

    @Test func `a phone is found by its address and by a part of its contact, at the moment that is asked for`()
        async throws
    {
        let site = try site(of: "captures/4.0.1/usrloc")
        let contacts = try #require(try await site.get("/v1/contacts/alice").json?["contacts"]?.array)
        #expect(contacts.first?["aor"] == "alice" && contacts.first?["nodes"] == [1, 2])
        let found = try await site.get("/v1/contacts?q=BOB%40127").json?["contacts"]?.array ?? []
        #expect(found.map { $0["aor"] } == ["bob"])
        let start = try #require(try await site.get("/v1/nodes").json?["from"])
        #expect(try await site.get("/v1/contacts?at=\(start.text)").json?["contacts"] == [])
        #expect(try await site.get("/v1/contacts/alice?at=\(start.text)").status == 404)
    }

    @Test func `a story without events says since when it would know them`() async throws {
        let site = try site(of: "captures/4.0.1/usrloc")
        let story = try #require(try await site.get("/v1/story?aor=nobody").json)
        let start = try #require(try await site.get("/v1/nodes").json?["from"])
        #expect(story["events"] == [] && story["from"] == start)
    }

    @Test(arguments: [
        ("/v1/contacts?limit=0", 400), ("/v1/contacts?limit=x", 400), ("/v1/nodes?at=tomorrow", 400),
        ("/v1/story", 400),
        ("/v1/story?aor=a&callid=b", 400), ("/v1/nothing", 404), ("/v1", 404), ("/etc/passwd", 404),
        ("/v1/pipes/none", 404), ("/v1/contacts?after=x", 200), ("/v1/contacts?at=0", 200),
        ("/v1/nodes?at=-999", 200), ("/v1/nodes?at=-9999999999", 400), ("/v1/contacts?at=9223372036", 200), ("/", 200),
        ("/console.js", 200),
    ])
    func `wrong requests get an error`(target: String, status: UInt) async throws {
        #expect(try await site(of: "captures/4.0.1/usrloc").get(target).status == status)
    }

    @Test func `a node has the host name that it announced, also with a scheme in upper case`() async throws {
        var writer = CaptureFileWriter()
        for (node, url) in [(1, "BIN:sip1.example.org:5555"), (2, "bin:10.0.0.2:5555")] {
            let line = """
                {"capability":"clusterer-internal","type":5,"source":"10.0.0.\(node):4000",\
                "destination":"10.0.0.\(3 - node):5555","fields":{"clusterId":1,"sourceNodeId":\(node),\
                "url":"\(url)","sipAddr":"127.0.34.2:5060","priority":7,"noPingRetries":2,"pathLen":1,"path":[2]}}
                """
            let packet = try PacketComposer().compose(try JSONParser.parse(Array(line.utf8)))
            try writer.append(packet.bytes.span.bytes, from: packet.origin)
        }
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID().uuidString).pcap")
        try Data(writer.takeBytes()).write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        let nodes = try await ConsoleSite(CaptureConsole(try CapturedCluster([file.path]))).get("/v1/nodes").json
        #expect(nodes?["nodes"]?.array?.map { $0["host"] } == ["sip1.example.org", .null])
    }

    @Test func `top returns the pipes that are nearest to their limit`() async throws {
        let site = try site(of: "captures/4.0.1/ratelimit")
        let all = try #require(try await site.get("/v1/pipes?at=%2B20s").json?["pipes"]?.array)
        func load(_ pipe: JSONValue) -> Double {
            Double(pipe["count"]?.integer ?? 0) / Double(pipe["limit"]?.integer ?? 1)
        }
        #expect(all.count > 1 && all.contains { $0["algorithm"] == "TAILDROP" })
        let top = try await site.get("/v1/pipes?at=%2B20s&top=1").json?["pipes"]?.array
        #expect(top?.map(load) == all.map(load).max().map { [$0] })
        #expect(try await site.get("/v1/pipes?top=0").status == 400)
    }

    @Test func `nothing can be changed`() async throws {
        let site = try site(of: "captures/4.0.1/usrloc")
        for method in [HTTPMethod.POST, .PUT, .DELETE, .PATCH, .OPTIONS] {
            let request = try #require(HTTPRequest(method, target: "/v1/nodes", body: []))
            #expect(await site.respond(request).status == .methodNotAllowed)
        }
    }

    @Test(
        arguments: [
            ([:], 401), (["authorization": "Bearer 0123456789abcdef"], 200),
            (["authorization": "bearer 0123456789abcdef"], 200),
            (["authorization": "Bearer 0123456789abcdeF"], 401), (["authorization": "Bearer "], 401),
            (["authorization": "Basic " + Data("me:0123456789abcdef".utf8).base64EncodedString()], 200),
            (["authorization": "Basic " + Data("0123456789abcdef".utf8).base64EncodedString()], 401),
            (["authorization": "Basic ***"], 401), (["authorization": "Digest x"], 401),
        ] as [([String: String], UInt)])
    func `a token protects page and API`(headers: [String: String], status: UInt) async throws {
        let site = try site(of: "captures/4.0.1/usrloc")
        let access = HTTPAccess(token: "0123456789abcdef", isClosed: true)
        for target in ["/", "/v1/nodes", "/v1/events", "/openapi.json"] {
            #expect(try await site.get(target, headers, access: access).status == status)
        }
        #expect(try await site.get("/healthz", headers, access: access).status == 200)
    }

    @Test(
        arguments: [
            (["sec-fetch-site": "cross-site", "sec-fetch-mode": "no-cors"], 403),
            (["sec-fetch-site": "same-site", "sec-fetch-mode": "cors"], 403),
            (["sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate"], 200),
            (["sec-fetch-site": "same-origin", "sec-fetch-mode": "cors"], 200),
        ] as [([String: String], UInt)])
    func `pages of other sites may link to the console, but not read it`(
        headers: [String: String], status: UInt
    ) async throws {
        #expect(try await site(of: "captures/4.0.1/usrloc").get("/v1/nodes", headers).status == status)
    }
}

@Suite(.timeLimit(.minutes(1))) struct EventLogTests {
    private let time = CaptureTime(nanosecondsSinceEpoch: 0)

    private func ids(_ batch: EventLog.Batch) -> [Int64] {
        String(buffer: batch.text).split(separator: "\n").filter { $0.hasPrefix("id: ") }
            .compactMap { Int64($0.dropFirst(4)) }
    }

    /// Returns the ids of all events after the one with an id.
    private func ids(after id: Int64, in log: EventLog) async -> [Int64] {
        log.wakeClients()
        var ids: [Int64] = []
        var last = id
        while last < log.last {
            let batch = await log.events(after: last)
            ids += self.ids(batch)
            last = batch.last
        }
        return ids
    }

    @Test func `a client continues after the last event that it saw`() async {
        let log = EventLog(at: CaptureTime(nanosecondsSinceEpoch: 1_000_000))
        for number in 0..<5 { log.append("test", [("number", .of(number))], at: time) }
        #expect(await ids(after: 1001, in: log) == [1002, 1003, 1004])
        #expect(await ids(after: 0, in: log) == [1000, 1001, 1002, 1003, 1004])
    }

    @Test func `a client that fell behind learns that events are missing, and the memory stays bounded`() async {
        let log = EventLog(at: time, memory: 64 << 10)
        for _ in 0..<6000 { log.append("test", [], at: time) }
        let batch = await log.events(after: 5)
        #expect(batch.isGap && batch.text.readableBytes < 32 << 10)
        let kept = await ids(after: 5, in: log)
        #expect(kept.count < 2000 && kept.last == 5999 && kept == Array(5999 - Int64(kept.count) + 1...5999))
    }

    @Test func `every waiting client gets an event`() async {
        let log = EventLog(at: time)
        let start = log.last
        await withTaskGroup(of: [Int64].self) { group in
            for _ in 0..<1000 { group.addTask { self.ids(await log.events(after: start)) } }
            group.addTask {
                log.append("test", [], at: self.time)
                return [start + 1]
            }
            for await ids in group { #expect(ids == [start + 1]) }
        }
    }

    @Test func `a client that stops waiting is forgotten`() async {
        let log = EventLog(at: time)
        let client = Task { await log.events(after: log.last).text }
        await Task.yield()
        client.cancel()
        #expect(await client.value.readableBytes == 0)
    }
}
