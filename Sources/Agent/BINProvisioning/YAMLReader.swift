import CYAML

/// Reads a YAML document with libyaml. The unsafe pointers of libyaml stay in this file.
///
/// Refuses aliases, duplicate keys and deep nesting, so that memory and time grow only with the length of the input.
struct YAMLReader: ~Copyable {
    private static let deepest = 16
    private static let mostEntries = 1024

    private enum Event {
        case scalar(String)
        case listStart, mappingStart
        /// The end of a list or a mapping.
        case end
        case alias
        case streamEnd
        case other
    }

    private let input: UnsafeBufferPointer<UInt8>
    /// libyaml keeps pointers to the parser, so it must not move.
    private let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)

    /// Parses the only document in `bytes`. JSON is YAML, too.
    static func document(_ bytes: [UInt8]) throws(ProvisioningError) -> YAMLValue {
        guard bytes.count <= ProvisioningFile.longest else {
            throw ProvisioningError("the file has more than \(ProvisioningFile.longest) bytes")
        }
        // libyaml compares each %TAG directive with all earlier ones.
        guard bytes.count(where: { $0 == UInt8(ascii: "%") }) <= 1024 else {
            throw ProvisioningError("the file has more than 1024 percent signs")
        }
        guard !bytes.isEmpty else { throw ProvisioningError("the file is empty") }
        return try bytes.withUnsafeBufferPointer { (input) throws(ProvisioningError) in
            try YAMLReader(input).document()
        }
    }

    /// - Parameter input: not empty, and valid as long as the reader exists.
    private init(_ input: UnsafeBufferPointer<UInt8>) throws(ProvisioningError) {
        self.input = input
        parser.initialize(to: yaml_parser_t())
        guard yaml_parser_initialize(parser) == 1 else { throw ProvisioningError("there is not enough memory") }
        yaml_parser_set_input_string(parser, input.baseAddress, input.count)
    }

    deinit {
        yaml_parser_delete(parser)
        parser.deallocate()
    }

    private func document() throws(ProvisioningError) -> YAMLValue {
        while true {
            let (event, line) = try next()
            switch event {
            case .other: continue
            case .streamEnd: throw ProvisioningError("the file is empty")
            default:
                let value = try value(event, line, depth: 1)
                // The first event is the end of the document.
                _ = try next()
                let (rest, line) = try next()
                guard case .streamEnd = rest else { throw error(line, "only one document is expected") }
                return value
            }
        }
    }

    /// Reads the rest of the value that begins with `event`.
    private func value(
        _ event: Event, _ line: Int, depth: Int
    ) throws(ProvisioningError) -> YAMLValue {
        guard depth <= Self.deepest else { throw error(line, "more than \(Self.deepest) levels of nesting") }
        switch event {
        case .scalar(let text): return YAMLValue(line: line, content: .scalar(text))
        case .listStart:
            var entries: [YAMLValue] = []
            while true {
                let (event, place) = try next()
                if case .end = event { return YAMLValue(line: line, content: .list(entries)) }
                guard entries.count < Self.mostEntries else {
                    throw error(line, "the list has more than \(Self.mostEntries) entries")
                }
                entries.append(try value(event, place, depth: depth + 1))
            }
        case .mappingStart:
            var entries: [(key: String, value: YAMLValue)] = []
            while true {
                let (event, place) = try next()
                if case .end = event { return YAMLValue(line: line, content: .mapping(entries)) }
                guard case .scalar(let key) = event else { throw error(place, "a key is expected") }
                guard !entries.contains(where: { $0.key == key }) else {
                    throw error(place, "duplicate key '\(key)'")
                }
                guard entries.count < Self.mostEntries else {
                    throw error(line, "more than \(Self.mostEntries) keys")
                }
                let (first, start) = try next()
                var entry = try value(first, start, depth: depth + 1)
                entry.keyLine = place
                entries.append((key, entry))
            }
        case .alias: throw error(line, "aliases are not supported: repeat the value")
        case .end, .streamEnd, .other: throw error(line, "a value is expected")
        }
    }

    private func next() throws(ProvisioningError) -> (Event, line: Int) {
        var event = yaml_event_t()
        guard yaml_parser_parse(parser, &event) == 1 else { throw problem() }
        defer { yaml_event_delete(&event) }
        let line = event.start_mark.line + 1
        switch event.type {
        case YAML_SCALAR_EVENT:
            let text = UnsafeBufferPointer(start: event.data.scalar.value, count: event.data.scalar.length)
            // Such a line is valid YAML if it is the only one of its section.
            if event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE,
                text.drop(while: { $0 > 32 && $0 != UInt8(ascii: ":") }).starts(with: ":\u{A0}".utf8)
            {
                throw error(line, YAMLMistake.noBreakSpace)
            }
            return (.scalar(String(decoding: text, as: UTF8.self)), line)
        case YAML_SEQUENCE_START_EVENT: return (.listStart, line)
        case YAML_MAPPING_START_EVENT: return (.mappingStart, line)
        case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: return (.end, line)
        case YAML_ALIAS_EVENT: return (.alias, line)
        case YAML_STREAM_END_EVENT: return (.streamEnd, line)
        default: return (.other, line)
        }
    }

    /// Describes the syntax error at which libyaml stopped.
    private func problem() -> ProvisioningError {
        let sentence = parser.pointee.problem.map { String(cString: $0) } ?? "not YAML"
        // libyaml states the offset of an invalid character instead of its line.
        let line =
            parser.pointee.error == YAML_READER_ERROR
            ? input.prefix(parser.pointee.problem_offset).count(where: { $0 == UInt8(ascii: "\n") })
            : parser.pointee.problem_mark.line
        let mistake = YAMLMistake(sentence, at: line, in: Array(input))
        return error(mistake.line + 1, mistake.sentence)
    }

    private func error(_ line: Int, _ sentence: String) -> ProvisioningError {
        ProvisioningError("line \(line): \(sentence)")
    }
}
