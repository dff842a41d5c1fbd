package import BINCapture
package import BINMessages
import BINWire

/// The content of a packet in short phrases, such as `expires in 59 min`.
package struct PacketSummary {
    /// The form in which a field is shown.
    package enum Form {
        case value
        /// The value after a label.
        case label(String)
        /// The text stands for the value 1. Other values are not shown.
        case flag(String)
        /// The time until or since the value, after a verb in the present or in the past tense.
        case time(String, String)
    }

    /// The fields that are shown, the most important first.
    package static let fields: [(name: String, form: Form)] = [
        ("aor", .value), ("user", .value), ("contact", .value), ("command", .value), ("message", .value),
        ("variableName", .value), ("tagName", .value), ("capability", .value), ("gwId", .value), ("carrierId", .value),
        ("setId", .label("set")), ("group", .label("group")), ("uri", .value), ("address", .value), ("attr", .value),
        ("collection", .label("in")), ("neighbourId", .label("link to")), ("expires", .time("expires", "expired")),
        ("callid", .value), ("state", .value), ("statusFlags", .value), ("fromUri", .label("from")),
        ("toUri", .label("to")), ("timeout", .time("ends", "ended")), ("presUri", .value), ("event", .value),
        ("url", .value), ("body", .value), ("relay", .value), ("modName", .value), ("cseq", .label("CSeq")),
        ("lastGeneratedCseq", .label("CSeq")), ("totalChunks", .label("chunks")),
        ("reqNodeList", .flag("asks for nodes")), ("requireReply", .flag("asks for capabilities")),
        ("reqLike", .flag("request")), ("nodeId", .label("node")), ("sourceCluster", .label("from cluster")),
        ("serverId", .label("server")), ("tag", .label("tag")), ("clusterId", .label("cluster")),
    ]
    /// The positions in ``fields``, by the length of the name. Most fields of a packet need no comparison then.
    private static let ranks = (0..<32).map { length in fields.indices.filter { fields[$0].name.utf8.count == length } }
    /// Lists can be long, so they follow the other fields except those that are rarely of interest.
    private static let rankOfLists = rank(of: "nodeId") ?? fields.count

    /// The maximum number of elements that are shown per list.
    package static let shownElements = 3

    /// The phrases of one list, while its fields are read.
    private struct ListText {
        var name: String
        var count = 0
        var elements: [String] = []
    }

    private let time: CaptureTime
    private var phrases: [String] = []
    /// The rank of each phrase, in ascending order.
    private var order: [Int] = []

    /// Returns the phrases for a packet, the most important first. They contain no control characters.
    /// - Parameter time: the time at which the packet was sent.
    package static func phrases(
        for description: PacketDescription, _ bytes: RawSpan, at time: CaptureTime
    ) -> [String] {
        var summary = PacketSummary(time: time)
        if description.candidate?.isCustom == true { return summary.allFields(of: description, bytes) }
        summary.addFields(of: description, bytes)
        summary.add(packets: description.packets)
        return summary.phrases
    }

    private init(time: CaptureTime) {
        self.time = time
        phrases.reserveCapacity(8)
        order.reserveCapacity(8)
    }

    /// Fields of the same rank stay in wire order.
    private mutating func add(_ phrase: String, rank: Int) {
        let index = order.lastIndex { $0 <= rank }.map { $0 + 1 } ?? 0
        phrases.insert(phrase, at: index)
        order.insert(rank, at: index)
    }

    private static func rank(of name: StaticString) -> Int? {
        guard name.utf8CodeUnitCount < ranks.count else { return nil }
        return ranks[name.utf8CodeUnitCount].first { name.equals(fields[$0].name) }
    }

    /// Returns a phrase for each field of a user's message, because their importance is unknown.
    private func allFields(of description: PacketDescription, _ bytes: RawSpan) -> [String] {
        var phrases: [String] = []
        // The open lists and groups, with the number of their elements so far.
        var open: [(count: Int, node: FieldNode)] = []
        func isList(_ node: FieldNode?) -> Bool { node?.kind == .beginList || node?.kind == .beginRecords }
        func brackets(_ node: FieldNode) -> (opening: String, closing: String) {
            if node.form == .optional { return ("none", "") }
            return isList(node) ? ("[", "]") : node.form == .dictionary ? ("", "") : ("{", "}")
        }
        for node in description.nodes where node.kind != .count && node.form != .version {
            var words = ""
            if node.isEnd {
                guard let closed = open.popLast() else { continue }
                words =
                    isList(closed.node) && closed.count > Self.shownElements ? ", …]" : brackets(closed.node).closing
            } else {
                if open.isEmpty { phrases.append("") } else { open[open.count - 1].count += 1 }
                let isInEntry = open.last?.node.kind == .beginRecord && open.last?.node.form == .dictionary
                if open.last?.count ?? 1 > 1 { words = isInEntry ? ": " : ", " }
                if !isList(open.last?.node), !isInEntry { words += "\(node.name)=" }
                words += node.isField ? description.caseName(of: node) ?? value(node, bytes) : brackets(node).opening
            }
            if !open.contains(where: { isList($0.node) && $0.count > Self.shownElements }) {
                phrases[phrases.count - 1] += words
            }
            if !node.isEnd, !node.isField { open.append((0, node)) }
        }
        return phrases
    }

    private mutating func addFields(of description: PacketDescription, _ bytes: RawSpan) {
        var depth = 0
        var list: ListText?
        var capability = ""
        var unsynced: [String] = []
        for node in description.nodes {
            switch node.kind {
            case .beginList, .beginRecords:
                depth += 1
                if depth == 1 { list = ListText(name: node.name.description) }
            case .endList, .endRecords:
                if depth == 1, let list { add(list) }
                depth -= 1
            case .beginRecord:
                if depth == 1 { list?.count += 1 }
            case .endRecord: break
            // Fields of groups are details.
            case .beginGroup: depth += 2
            case .endGroup: depth -= 2
            default:
                if depth == 0 {
                    add(node, bytes)
                } else if depth == 1 {
                    addElement(node, bytes, to: &list)
                } else if node.meaning == .capabilityState {
                    if node.value == 0 { unsynced.append(capability) }
                } else if node.name.equals("capabilityName") {
                    capability = value(node, bytes)
                }
            }
        }
        if !unsynced.isEmpty {
            add("not synced: " + unsynced.joined(separator: ", "), rank: PacketSummary.rankOfLists)
        }
    }

    private mutating func add(_ node: FieldNode, _ bytes: RawSpan) {
        guard let rank = PacketSummary.rank(of: node.name) else { return }
        // A text `body`, such as a presence document, is too long for one line. Undecoded bytes are shown.
        if node.kind == .text, node.name.equals("body") { return }
        let phrase: String
        switch PacketSummary.fields[rank].form {
        case .value: phrase = value(node, bytes)
        case .label(let label):
            let value = value(node, bytes)
            phrase = value.isEmpty ? "" : "\(label) \(value)"
        case .flag(let text): phrase = node.value == 1 ? text : ""
        case .time(let present, let past): phrase = relative(node, present, past)
        }
        if !phrase.isEmpty { add(phrase, rank: rank) }
    }

    /// Adds the name, the id or the counter of a list element.
    private func addElement(_ node: FieldNode, _ bytes: RawSpan, to list: inout ListText?) {
        let isElement = node.name.equals(list?.name ?? "")
        if isElement { list?.count += 1 }
        guard let count = list?.count, count <= PacketSummary.shownElements else { return }
        let (name, value) = (node.name.description, value(node, bytes))
        if isElement || list?.elements.count != count {
            if isElement || PacketSummary.elementNames.contains(name) { list?.elements.append(value) }
        } else if name == "counter" {
            list?.elements[count - 1] += "=" + value
        } else if PacketSummary.elementNames.contains(name), !value.isEmpty {
            list?.elements[count - 1] += "/" + value
        }
    }

    private static let elementNames: Set = [
        "pipeName", "profileName", "nodeId", "aor", "callid", "value", "id", "uri", "address", "attr", "user",
    ]

    private mutating func add(_ list: ListText) {
        // The path of a packet that was not forwarded is its sender.
        if list.name == "path", list.count == 1 { return }
        let name = list.name == "nodeIds" ? "nodes" : list.name
        let elements = list.elements.joined(separator: ", ")
        let phrase =
            switch list.count {
            case 0: "\(name): none"
            case ...PacketSummary.shownElements: "\(name): \(elements)"
            default: "\(list.count) \(name): \(elements), …"
            }
        add(phrase, rank: PacketSummary.rankOfLists)
    }

    /// Adds the message names of the first packets in an envelope.
    private mutating func add(packets: [EnvelopedPacket]) {
        guard !packets.isEmpty else { return }
        var list = ListText(name: "packets", count: packets.count)
        list.elements = packets.prefix(PacketSummary.shownElements).map {
            $0.description.message?.description ?? "type \($0.header.type)"
        }
        add(list)
    }

    // MARK: Values

    private func value(_ node: FieldNode, _ bytes: RawSpan) -> String {
        if let value = FormValue(node, bytes) { return value.text() }
        switch node.kind {
        case .text:
            guard let value = try? node.text.bytes(in: bytes) else { return "" }
            // Only the first line of a SIP message is shown.
            let end = node.meaning == .sipMessage ? value.withUnsafeBytes { $0.firstIndex { $0 < 0x20 } } : nil
            return FieldText.shown(value.extracting(0..<(end ?? value.byteCount)))
        case .bytes:
            guard let value = try? node.text.bytes(in: bytes), !value.isEmpty else { return "0 bytes" }
            return
                "\(node.length) bytes: \(value.extracting(first: 32).array.hexadecimal)\(node.length > 32 ? "…" : "")"
        default: if node.isUnsigned { return "\(UInt64(bitPattern: node.value))" }
        }
        if let names = node.meaning.flagNames?.names(in: Int32(truncatingIfNeeded: node.value)) {
            if !names.isEmpty { return names.joined(separator: " ") }
            return node.meaning == .dispatcherFlags ? "active" : "enabled"
        }
        guard let name = node.meaning.name(of: node.value) else { return "\(node.value)" }
        return switch node.meaning {
        case .dialogState: "dialog \(name)"
        case .entityState: "entity \(name)"
        default: name
        }
    }

    /// Returns a phrase such as `expires in 59 min` or `expired 5 s ago`; an empty one if the field does not tell a time.
    private func relative(_ node: FieldNode, _ present: String, _ past: String) -> String {
        let now = time.nanosecondsSinceEpoch / 1_000_000_000
        switch node.meaning {
        case .unixTime where node.value > 10:
            let (seconds, overflow) = node.value.subtractingReportingOverflow(now)
            if overflow { return "" }
            let interval = PacketSummary.interval(seconds.magnitude)
            return seconds < 0 ? "\(past) \(interval) ago" : "\(present) in \(interval)"
        case .unixTime: return node.value == 0 ? "never \(present)" : past
        case .seconds where node.value > 0: return "\(present) in \(PacketSummary.interval(node.value.magnitude))"
        default: return ""
        }
    }

    /// Returns a number of seconds, rounded to a unit that suits it.
    private static func interval(_ seconds: UInt64) -> String {
        func rounded(_ unit: UInt64) -> UInt64 { seconds / unit + (seconds % unit >= unit / 2 ? 1 : 0) }
        return switch seconds {
        case ..<90: "\(seconds) s"
        case ..<5400: "\(rounded(60)) min"
        case ..<129_600: "\(rounded(3600)) h"
        default: "\(rounded(86_400)) d"
        }
    }
}
