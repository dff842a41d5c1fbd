import BINFormats
package import BINGossip
import BINMessages
package import BINNode
package import BINWeb
import BINWire
import NIOCore
import NIOHTTP1
import Scheduling

/// The web page and the HTTP API of a gossip member.
///
/// | request | response |
/// |---|---|
/// | `GET /` | the web page |
/// | `GET /members`, `/owners`, `/state` | a JSON object; `/state?key=K` returns only that key |
/// | `GET /state/KEY` | the bare value; status 404 without one, and 410 if only nodes that are down have one |
/// | `PUT /state/KEY` | sets a key of this node to the request body, for `?lifetime=SECONDS`; `DELETE /state/KEY` deletes it |
/// | `GET /events` | a stream of server-sent events; `?packets=1` adds sent and received packets |
/// | `GET /metrics` | the metrics in the text format of Prometheus |
/// | `GET /healthz` | status 200 if the node has the state of the cluster or is its first member, otherwise 503 |
///
/// `?node=N`, `?site=NAME` and `?group=NAME` limit `/members`, `/state` and `GET /state/KEY` to some members.
package struct GossipSite: Sendable {
    let node: GossipNode
    private let configuration: GossipConfiguration
    private let metrics: PrometheusRegistry?
    /// Whether a change of a key also ends the values of other nodes, and leaves the keys of agents and failover alone.
    package var replaces = false

    package init(_ node: GossipNode, _ configuration: GossipConfiguration, metrics: PrometheusRegistry? = nil) {
        self.node = node
        self.configuration = configuration
        self.metrics = metrics
    }

    /// Returns the site of a member that another service runs.
    package init(beside node: GossipNode) {
        self.init(node, node.settings)
        replaces = true
    }

    package static let routes = [HTTPRoute(.GET, "/", needs: .status)] + memberRoutes + [.metrics, .health]

    /// The routes that a failover node leaves to this site.
    static let memberRoutes = [
        HTTPRoute(.GET, GossipRoute.members, needs: .status),
        HTTPRoute(.GET, GossipRoute.owners, needs: .status),
        HTTPRoute(.GET, GossipRoute.state, needs: .records),
        HTTPRoute(.GET, GossipRoute.values + "{key}", needs: .records),
        HTTPRoute(.PUT, GossipRoute.values + "{key}", needs: .write),
        HTTPRoute(.DELETE, GossipRoute.values + "{key}", needs: .write),
        HTTPRoute(.GET, GossipRoute.events, needs: .records),
    ]

    /// Answers a request. Unknown paths get status 404.
    @Sendable package func respond(_ request: HTTPRequest) async -> HTTPResponse {
        if let refusal = await Self.routes.refusal(of: request) { return refusal }
        let wanted = request.value("node")
        guard wanted == nil || wanted.flatMap({ Int32($0) }) != nil else {
            return .text(.badRequest, "node must be a number")
        }
        let selection = MemberSelection(
            node: wanted.flatMap { Int32($0) }, site: request.value("site"), group: request.value("group"))
        if request.path.hasPrefix(GossipRoute.values) {
            let key = Array(request.path.utf8.dropFirst(GossipRoute.values.utf8.count))
            return request.method == .GET ? await value(of: key, selection) : await change(key, request)
        }
        switch request.path {
        case "/":
            return HTTPResponse(
                status: .ok, type: "text/html; charset=utf-8", body: .bytes(PackageResources.GossipPage_html))
        case GossipRoute.members: return await members(selection)
        case GossipRoute.owners: return .json(await owners())
        case GossipRoute.state: return await state(request.value("key").map { Array($0.utf8) }, selection)
        case GossipRoute.events: return events(withPackets: request.value("packets") == "1")
        case "/metrics":
            guard let metrics else { return .text(.notFound, "this node has no metrics") }
            return .metrics(metrics)
        default:
            return await node.isReady
                ? .text(.ok, "ok") : .text(.serviceUnavailable, "no neighbour has sent the state of the cluster yet")
        }
    }

    private func members(_ selection: MemberSelection) async -> HTTPResponse {
        let members = await node.members
        let nodes = await node.read { member, _ in member.nodes(in: selection) }
        let known = Set(members.map(\.node))
        let observed = GossipObservation.all(in: members).filter {
            !known.contains($0.node) && $0.node == selection.node ?? $0.node && selection.site ?? selection.group == nil
        }
        let values: [(name: String, value: JSONValue)] = [
            ("cluster", .of(configuration.cluster)), ("node", .of(configuration.node)),
            ("generation", .of(await node.generation)), ("joined", .bool(await node.hasJoined)),
        ]
        return .json(values, "members") { append in
            for id in nodes {
                guard let member = await node.info(of: id) else { continue }
                try await append(json(member))
            }
            for observation in observed {
                try await append(
                    .object([
                        ("node", .of(observation.node)), ("status", .string(observation.isUp ? "alive" : "down")),
                        ("url", .string(observation.url)), ("observed", .bool(true)),
                        ("by", .array(observation.observers.map { .of($0) })),
                    ]))
            }
        }
    }

    private func json(_ member: GossipMember.Info) -> JSONValue {
        .object([
            ("node", .of(member.node)), ("status", .string("\(member.status)")),
            ("url", member.url.map { .string($0.description) } ?? .null),
            ("site", .of(bytes: member.value(GossipKey.site) ?? [])),
            ("rack", .of(bytes: member.value(GossipKey.rack) ?? [])), ("generation", .of(member.generation)),
            ("incarnation", .of(member.incarnation)), ("version", .of(member.version)),
            ("phi", member.phi.map { .number("\(($0 * 100).rounded() / 100)") } ?? .null),
            (
                "groups",
                .array((member.value(GossipKey.groups) ?? []).split(separator: 32).map { .of(bytes: Array($0)) })
            ),
            ("self", .bool(member.node == configuration.node)), ("observed", .bool(false)),
        ])
    }

    private func owners() async -> String {
        let flags = await node.owners.map { flag, owner in
            JSONValue.object([
                ("flag", .of(bytes: flag.name.bytes)),
                ("policy", .string(flag.isExternal ? "external" : flag.policy.rawValue)),
                ("preferred", .array(flag.preferred.map { .of($0) })), ("owner", owner.map { .of($0.node) } ?? .null),
                ("fence", owner.map { .string("\($0.fence)") } ?? .null),
            ])
        }
        return JSONValue.object([("node", .of(configuration.node)), ("flags", .array(flags))]).text
    }

    private func events(withPackets: Bool) -> HTTPResponse {
        let node = node
        let pieces = AsyncStream<ByteBuffer>(bufferingPolicy: .bufferingOldest(1024)) { continuation in
            let events = node.events()
            let changes = [node.stateChanges(), node.changesOfTables()]
            let packets = withPackets ? node.packets() : nil
            let task = Task {
                continuation.yield(ByteBuffer(string: ": events of node \(configuration.node)\n\n"))
                await withDiscardingTaskGroup { group in
                    group.addTask {
                        for await event in events {
                            if case .stateChanged = event.event { continue }
                            let report = event.event.report
                            continuation.send(report.name, report.values, event.time)
                        }
                        // The loop above ends when the node stops.
                        continuation.finish()
                    }
                    for stream in changes {
                        group.addTask {
                            for await change in stream { continuation.send("state", change.report.values, nil) }
                        }
                    }
                    if let packets {
                        group.addTask {
                            for await packet in packets {
                                continuation.send(
                                    "packet",
                                    [
                                        ("sent", .bool(packet.isSent)), ("message", .string(packet.kind.name)),
                                        ("peer", .string(packet.peer)), ("bytes", .of(packet.bytes)),
                                        ("stream", .bool(packet.isStream)),
                                    ], packet.time)
                            }
                        }
                    }
                    group.addTask {
                        // Empty comments reveal closed connections, and keep proxies from closing an idle stream.
                        while !Task.isCancelled {
                            try? await Task.wait(for: .seconds(5))
                            continuation.yield(ByteBuffer(string: ": \n\n"))
                        }
                    }
                }
            }
            continuation.onTermination = { _ in task.cancel() }
        }
        let body = HTTPResponse.Body.stream { write in
            for await piece in pieces { try await write(piece) }
        }
        return HTTPResponse(status: .ok, type: "text/event-stream", body: body)
    }
}

extension AsyncStream<ByteBuffer>.Continuation {
    /// Sends a server-sent event whose data is a JSON object.
    fileprivate func send(_ event: String, _ values: [(name: String, value: JSONValue)], _ time: Instant?) {
        var members: [(name: String, value: JSONValue)] = []
        if let time { members.append(("time", .of(time.unixSeconds))) }
        members.append(("event", .string(event)))
        yield(ByteBuffer(string: "data: \(JSONValue.object(members + values).text)\n\n"))
    }
}

extension GossipMember.Info {
    package func value(_ key: [UInt8]) -> [UInt8]? { state.first { $0.key == key }?.value }
}
