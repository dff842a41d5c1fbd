import ArgumentParser
import BINAnalysis
import BINFormats
import BINMessages

struct DescribeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "describe",
        abstract: "Show the capabilities, their messages, and the layout of each message.",
        discussion: """
            opensips-bin describe usrloc-contact-repl/contact-insert --release 4.0

            Without an argument: a list of all messages. With a capability, or capability/message: the fields of each layout.

            Exit status: 0 printed, 1 a schema is not valid, 2 wrong usage.
            """)

    @Argument(help: "CAPABILITY or CAPABILITY/MESSAGE, such as usrloc-contact-repl/contact-insert.")
    var name: String?

    @Option(help: "Show only messages of this release, such as 3.4.18 or 3.4.", transform: Release.init(argument:))
    var release: Release?

    @Flag(help: "Print one JSON object per line: a message and, if its capability is given, its fields.")
    var json = false

    @OptionGroup var schemas: SchemaArguments

    func validate() throws {
        if let name, let catalogue = try? schemas.catalogue, found(name, among: catalogue.candidates).isEmpty {
            let capability = name.split(separator: "/").first.map(String.init) ?? ""
            let known = catalogue.capabilities.map(\.name)
            guard known.contains(capability) else {
                throw ValidationError(
                    "there is no capability '\(capability)'; there are: \(known.joined(separator: ", "))")
            }
            let messages = Set(
                catalogue.candidates.filter { $0.identity.capability == capability }.map(\.name.description)
            )
            .sorted()
            throw ValidationError("'\(name)' is not declared; \(capability) has: \(messages.joined(separator: ", "))")
        }
    }

    /// Returns the messages that match CAPABILITY or CAPABILITY/MESSAGE. In MESSAGE, case, `-` and `_` do not matter.
    private func found(_ name: String, among candidates: [MessageCandidate]) -> [MessageCandidate] {
        let parts = name.split(separator: "/", maxSplits: 1).map(String.init)
        return candidates.filter { candidate in
            candidate.identity.capability == parts.first
                && (parts.count < 2
                    || PacketFilter.normalised(candidate.name.description) == PacketFilter.normalised(parts[1]))
        }
    }

    private func isWanted(_ candidate: MessageCandidate) -> Bool {
        release.map { candidate.isCustom || candidate.releases.contains($0) } ?? true
    }

    func run() throws {
        let candidates = try schemas.catalogue.candidates
        let output = OutputBuffer()
        defer { output.flush() }
        guard let name else { return list(candidates.filter(isWanted), to: output) }
        let wanted = found(name, among: candidates).filter(isWanted)
        if wanted.isEmpty, let release {
            Terminal.complain("\(release) does not send \(name)")
            throw ExitCode(3)
        }
        for (index, candidate) in wanted.enumerated() {
            if json {
                let described = fields(of: candidate).map(\.json)
                output.append(line: .object(summary(candidate) + [("fields", .array(described))]))
                continue
            }
            if index > 0 { output.append("\n") }
            describe(candidate, to: output)
        }
    }

    private func list(_ candidates: [MessageCandidate], to output: OutputBuffer) {
        if json { return candidates.forEach { output.append(line: .object(summary($0))) } }
        var table = TextTable(["capability", "type", "message", "version", "layout", "releases"])
        for candidate in candidates {
            table.append([
                candidate.identity.capability, type(candidate), candidate.name.description, version(candidate),
                layouts(candidate), candidate.isExtension ? "extension" : "\(candidate.releases)",
            ])
        }
        table.write(to: output)
    }

    private func summary(_ candidate: MessageCandidate) -> [(name: String, value: JSONValue)] {
        [
            ("capability", .string(candidate.identity.capability)),
            ("type", candidate.identity.type.map { .of($0) } ?? .null),
            ("message", .string(candidate.name.description)),
            ("version", candidate.identity.version.map { .of($0) } ?? .null),
            ("layouts", .array(candidate.layouts.map { .string($0.name) })),
            ("releases", candidate.isExtension ? .null : .string("\(candidate.releases)")),
        ]
    }

    private func type(_ candidate: MessageCandidate) -> String {
        candidate.identity.type.map { "\($0)" } ?? "chunk"
    }

    private func version(_ candidate: MessageCandidate) -> String {
        candidate.identity.version.map { "\($0)" } ?? "-"
    }

    private func layouts(_ candidate: MessageCandidate) -> String {
        var names: [String] = []
        for layout in candidate.layouts where !names.contains(layout.name) { names.append(layout.name) }
        // The layouts have the same fields, so the first and the last name are enough for a long list.
        return names.count > 3 ? "\(names[0]) … \(names[names.count - 1])" : names.joined(separator: "|")
    }

    private func describe(_ candidate: MessageCandidate, to output: OutputBuffer) {
        let kind = candidate.identity.type.map { "type \($0)" } ?? "a chunk of a sync packet"
        output.append("\(candidate.identity.capability)/\(candidate.name)  \(kind)")
        if let version = candidate.identity.version { output.append(", version \(version)") }
        output.append(", framing \(candidate.framing)\n")
        let releases =
            candidate.isExtension ? "an extension that no release of OpenSIPS sends" : "\(candidate.releases)"
        output.append("  \(layouts(candidate)): \(releases)\n")
        switch candidate.identity.routing {
        case .trailer: output.append("  with the routing trailer after its fields\n")
        case .leading: output.append("  beginning with cluster and source node\n")
        case .none: break
        }
        var table = TextTable(["field", "type", "meaning"])
        for field in fields(of: candidate) {
            table.append([String(repeating: "  ", count: field.depth) + field.name, field.type, field.note])
        }
        table.write(to: output, indent: "    ")
    }

    private func fields(of candidate: MessageCandidate) -> [DescribedField] {
        var list: [DescribedField] = []
        for field in candidate.fields { add(field, depth: 0, condition: "", to: &list) }
        return list
    }

    private func add(_ field: FieldDeclaration, depth: Int, condition: String, to list: inout [DescribedField]) {
        let condition = field.since == 1 ? condition : ", since version \(field.since)"
        func row(_ type: String) {
            let cases = field.cases.sorted { $0.key < $1.key }.map { "\($0) \($1)" }.joined(separator: ", ")
            let note = [field.note, cases].filter { !$0.isEmpty }.joined(separator: ": ")
            list.append(DescribedField(depth: depth, name: field.name, type: type + condition, note: note))
        }
        func inside(_ fields: [FieldDeclaration], depth: Int, condition: String) {
            for field in fields { add(field, depth: depth, condition: condition, to: &list) }
        }
        if let type = field.form.words {
            row(type)
            return inside(field.children, depth: depth + 1, condition: "")
        }
        switch field.shape {
        case .integer: row("integer")
        case .text: row("text")
        case .fixedText(let size): row("text of \(size) bytes")
        case .value64: row("64-bit number in a text")
        case .value32: row("32-bit number in a text")
        case .count(let limit): row("integer 0…\(limit)")
        case .integers: row("that many integers")
        case .texts: row("that many texts")
        case .rest: row("the rest")
        case .records(let counted, let fields):
            row(counted ? "that many times" : "up to the end")
            inside(fields, depth: depth + 1, condition: "")
        case .condition(let test, let fields):
            let words =
                switch test {
                case .equals(let value): "\(field.name) = \(value)"
                case .differs(let value): "\(field.name) ≠ \(value)"
                }
            inside(fields, depth: depth, condition: joined(condition, "if \(words)"))
        case .textCondition(let test, let fields):
            let words =
                switch test {
                case .equals(let text): "\(field.name) is \"\(text)\""
                case .isNone(let texts): "\(field.name) is not \(texts.joined(separator: " or "))"
                case .isNotEmpty: "\(field.name) is not empty"
                }
            inside(fields, depth: depth, condition: joined(condition, "if \(words)"))
        case .remainder(let fields): inside(fields, depth: depth, condition: joined(condition, "if there is more"))
        case .group(let fields):
            row("together")
            inside(fields, depth: depth + 1, condition: "")
        }
    }

    private func joined(_ outer: String, _ inner: String) -> String {
        outer.isEmpty ? ", \(inner)" : "\(outer) and \(inner.dropFirst(3))"
    }
}

extension FieldForm {
    /// The type in a description; nil if the shape tells it.
    fileprivate var words: String? {
        switch self {
        case .plain, .implied, .version: nil
        case .double: "64-bit floating-point number"
        case .float: "32-bit floating-point number"
        case .date: "date"
        case .uuid: "UUID"
        case .decimal: "decimal number"
        case .duration: "duration in seconds"
        case .optional: "optional"
        case .list: "list"
        case .dictionary: "dictionary"
        case .growing: "together, with size and version"
        }
    }
}

private struct DescribedField {
    /// The number of groups that contain the field.
    var depth: Int
    var name: String
    var type: String
    var note: String

    var json: JSONValue {
        ["field": .string(name), "depth": .of(depth), "type": .string(type), "meaning": .string(note)]
    }
}
