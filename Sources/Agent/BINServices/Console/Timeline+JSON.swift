package import BINAnalysis
import BINCapture
package import BINFormats
import BINMessages
import BINReplica
import BINWire

extension ListedRecord {
    /// Creates a record from the message that mentions a user or call.
    package init(_ mention: Timeline.Mention) { self.init(bytes: mention.bytes, fields: mention.fields) }
}

extension Timeline.Entry {
    package var json: JSONValue { .object(members) }

    /// The JSON object with the position and the readable value of each field, and with all bytes of the packet.
    var detailedJSON: JSONValue {
        guard case .packet(let mention) = event else { return json }
        let source = mention.bytes.span.bytes
        var rows: [JSONValue] = []
        for field in mention.fields {
            let output = OutputBuffer(descriptor: -1, flushThreshold: 256)
            FieldText(output: output, clock: .utc).value(field, source)
            rows.append([
                "name": .string(field.name.description), "value": .string(output.string), "offset": .of(field.offset),
                "length": .of(field.length),
            ])
        }
        return .object(members + [("rows", .array(rows)), ("bytes", .string(mention.bytes.hexadecimal))])
    }

    private var members: [(name: String, value: JSONValue)] {
        var members: [(name: String, value: JSONValue)] = [("time", .seconds(time))]
        switch event {
        case .expiry: break
        case .restart(let node): members.append(("restarted", .string(node.name)))
        case .packet(let mention):
            members += [
                ("source", .string(mention.connection.source)),
                ("destination", .string(mention.connection.destination)),
                ("from", .string(mention.route.sender.name)),
                ("to", mention.route.receiver.map { .string($0.name) } ?? .null),
                ("capability", .string(mention.capability)), ("message", .string(mention.message)),
                ("fields", ListedRecord(mention).object),
            ]
        }
        return members + [("changes", .array(effects.map(\.json)))]
    }
}

extension Timeline.Effect {
    fileprivate var json: JSONValue {
        var members: [(name: String, value: JSONValue)] = [
            ("node", .string(node.name)), ("subject", .string(change.subject.word)),
        ]
        if let name { members.append(("name", .string(name))) }
        members.append(("action", .string(change.action.word)))
        if let reason = change.action.reason { members.append(("reason", .string("\(reason)"))) }
        return .object(members)
    }
}
