import BINFormats

/// Some records, as lines of JSON.
struct Batch: Sendable {
    var lines: [UInt8] = []
    var count = 0

    /// The size from which a batch is passed on, in bytes.
    static let size = 1 << 16

    init(_ records: some Sequence<JSONValue>) {
        for record in records {
            lines += record.text.utf8
            lines.append(UInt8(ascii: "\n"))
            count += 1
        }
    }

    init(_ output: OutputBuffer, count: Int) { (lines, self.count) = (Array(output.string.utf8), count) }
}

/// The batch that a caller reads. It parses a record when the caller first asks for one of its members.
struct OpenBatch {
    let batch: Batch
    private var lines: [ArraySlice<UInt8>] = []
    private var parsed: (index: Int, record: JSONValue)?

    init(_ batch: Batch) { self.batch = batch }

    mutating func value(at path: String, of index: Int) -> JSONValue? {
        if lines.isEmpty { lines = batch.lines.split(separator: UInt8(ascii: "\n")) }
        guard lines.indices.contains(index) else { return nil }
        if parsed?.index != index { parsed = (try? JSONParser.parse(Array(lines[index]))).map { (index, $0) } }
        return path.split(separator: ".").reduce(parsed?.record) { value, step in
            guard let list = value?.array else { return value?[String(step)] }
            return Int(step).flatMap { list.indices.contains($0) ? list[$0] : nil }
        }
    }
}
