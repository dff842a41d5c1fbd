import BINAnalysis
package import BINFormats
import BINMessages
import BINReplica
import ServerFacts

extension ClusterPicture.Node {
    func json(host: String?) -> JSONValue {
        [
            "id": .of(id), "name": .string(name), "address": address.map { .string($0) } ?? .null,
            "host": host.map { .string($0) } ?? .null,
            "releases": releases == .all ? .null : .string("\(releases)"), "running": .bool(isRunning),
            "capabilities": .array(
                capabilities.sorted { $0.key < $1.key }.map { name, isSynced -> JSONValue in
                    ["name": .string(name), "synced": .bool(isSynced)]
                }),
        ]
    }
}

extension ClusterPicture.Link {
    var json: JSONValue {
        [
            "nodes": [.of(pair.from), .of(pair.to)], "state": .string(state.rawValue),
            "roundTrip": roundTrip.map { .number("\($0)") } ?? .null,
        ]
    }
}

extension AddressOwner {
    var json: JSONValue {
        [
            "address": .string("\(address)"), "tag": tag.map { .string($0) } ?? .null,
            "nodes": .array(nodes.map { .of($0) }),
        ]
    }
}

extension ClusterPicture.Tag {
    var json: JSONValue { ["name": .string(name), "nodes": .array(nodes.map { .of($0) })] }
}

extension ClusterData.Node {
    func counts(isComplete: Bool) -> JSONValue {
        [
            "node": .of(id), "contacts": .of(contacts.count), "dialogs": .of(dialogs.count),
            "complete": .bool(isComplete),
        ]
    }
}

extension ProfileRecord {
    /// - Parameter destinations: the URIs of the destinations of `load_balancer`, by row id.
    func json(among destinations: [Int: String]) -> JSONValue {
        let load = BalancerLoad(profile: profile, value: value).map { [("load", $0.json(among: destinations))] }
        let value: JSONValue = value.map { .string($0) } ?? .null
        return .object(
            [("profile", .string(profile)), ("value", value), ("count", .of(total)), ("nodes", .counts(nodes))]
                + (load ?? []))
    }
}

extension PipeRecord {
    var json: JSONValue {
        [
            "pipe": .string(name), "limit": .of(limit), "count": .of(total), "nodes": .counts(nodes),
            "algorithm": algorithm.scriptName.map { .string($0) } ?? .null,
        ]
    }

    /// The count as a multiple of the limit.
    var load: Double { Double(total) / Double(max(1, limit)) }
}

extension ClusterData.HeldContact {
    /// The fields of the contact as `inspect --json` names them, and the nodes that have it.
    package var json: JSONValue {
        let differences = differences.sorted { $0.key < $1.key }.map { node, fields -> JSONValue in
            ["node": .of(node), "fields": .array(fields.map { .string($0.rawValue) })]
        }
        return ListedRecord(contact, node: "\(sender)").object(
            with: [
                ("nodes", .array(nodes.map { .of($0) })), ("missing", .array(missing.map { .of($0) })),
                ("differences", .array(differences)),
            ])
    }
}

extension ClusterData.HeldDialog {
    package var json: JSONValue {
        ListedRecord(dialog, node: "\(dialog.sender)").object(
            with: [("nodes", .array(nodes.map { .of($0) })), ("missing", .array(missing.map { .of($0) }))])
    }
}

extension ListedRecord {
    /// The JSON object of a record from a store, which does not say which nodes have the record.
    var storedJSON: JSONValue {
        object(with: [("node", .null), ("nodes", .array([])), ("missing", .array([])), ("differences", .array([]))])
    }

    /// Returns the JSON object of the record with further entries.
    fileprivate func object(with members: [(name: String, value: JSONValue)]) -> JSONValue {
        .verbatim("\(object.text.dropLast()),\(JSONValue.object(members).text.dropFirst())")
    }
}

extension JSONValue {
    /// Returns the counts of nodes as a list, because the keys of an object would have to be texts.
    static func counts(_ nodes: [Int32: Int]) -> JSONValue {
        .array(
            nodes.sorted { $0.key < $1.key }.map { node, count -> JSONValue in ["node": .of(node), "count": .of(count)]
            })
    }
}
