package import BINFormats
import BINMessages
import BINReplica
import BINWire
import ManagementProtocol

// The JSON of the agents' API, which the library for C also gives.

extension JSONValue {
    fileprivate static func seconds(_ time: ReplicaTime) -> JSONValue {
        .number("\(time.seconds).\(String(1000 + time.milliseconds % 1000).dropFirst())")
    }

    static func wire(_ text: String?) -> JSONValue { text.map { .of(bytes: $0.binBytes) } ?? .null }

    /// Returns a member that is a text, also with bytes that are not UTF-8.
    func wire(_ name: String) -> String? { self[name]?.bytes.map(String.init(binBytes:)) }

    fileprivate var time: ReplicaTime? {
        Double(text).flatMap { UInt64(exactly: ($0 * 1000).rounded()) }.map(ReplicaTime.init(milliseconds:))
    }
}

extension DetailedChange {
    /// The members of `watch --json`, and the details that are known.
    package var json: JSONValue {
        var members = change.members
        members.append(("time", .seconds(time)))
        if let notBefore { members.append(("not_before", .seconds(notBefore))) }
        if let node, record != nil { members.append(("node", .of(node))) }
        if wasFound { members.append(("found", .bool(true))) }
        if isReplaced { members.append(("replaced", .bool(true))) }
        if isReset { members.append(("reset", .bool(true))) }
        if let eventID { members.append(("event", .string(eventID))) }
        if let missing {
            members.append(("missing", ["from": .seconds(missing.lowerBound), "until": .seconds(missing.upperBound)]))
        }
        if let cursor { members.append(("cursor", .string("\(cursor)"))) }
        guard let previous else { return .object(members) }
        if case .added = change { members.append(("replaces", .array(previous.id.parts.map { .string($0) }))) }
        return .object(members + [("previous", previous.object)])
    }
}

extension ClusterStatus {
    package var members: JSONMembers {
        let servers: [JSONValue] = servers.map { server in
            [
                "id": .of(server.id), "state": .string(server.state.rawValue), "address": .wire(server.address),
                "release": .wire(server.release.map { "\($0)" }),
                "tags": server.tags.map { .array($0.map(JSONValue.wire)) } ?? .null,
            ]
        }
        return [("servers", .array(servers)), ("current", .bool(isCurrent)), ("reason", .wire(gap?.reason))]
    }

    init?(json: JSONValue) {
        guard let items = json["servers"]?.array else { return nil }
        let servers = items.map { item in
            var server = Server(id: item["id"]?.int32 ?? 0, state: .init(rawValue: item.text(of: "state")))
            (server.address, server.release) = (item.wire("address"), item.wire("release").flatMap { Release($0) })
            server.tags = item["tags"]?.array?.compactMap(\.bytes).map(String.init(binBytes:))
            return server
        }
        self.init(servers: servers, gap: json["current"] == .bool(true) ? nil : ClusterGap(json.wire("reason") ?? ""))
    }
}

extension ClusterSignal {
    package var json: JSONValue {
        var members: JSONMembers = [("signal", .string(kind.rawValue)), ("node", node.map { .of($0) } ?? .null)]
        if let reason { members.append(("reason", .string(reason))) }
        if let message {
            members += [
                ("text", .wire(message.text)), ("tag", .wire(message.tag)), ("request", .bool(message.isRequest)),
            ]
        }
        if let gateway {
            members += [("module", .string(gateway.module)), ("partition", .wire(gateway.partition))]
            members += [("set", .of(gateway.set)), ("name", .wire(gateway.name))]
            members.append(("state", .string(gateway.state.rawValue)))
        }
        if let entry {
            members += [("collection", .wire(entry.collection)), ("key", .wire(entry.key))]
            members += [("value", .wire(entry.value)), ("expires", entry.expires.map(JSONValue.seconds) ?? .null)]
        }
        return .object(members)
    }

    init?(json: JSONValue) {
        func text(_ name: String) -> String { json.wire(name) ?? "" }
        guard let name = json["signal"]?.string else { return nil }
        self.init(kind: Kind(rawValue: name), node: json["node"]?.int32, reason: json["reason"]?.string)
        switch kind {
        case .message:
            message = Message(
                node: node ?? 0, text: text("text"), tag: text("tag"), isRequest: json["request"] == .bool(true))
        case .gateway:
            gateway = Gateway(
                module: text("module"), partition: text("partition"), set: json["set"]?.int32 ?? 0, name: text("name"),
                state: .init(rawValue: text("state")))
        case .cache:
            entry = CacheEntry(
                collection: text("collection"), key: text("key"), value: json.wire("value"),
                expires: json["expires"]?.time)
        default: break
        }
    }
}

extension ClusterError {
    var json: JSONValue {
        [
            "error": .string(description), "kind": .string(kind.rawValue), "nodes": .array(nodes.map { .of($0) }),
            "down": .bool(isDown),
        ]
    }

    package init?(json bytes: [UInt8]) {
        guard let object = try? JSONParser.parse(bytes), let text = object["error"]?.string,
            let kind = object["kind"]?.string
        else { return nil }
        self.init(
            Kind(rawValue: kind) ?? .unavailable, text.printable,
            nodes: object["nodes"]?.array?.compactMap(\.int32) ?? [])
        isDown = object["down"] == .bool(true)
    }
}

extension OwnCount {
    package var json: JSONValue {
        // The reader removes one `/b`, so a name that still ends with it needs a second one.
        func name(_ text: String) -> JSONValue { .wire(text.withoutReplicationSuffix == text ? text : text + "/b") }
        return switch self {
        case .profile(let count):
            ["profile": name(count.profile), "value": .wire(count.value), "count": .of(count.count)]
        case .pipe(let pipe):
            [
                "pipe": name(pipe.name), "count": .of(pipe.count), "limit": .of(pipe.limit),
                "algorithm": .wire(pipe.algorithm.scriptName),
            ]
        }
    }

    init(json: JSONValue) throws(ClusterError) {
        let settings = try Settings(json, known: ["profile", "value", "pipe", "count", "limit", "algorithm"])
        let (count, limit): (Int?, Int?) = (try settings.number("count"), try settings.number("limit"))
        if let count, let profile = try settings.text("profile") {
            try self.init(profile: profile, value: try settings.text("value"), count: count)
        } else if let count, let limit, let pipe = try settings.text("pipe") {
            try self.init(
                pipe: pipe, count: count, limit: limit, try PipeAlgorithm(word: try settings.text("algorithm")))
        } else {
            throw ClusterError(.invalidSetting, "a count needs profile and count, or pipe, count and limit")
        }
    }
}

extension PipeAlgorithm {
    /// - Parameter word: its name in scripts; nil for TAILDROP.
    package init(word: String?) throws(ClusterError) {
        guard let algorithm = Self.allCases.first(where: { $0.scriptName == word?.uppercased() ?? "TAILDROP" }) else {
            let names = Self.allCases.compactMap(\.scriptName).joined(separator: ", ")
            throw ClusterError(.invalidSetting, "the algorithms are \(names)")
        }
        self = algorithm
    }
}
