import BINMessages
package import BINReplica
import BINWire

package typealias JSONMembers = [(name: String, value: JSONValue)]

extension ClusterChange {
    /// The change as `watch --json` prints it.
    package var members: JSONMembers {
        var members: JSONMembers = []
        members.reserveCapacity(8)
        members.append(("change", .string(name.rawValue)))
        if case .stale(let gap) = self {
            members += [("reason", .string(gap.reason)), ("node", gap.node.map { .of($0) } ?? .null)]
        }
        guard let record else { return members }
        members.append(("kind", .string(record.kind.rawValue)))
        members.append(("id", .array(record.id.parts.map { .string($0) })))
        members.append((record.kind.rawValue, record.object))
        return members
    }
}

extension ClusterRecord {
    package var object: JSONValue {
        switch self {
        case .contact(let contact): ListedRecord(contact, node: nil).object
        case .dialog(let dialog): ListedRecord(dialog, node: nil).object
        case .pipe(let pipe): .object(pipe.columns + Self.counts(pipe.total, pipe.nodes))
        case .profile(let count):
            .object(
                [("profile", .wire(count.profile)), ("value", count.value.map(JSONValue.wire) ?? .null)]
                    + Self.counts(count.total, count.nodes))
        }
    }

    /// Returns the members `count` and `nodes` of a counter.
    package static func counts(_ total: Int?, _ counts: [Int32: Int], names: [Int32: String] = [:]) -> JSONMembers {
        [("count", total.map { .of($0) } ?? .null), ("nodes", NodeCounts.object(counts, names: names))]
    }
}

extension PipeRecord {
    package var columns: JSONMembers {
        let word = Meaning.algorithm.name(of: Int64(algorithm.rawValue))
        return [
            ("pipe", .wire(name)), ("algorithm", word.map { .string($0) } ?? .of(algorithm.rawValue)),
            ("limit", .of(limit)), ("flags", .array(FlagNames.pipe.names(in: flags.rawValue).map { .string($0) })),
        ]
    }
}

extension JSONValue {
    /// Returns a string, or `{"hex": …}` if its bytes in packets are not UTF-8.
    fileprivate static func wire(_ text: String) -> JSONValue { .of(bytes: text.wireBytes) }
}
