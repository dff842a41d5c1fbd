import BINAnalysis
import BINCapture
import BINFormats
import BINReplica
package import BINWeb
import NIOCore
package import NIOHTTP1

/// The web page of a cluster, and an API for other programs. Both are read-only.
///
/// `openapi.json` describes the API. `?at=TIME` takes each request to another moment.
package struct ConsoleSite: Sendable {
    private let model: any ConsoleModel

    package static let routes =
        [HTTPRoute.health]
        + (files.keys.sorted() + ["/v1/nodes", "/v1/findings", "/v1/counts", "/v1/rates"]).map {
            HTTPRoute(.GET, $0, needs: .status)
        }
        + [
            "/v1/contacts", "/v1/contacts/{aor}", "/v1/dialogs", "/v1/profiles", "/v1/profiles/{name}", "/v1/pipes",
            "/v1/pipes/{name}", "/v1/story", "/v1/events",
        ].map { HTTPRoute(.GET, $0, needs: .records) }

    package init(_ model: any ConsoleModel) { self.model = model }

    /// Answers a request. Unknown paths get status 404.
    @Sendable package func respond(_ request: HTTPRequest) async -> HTTPResponse {
        guard Self.routes.contains(where: { $0.matches(request.path) }) else {
            return ConsoleProblem.unknownPath.response
        }
        if let refusal = await Self.routes.refusal(of: request) { return refusal }
        if request.path == "/healthz" { return .text(.ok, "ok") }
        if var file = ConsoleSite.files[request.path] {
            if model.isStore, request.path == "/" { file.body = .bytes(ConsoleSite.storePage) }
            return file
        }
        do {
            return try await answer(request)
        } catch let problem as ConsoleProblem {
            return problem.response
        } catch {
            return .text(.serviceUnavailable, "the cluster cannot be read: \(error)")
        }
    }

    /// The page without the parts that a store cannot fill.
    private static let storePage = Array(
        String(decoding: PackageResources.console_html, as: UTF8.self)
            .replacing("<body>", with: "<body class=\"store\">").utf8)

    /// The page. Its script may load nothing from other hosts, and other pages may not embed it.
    private static let files: [String: HTTPResponse] = {
        func file(_ type: String, _ bytes: [UInt8]) -> HTTPResponse {
            var response = HTTPResponse(status: .ok, type: type, body: .bytes(bytes))
            response.headers = [
                (
                    "content-security-policy",
                    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; "
                        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
                ), ("referrer-policy", "no-referrer"),
            ]
            return response
        }
        return [
            "/": file("text/html; charset=utf-8", PackageResources.console_html),
            "/console.css": file("text/css; charset=utf-8", PackageResources.console_css),
            "/console.js": file("text/javascript; charset=utf-8", PackageResources.console_js),
            "/openapi.json": file("application/json", description),
        ]
    }()

    /// The description of the API, in the format of OpenAPI.
    package static var description: [UInt8] { PackageResources.openapi_json }

    private func answer(_ request: HTTPRequest) async throws -> HTTPResponse {
        let parts = request.path.split(separator: "/", maxSplits: 2).map(String.init)
        guard parts.first == "v1", parts.count > 1 else { throw ConsoleProblem.unknownPath }
        if parts == ["v1", "events"] { return events(request) }
        let (kind, name) = (parts[1], parts.count > 2 ? parts[2] : nil)
        guard model.isStore || model.isLive, ["contacts", "dialogs", "profiles", "pipes"].contains(kind) else {
            return .json(try await value(of: kind, name, request).text)
        }
        return .json(try await records(of: kind, name, request).text)
    }

    /// Adds to each answer whether the latest records are stale.
    private func records(of kind: String, _ name: String?, _ request: HTTPRequest) async throws -> JSONValue {
        let isLatest = try model.isStore || ConsoleQuery(request, from: model.period.lowerBound).time == nil
        let staleness = isLatest ? try await model.staleness : nil
        do {
            let answer = try await value(of: kind, name, request)
            guard case .object(let members) = answer else { return answer }
            return .object(members + [("stale", staleness.map { .string($0) } ?? .null)])
        } catch var problem as ConsoleProblem where problem.status == .notFound {
            if let staleness {
                problem.reason += ", but the \(model.isStore ? "store" : "copy") may be stale: \(staleness)"
            }
            throw problem
        }
    }

    private func value(of kind: String, _ name: String?, _ request: HTTPRequest) async throws -> JSONValue {
        let query = try ConsoleQuery(request, from: model.period.lowerBound)
        switch (kind, name) {
        case ("nodes", nil): return try await nodes(at: query.time, showsDetails: request.has(.records))
        case ("findings", nil): return try await findings(at: query.time, showsDetails: request.has(.records))
        case ("counts", nil): return try await counts(at: query.time)
        case ("contacts", let aor?): return try await contacts(of: aor, at: query.time)
        case ("contacts", nil): return try await contacts(query)
        case ("dialogs", nil): return try await dialogs(query)
        case ("profiles", let name): return try await profiles(name, query)
        case ("pipes", let name): return try await pipes(name, query)
        case ("rates", nil): return rates()
        case ("story", nil): return try await story(request)
        default: throw ConsoleProblem.unknownPath
        }
    }

    // MARK: Cluster

    private func nodes(at time: CaptureTime?, showsDetails: Bool) async throws -> JSONValue {
        let picture = try await model.picture(at: time)
        let hosts = try await model.hostNames()
        let period = model.period
        let incidents = showsDetails ? model.incidents : model.incidents.map(\.withoutDetails)
        return [
            "time": .seconds(picture.time), "live": .bool(model.isLive),
            "stale": try await model.staleness.map { .string($0) } ?? .null,
            "from": .seconds(period.lowerBound), "to": .seconds(period.upperBound),
            "nodes": .array(picture.nodes.map { $0.json(host: hosts[$0.id]) }),
            "links": .array(picture.links.map(\.json)),
            "tags": .array(picture.tags.map(\.json)), "incidents": .array(incidents.map(\.json)),
            "addresses": .array(picture.addresses.map(\.json)),
            "view": model.view ?? .null,
        ]
    }

    private func findings(at time: CaptureTime?, showsDetails: Bool) async throws -> JSONValue {
        let picture = try await model.picture(at: time)
        let answer: JSONValue = [
            "time": .seconds(picture.time), "findings": .array(picture.findings.map(\.json)),
            "scope": picture.scope.map { .string($0) } ?? .null,
            "notChecked": .array(picture.blindSpots.map { .string($0) }), "ledger": picture.verdict.json,
            "silenced": .array(picture.silenced.map(\.json)), "takeovers": .array(picture.takeovers.map(\.json)),
            "shown": picture.verdict.entries.isEmpty ? .null : .string(picture.verdict.summary),
        ]
        return showsDetails
            ? answer : Finding.withholding(picture.findings + picture.silenced.map(\.finding), in: answer)
    }

    private func rates() -> JSONValue {
        let end = model.period.upperBound
        let rates = model.rates.extended(to: end)
        let capabilities = rates.packets.sorted { $0.key < $1.key }.map { name, counts -> JSONValue in
            let perSecond = rates.perSecond(of: name, until: end).map { ($0 * 1000).rounded() / 1000 }
            return [
                "capability": .string(name), "packets": .array(counts.map { .of($0) }),
                "perSecond": .array(perSecond.map { .number("\($0)") }),
            ]
        }
        return [
            "start": rates.start.map { .seconds($0) } ?? .null,
            "interval": .number("\(Double(rates.interval) / 1e9)"), "capabilities": .array(capabilities),
        ]
    }

    // MARK: Data

    private func counts(at time: CaptureTime?) async throws -> JSONValue {
        let data = try await model.data(at: time)
        return [
            "time": .seconds(data.time),
            "nodes": .array(try data.counts()),
        ]
    }

    private func contacts(of aor: String, at time: CaptureTime?) async throws -> JSONValue {
        let data = try await model.data(at: time)
        let contacts = try await data.contacts(ofUser: aor)
        guard !contacts.isEmpty else { throw ConsoleProblem(.notFound, "no contact of \(aor) is registered") }
        return ["time": .seconds(data.time), "contacts": .array(contacts)]
    }

    private func contacts(_ query: ConsoleQuery) async throws -> JSONValue {
        let data = try await model.data(at: query.time)
        var page = try await data.contacts(query)
        // People also enter `sip:`, or a domain that the cluster does not store.
        if page.records.isEmpty, query.after == nil, query.text.contains(where: { ":@".contains($0) }) {
            page.records = try await data.contacts(ofUser: query.text)
        }
        return [
            "time": .seconds(data.time), "contacts": .array(page.records),
            "next": page.next.map { .string($0) } ?? .null,
        ]
    }

    private func dialogs(_ query: ConsoleQuery) async throws -> JSONValue {
        let data = try await model.data(at: query.time)
        let page = try await data.dialogs(query)
        return [
            "time": .seconds(data.time), "dialogs": .array(page.records),
            "next": page.next.map { .string($0) } ?? .null,
        ]
    }

    private func profiles(_ name: String?, _ query: ConsoleQuery) async throws -> JSONValue {
        let data = try await model.data(at: query.time)
        let records = try await data.profileCounters().filter { name == nil || $0.profile == name }
        if let name, records.isEmpty { throw ConsoleProblem(.notFound, "no node has counted calls in profile \(name)") }
        let destinations = model.isLive ? try await model.picture(at: nil).destinations : [:]
        return [
            "time": .seconds(data.time),
            "profiles": .array(query.highest(records, by: \.total).map { $0.json(among: destinations) }),
        ]
    }

    private func pipes(_ name: String?, _ query: ConsoleQuery) async throws -> JSONValue {
        let data = try await model.data(at: query.time)
        let records = try await data.pipeCounters().filter { name == nil || $0.name == name }
        if let name, records.isEmpty { throw ConsoleProblem(.notFound, "no node has a pipe \(name)") }
        return [
            "time": .seconds(data.time),
            "pipes": .array(query.highest(records, by: \.load).map(\.json)),
        ]
    }

    private func story(_ request: HTTPRequest) async throws -> JSONValue {
        let subject = try Timeline.Subject(request)
        let story = try await model.story(of: subject)
        let repairs = try await model.repairs(of: subject).map { [("repairs", JSONValue.array($0))] } ?? []
        let extent: [(String, JSONValue)] = [
            ("from", .seconds(story.start ?? model.period.lowerBound)), ("cut", .bool(story.isCut)),
        ]
        return .object(extent + [("events", .array(story.entries.map { $0.detailedJSON }))] + repairs)
    }

    // MARK: Events

    private func events(_ request: HTTPRequest) -> HTTPResponse {
        let events = model.events
        // Browsers send the header when they connect again.
        let start = (request.headers["last-event-id"] ?? request.value("after")).flatMap { Int64($0) } ?? events.last
        let body = HTTPResponse.Body.stream { write in
            var position = start
            try await write(ByteBuffer(string: "retry: 1000\n\n"))
            // A capture has no events, so its stream ends at once.
            while model.isLive, !Task.isCancelled {
                let batch = await events.events(after: position)
                if batch.isGap { try await write(ByteBuffer(string: "data: {\"event\":\"missed\"}\n\n")) }
                // An empty comment shows whether the client is still there.
                try await write(batch.text.readableBytes > 0 ? batch.text : ByteBuffer(string: ":\n\n"))
                position = batch.last
            }
        }
        return HTTPResponse(status: .ok, type: "text/event-stream", body: body)
    }
}

/// The reason why a request to the console failed.
package struct ConsoleProblem: Error {
    package var status: HTTPResponseStatus
    package var reason: String

    package init(_ status: HTTPResponseStatus, _ reason: String) {
        self.status = status
        self.reason = reason
    }

    static var unknownPath: ConsoleProblem { ConsoleProblem(.notFound, "unknown path; see /openapi.json") }

    var response: HTTPResponse {
        var response = HTTPResponse.json(JSONValue.object([("error", .string(reason))]).text)
        response.status = status
        return response
    }
}

/// The parameters that several requests share.
package struct ConsoleQuery: Sendable {
    var time: CaptureTime?
    /// The part of a name to search for; empty for all.
    package var text: String
    package var after: String?
    package var limit = 100
    /// The number of counters that are wanted; nil for all.
    private var top: Int?

    /// - Parameter first: the beginning of the history.
    init(_ request: HTTPRequest, from first: CaptureTime) throws {
        if let at = request.value("at") {
            guard let moment = Moment(at, by: .utc) else {
                throw ConsoleProblem(
                    .badRequest, "'at' is not a time: use HH:MM:SS, YYYY-MM-DD HH:MM:SS or seconds since 1970")
            }
            time = moment.time(from: first)
        }
        text = request.value("q") ?? ""
        after = request.value("after")
        func count(_ name: String) throws -> Int? {
            guard let value = request.value(name) else { return nil }
            guard let count = Int(value), (1...1000).contains(count) else {
                throw ConsoleProblem(.badRequest, "'\(name)' is a number from 1 to 1000")
            }
            return count
        }
        limit = try count("limit") ?? limit
        top = try count("top")
    }

    /// Returns the counters with the highest values, highest first; all in their order unless `top` is given.
    func highest<Record>(_ records: [Record], by value: (Record) -> some Comparable) -> [Record] {
        top.map { Array(records.sorted { value($0) > value($1) }.prefix($0)) } ?? records
    }
}
