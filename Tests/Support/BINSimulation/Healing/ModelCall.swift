import BINMessages
import BINWire

/// One dialog of a ``ModelServer``.
package struct ModelCall: Hashable, Sendable {
    package let callID: String
    /// The number of times that the call has passed the cluster before. The route set tells it, which no update changes.
    package var passage = 0
    package var number: Int32 = 0
    package var cseq = 1
    package var isPinged = false
    /// The Unix times of the start and of the timeout; 0 for no timeout.
    package var start: Int64 = 0
    package var timeout: Int64 = 0
    package var variables: [String: String] = [:]

    private static let pingFlag: Int32 = 1 << 5

    package init(_ callID: String, tag: String? = nil) {
        self.callID = callID
        variables["dlgX_shtag"] = tag
    }

    init(_ state: DialogState, in packet: [UInt8]) {
        func text(_ text: Text) -> String { String(decoding: packet[text.range], as: UTF8.self) }
        callID = text(state.callID)
        passage = state.caller.routeSet.range.count
        number = state.hashID
        cseq = Int(text(state.caller.cseq)) ?? 0
        isPinged = state.flags & Self.pingFlag != 0
        start = Int64(state.startTime)
        timeout = Int64(state.timeout)
        for record in DialogText.records(packet.span.bytes.extracting(state.variables.range), .typed) ?? [] {
            variables[String(wire: record.name)] = String(wire: record.value)
        }
    }

    var tag: String? { variables["dlgX_shtag"] }

    func packet(ends: Bool = false, routing: Routing) -> [UInt8] {
        var texts = TextArena()
        func add(_ text: String) -> Text { texts.add(Array(text.utf8)) }
        guard !ends else {
            var deleted = DialogDeleted()
            deleted.callID = add(callID)
            deleted.fromTag = add("a")
            deleted.toTag = add("b")
            deleted.hashID = number
            return deleted.packet(in: .l, texts: texts.bytes, routing: routing) ?? []
        }
        var updated = DialogUpdated()
        updated.content.callID = add(callID)
        updated.content.fromTag = add("a")
        updated.content.toTag = add("b")
        updated.content.caller.cseq = add("\(cseq)")
        updated.content.caller.routeSet = add(String(repeating: "r", count: passage))
        updated.content.hashID = number
        updated.content.state = 4
        updated.content.flags = isPinged ? Self.pingFlag : 0
        updated.content.startTime = Int32(start)
        updated.content.timeout = Int32(timeout)
        let records = variables.sorted(by: <).map { DialogText.Record(name: Array($0.utf8), value: Array($1.utf8)) }
        updated.content.variables = texts.add(DialogText.write(records, .typed))
        return updated.packet(in: .l, texts: texts.bytes, routing: routing) ?? []
    }
}
