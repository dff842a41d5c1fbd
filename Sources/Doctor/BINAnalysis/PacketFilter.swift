package import BINCapture
import BINFormats
package import BINMessages
package import BINWire
import Phrases
import Synchronization

/// A filter for packets.
///
/// A term is `key operator value`: `aor=alice`, `message=contact-insert|contact-update`, `cseq>=10`, `contact~10.0.0.`.
/// `&&`, `||`, `!` and parentheses combine terms. Keys are `capability`, `message`, `type`, `version`, `layout`, `length`,
/// `node` (any node that the packet names), `cluster`, `source`, `destination`, `time` (when the packet was sent) and every
/// field name. Case, `-` and `_` in keys are ignored. With `=`, a `*` in the value stands for any text, and `|` separates
/// alternatives. Times are written as `2026-11-22 12:01:56` or `12:01:56`, in local time unless a zone such as `+01` or
/// `Z` follows.
///
/// The fields of a schema compare by their type. An element has the name of its list, optional or dictionary. For the
/// dictionary `tags`, `tagsKey` stands for the keys and `tagsCount` for their number. An absent optional equals `none`.
package struct PacketFilter: Sendable {
    /// The error for an invalid filter expression.
    package struct SyntaxError: Error, CustomStringConvertible {
        package let description: String
    }

    private indirect enum Expression: Sendable {
        case term(Term)
        case not(Expression)
        case all([Expression])
        case any([Expression])

        func holds(_ holds: (Term) -> Bool) -> Bool {
            switch self {
            case .term(let term): holds(term) != (term.comparison == .notEqual)
            case .not(let expression): !expression.holds(holds)
            case .all(let expressions): expressions.allSatisfy { $0.holds(holds) }
            case .any(let expressions): expressions.contains { $0.holds(holds) }
            }
        }
    }

    /// The keys that terms may have: those of packets, and the names of all fields of a catalogue.
    private struct Keys {
        let names: [String]
        let normalised: Set<String>
        /// The forms of the fields with each normalised name.
        let forms: [String: Set<FieldForm>]
        /// The normalised names of the fields that are only compared as numbers, and of those that never are.
        let numbers: Set<String>
        let texts: Set<String>
        /// The normalised names of the fields that are times.
        let times: Set<String>
        /// The normalised names of the numbers that each key can have, such as `taildrop`.
        let words: [String: [String]]

        static let declared = Keys(Catalogue.declared.candidates)

        init(_ messages: [MessageCandidate]) {
            let fields = messages.flatMap(\.fields).flatMap(\.flattened).filter {
                $0.children.isEmpty || $0.isContainer
            }
            let counts = fields.filter(\.isContainer).map { $0.name + "Count" }
            names = PacketKey.allCases.map(\.rawValue) + Set(fields.map(\.name) + counts).sorted()
            forms = Dictionary(
                fields.filter { $0.form != .plain }.map { (PacketFilter.normalised($0.name), [$0.form]) },
                uniquingKeysWith: { $0.union($1) })
            normalised = Set(names.map(PacketFilter.normalised))
            let named = Dictionary(grouping: fields) { PacketFilter.normalised($0.name) }
            let headerNumbers = ["type", "version", "length", "node", "cluster", "source", "destination"]
            // Only a user's field can hide these keys of packets.
            let hiding = messages.filter(\.isCustom).flatMap(\.fields).flatMap(\.flattened)
                .map { PacketFilter.normalised($0.name) }
            numbers = Set(named.keys + headerNumbers).filter { named[$0, default: []].allSatisfy(\.isOnlyNumber) }
                .subtracting(["capability", "message", "layout", "time"])
                .union(Set(["version", "length", "node", "source", "destination"]).subtracting(hiding))
            times = Set(named.filter { $1.contains { $0.meaning == .unixTime } }.keys + ["time"])
            words = named.mapValues { $0.flatMap { $0.meaning.numberNames?.names ?? [] }.map(PacketFilter.normalised) }
            texts = Set(named.filter { $1.allSatisfy(\.isNeverNumber) }.keys + ["capability", "message", "layout"])
        }
    }

    private final class Doubt: Sendable {
        let key = Mutex<String?>(nil)
    }

    private var expressions: [Expression] = []
    private let doubt = Doubt()

    /// The latest key for which a comparison such as `>` met a text instead of a number.
    package var unorderedKey: String? { doubt.key.withLock { $0 } }

    /// Whether the filter has no terms, so that every packet passes.
    package var isEmpty: Bool { expressions.isEmpty }

    /// - Parameter texts: the filter expressions. A packet must match all of them.
    package init(_ texts: [String]) throws(SyntaxError) { try self.init(texts, catalogue: .declared) }

    package init(_ texts: [String], catalogue: Catalogue) throws(SyntaxError) {
        guard !texts.isEmpty else { return }
        let keys = catalogue.candidates.contains(where: \.isCustom) ? Keys(catalogue.candidates) : .declared
        for text in texts {
            var rest = Substring(text)
            expressions.append(try PacketFilter.alternatives(&rest, keys, depth: 0))
            guard rest.isEmpty else {
                throw SyntaxError(description: "in the filter '\(text)', '&&' or '||' is missing after ')'")
            }
        }
    }

    // MARK: Parsing

    private static func alternatives(_ rest: inout Substring, _ keys: Keys, depth: Int) throws(SyntaxError)
        -> Expression
    {
        var parts = [try conjunction(&rest, keys, depth: depth)]
        while skip(["||", " or "], &rest) { parts.append(try conjunction(&rest, keys, depth: depth)) }
        return parts.count == 1 ? parts[0] : .any(parts)
    }

    private static func conjunction(_ rest: inout Substring, _ keys: Keys, depth: Int) throws(SyntaxError) -> Expression
    {
        var parts = [try factor(&rest, keys, depth: depth)]
        while skip(["&&", " and "], &rest) { parts.append(try factor(&rest, keys, depth: depth)) }
        return parts.count == 1 ? parts[0] : .all(parts)
    }

    private static func factor(_ rest: inout Substring, _ keys: Keys, depth: Int) throws(SyntaxError) -> Expression {
        rest = rest.drop(while: \.isWhitespace)
        guard depth < 32 else { throw SyntaxError(description: "the filter has more than 32 nested parentheses") }
        if skip(["!"], &rest) { return .not(try factor(&rest, keys, depth: depth + 1)) }
        guard skip(["("], &rest) else { return .term(try term(termText(&rest, depth: depth), keys)) }
        let expression = try alternatives(&rest, keys, depth: depth + 1)
        guard skip([")"], &rest) else { throw SyntaxError(description: "the filter has a '(' without ')'") }
        // Keeps a space before a word such as "and", which needs it.
        if let next = rest.firstIndex(where: { !$0.isWhitespace }), !rest[next...].hasPrefix("and "),
            !rest[next...].hasPrefix("or ")
        {
            rest = rest[next...]
        }
        return expression
    }

    private static func skip(_ words: [String], _ rest: inout Substring) -> Bool {
        guard let word = words.first(where: { rest.hasPrefix($0) }) else { return false }
        rest = rest.dropFirst(word.count)
        return true
    }

    /// Removes a term from the beginning of `rest`, and returns its text.
    private static func termText(_ rest: inout Substring, depth: Int) -> String {
        var isQuoted = false
        var end = rest.startIndex
        while end < rest.endIndex {
            if rest[end] == "\"" { isQuoted.toggle() }
            let tail = rest[end...]
            if !isQuoted {
                if ["&&", "||", " and ", " or "].contains(where: { tail.hasPrefix($0) }) { break }
                if depth > 0, rest[end] == ")" { break }
            }
            end = rest.index(after: end)
        }
        defer { rest = rest[end...] }
        return String(rest[..<end])
    }

    private static func term(_ text: String, _ keys: Keys) throws(SyntaxError) -> Term {
        let characters = Array(text)
        for index in characters.indices {
            let rest = String(characters[index...])
            guard let comparison = Comparison.allCases.first(where: { rest.hasPrefix($0.rawValue) }) else { continue }
            let name = trimmed(String(characters[..<index]))
            guard !name.isEmpty else { break }
            let key = normalised(name)
            guard keys.normalised.contains(key) else {
                let nearest = name.nearest(in: keys.names).map { "did you mean '\($0)'?" }
                throw SyntaxError(
                    description: "filters have no key '\(name)': "
                        + (nearest
                            ?? "there are \(PacketKey.allCases.map(\.rawValue).joined(separator: ", ")), and the fields in inspect --json")
                )
            }
            var value = trimmed(String(rest.dropFirst(comparison.rawValue.count)))
            var alternatives = [value]
            if value.count >= 2, value.hasPrefix("\""), value.hasSuffix("\"") {
                value = String(value.dropFirst().dropLast())
                alternatives = [value]
            } else if comparison == .equal || comparison == .same || comparison == .notEqual {
                alternatives = value.split(separator: "|", omittingEmptySubsequences: false).map(String.init)
            }
            let isOrdering = [.less, .greater, .atLeast, .atMost].contains(comparison)
            if isOrdering, keys.texts.contains(key) {
                throw SyntaxError(
                    description: "in the filter '\(text)', '\(name)' is a text, which only =, != and ~ compare")
            }
            let day = keys.times.contains(key) ? CaptureTime(day: value) : nil
            let time = (day ?? CaptureTime(text: value[...]))?.nanosecondsSinceEpoch
            var number = key == "time" ? time : (day == nil ? Int64(value) : nil) ?? time.map { $0 / 1_000_000_000 }
            var clock: WallClock?
            if key == "time", number == nil, case .daily(let nanoseconds, let zone)? = Moment(value) {
                (number, clock) = (nanoseconds, zone)
            }
            var values: [FieldForm: [FormValue]] = [:]
            for form in keys.forms[key] ?? [] {
                values[form] = alternatives.compactMap { FormValue(typed: $0, as: form) }
            }
            let isOrdered = number != nil || key != "time" && values.values.joined().contains(where: \.isOrdered)
            if !isOrdered, key == "time" || isOrdering {
                throw SyntaxError(
                    description:
                        "in the filter '\(text)', '\(value)' is neither a number nor a time such as 12:01:56 or 2026-11-22 12:01:56"
                )
            }
            func isNumber(_ word: String) -> Bool {
                word.allSatisfy { $0.isNumber || "*-".contains($0) }
                    || keys.words[key]?.contains(normalised(word)) == true
            }
            if keys.numbers.contains(key), number == nil, let word = alternatives.first(where: { !isNumber($0) }) {
                throw SyntaxError(
                    description: "in the filter '\(text)', '\(name)' is a whole number, but '\(word)' is not")
            }
            return Term(
                key: key, comparison: comparison, alternatives: alternatives, number: number,
                clock: clock, values: values)
        }
        throw SyntaxError(
            description: "the filter '\(text)' is not of the form key=value (also != ~ < > <= >=), such as aor=alice")
    }

    private static func trimmed(_ text: String) -> String {
        String(text.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
    }

    /// Returns a name in lower case and without `-` and `_`, so that different spellings are equal.
    package static func normalised(_ name: String) -> String {
        guard name.utf8.allSatisfy({ $0 < 0x80 }) else { return name.lowercased().filter { $0 != "-" && $0 != "_" } }
        return String(decoding: Array(normalised(ascii: name.utf8)), as: UTF8.self)
    }

    static func normalised(ascii name: some Sequence<UInt8>) -> some Sequence<UInt8> {
        name.lazy.filter { $0 != UInt8(ascii: "-") && $0 != UInt8(ascii: "_") }
            .map { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) ? $0 | 0x20 : $0 }
    }

    // MARK: Matching

    /// Returns whether a packet passes the filter. An envelope passes if one of the packets inside does.
    /// - Parameter time: when the packet was sent. Without it, no term with the key `time` matches.
    package func matches(
        _ bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription, at time: CaptureTime? = nil
    ) -> Bool {
        if description.packets.isEmpty {
            return expressions.allSatisfy { $0.holds { holds($0, bytes, header, description, time) } }
        }
        return description.packets.contains { matches($0, inside: bytes, header, description, at: time) }
    }

    /// Returns whether a packet in an envelope passes the filter. Each term may match the packet or its envelope.
    package func matches(
        _ packet: EnvelopedPacket, inside bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription,
        at time: CaptureTime? = nil
    ) -> Bool {
        expressions.allSatisfy { expression in
            expression.holds {
                holds($0, bytes, header, description, time)
                    || holds($0, packet.bytes.span.bytes, packet.header, packet.description, time)
            }
        }
    }

    private func holds(
        _ term: Term, _ bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription, _ time: CaptureTime?
    ) -> Bool {
        // A user's field hides a key of packets with the same name, such as `destination`.
        if description.candidate?.isCustom == true, term.packetKey != .time {
            let fields = description.nodes.filter {
                ($0.isField || $0.form != .plain) && term.concerns($0.name)
            }
            if !fields.isEmpty { return fields.contains { matches(term, custom: $0, bytes, description) } }
        }
        switch term.packetKey {
        case .time:
            guard let time else { return false }
            return matches(term, number: term.clock?.timeOfDay(time) ?? time.nanosecondsSinceEpoch)
        case .capability:
            if matches(term, bytes.extracting(Int(header.capability.offset)..<header.typeOffset)) { return true }
        case .message:
            if let message = description.message?.description, matches(term, name: message) { return true }
        case .type: if matches(term, number: Int64(header.type)) { return true }
        case .version: return header.hasVersion && matches(term, number: Int64(header.version))
        case .layout: return description.layout.map { matches(term, text: $0) } ?? false
        case .length: return matches(term, number: Int64(header.length))
        case .node: return matchesNode(term, description)
        case .cluster:
            if let cluster = description.routing?.cluster, matches(term, number: Int64(cluster)) { return true }
        case .source: return description.routing.map { matches(term, number: Int64($0.source)) } ?? false
        case .destination: return description.routing.map { matches(term, number: Int64($0.destination)) } ?? false
        case nil: break
        }
        return description.nodes.contains { node in
            if term.isCallID, let id = ForwardedMessage(node, in: bytes)?.callID {
                return matches(term, text: id)
            }
            guard node.isField, isNamed(node, term) else { return false }
            return matches(term, node, bytes)
        }
    }

    private func isNamed(_ node: FieldNode, _ term: Term) -> Bool {
        if term.concerns(node.name) { return true }
        return term.packetKey == .cluster && PacketFilter.normalised(node.name.description) == "clusterid"
    }

    private func matchesNode(_ term: Term, _ description: PacketDescription) -> Bool {
        if let routing = description.routing {
            if matches(term, number: Int64(routing.source)) { return true }
            if routing.destinationCluster == nil, matches(term, number: Int64(routing.destination)) { return true }
        }
        return description.nodes.contains {
            ($0.kind == .integer && $0.meaning == .node) && matches(term, number: $0.value)
        }
    }

    private func matches(_ term: Term, custom node: FieldNode, _ bytes: RawSpan, _ description: PacketDescription)
        -> Bool
    {
        guard node.isField else {
            return node.form == .optional && term.comparison != .contains
                && term.alternatives.contains { ["none", "null"].contains(String(decoding: $0, as: UTF8.self)) }
        }
        guard let value = FormValue(node, bytes) else {
            return matches(term, node, bytes) || description.caseName(of: node).map { matches(term, text: $0) } == true
        }
        let given = term.values[node.form] ?? []
        func compares(_ isTrue: (Int, Int) -> Bool) -> Bool {
            given.contains { value.compare(with: $0).map { isTrue($0, 0) } == true }
        }
        switch term.comparison {
        case .less: return compares(<)
        case .greater: return compares(>)
        case .atLeast: return compares(>=)
        case .atMost: return compares(<=)
        case .equal, .same, .notEqual:
            // A date without a fraction stands for its whole second.
            let isInSecond = node.form == .date && given.contains { $0.number == value.number?.rounded(.down) }
            if compares(==) || isInSecond { return true }
        case .contains: break
        }
        let text = value.text()
        return matches(term, text: text) || given.contains { $0.text() == text }
            || node.form == .uuid && matches(term, text: text.uppercased())
    }

    private func matches(_ term: Term, _ node: FieldNode, _ bytes: RawSpan) -> Bool {
        switch node.kind {
        case .text, .bytes:
            guard let text = try? node.text.bytes(in: bytes) else { return false }
            return matches(term, text) || node.meaning == .opaque && matches(term, text: text.array.hexadecimal)
        default:
            if node.meaning == .boolean, matches(term, text: "\(node.value != 0)") { return true }
            if let names = node.meaning.flagNames?.names(in: Int32(truncatingIfNeeded: node.value)),
                names.contains(where: { matches(term, text: $0) })
            {
                return true
            }
            if term.number == nil, let name = node.meaning.name(of: node.value), matches(term, name: name) {
                return true
            }
            guard node.isUnsigned, node.value < 0 else { return matches(term, number: node.value) }
            return [.greater, .atLeast].contains(term.comparison)
                || matches(term, text: "\(UInt64(bitPattern: node.value))")
        }
    }

    private func matches(_ term: Term, number: Int64) -> Bool {
        switch term.comparison {
        case .less: term.number.map { number < $0 } ?? false
        case .greater: term.number.map { number > $0 } ?? false
        case .atLeast: term.number.map { number >= $0 } ?? false
        case .atMost: term.number.map { number <= $0 } ?? false
        default: number == term.number || term.matchesDigits && matches(term, text: "\(number)")
        }
    }

    private func matches(_ term: Term, text: String) -> Bool { text.withBytes { matches(term, $0) } }

    /// Compares the name of a message or a number, whose spelling does not matter.
    private func matches(_ term: Term, name: String) -> Bool {
        PacketFilter.normalised(name).withBytes { matches(term, $0, among: term.names) }
    }

    private func matches(_ term: Term, _ text: RawSpan) -> Bool { matches(term, text, among: term.alternatives) }

    private func matches(_ term: Term, _ text: RawSpan, among alternatives: [[UInt8]]) -> Bool {
        switch term.comparison {
        case .equal, .same, .notEqual: return alternatives.contains { PacketFilter.glob($0, text) }
        case .contains: return alternatives.contains { part in text.withUnsafeBytes { $0.contains(part) } }
        default:
            guard let number = text.validatedString().flatMap({ Int64($0) }) else {
                if !text.isEmpty { doubt.key.withLock { $0 = term.key } }
                return false
            }
            return matches(term, number: number)
        }
    }

    /// Returns whether `text` matches `pattern`, in which `*` stands for any bytes.
    static func glob(_ pattern: [UInt8], _ text: RawSpan) -> Bool {
        text.withUnsafeBytes { text in
            var position = 0
            var index = 0
            var star: (pattern: Int, text: Int)?
            while position < text.count {
                if index < pattern.count, pattern[index] == UInt8(ascii: "*") {
                    star = (index, position)
                    index += 1
                } else if index < pattern.count, pattern[index] == text[position] {
                    index += 1
                    position += 1
                } else if let last = star {
                    star = (last.pattern, last.text + 1)
                    index = last.pattern + 1
                    position = last.text + 1
                } else {
                    return false
                }
            }
            return pattern[index...].allSatisfy { $0 == UInt8(ascii: "*") }
        }
    }
}
