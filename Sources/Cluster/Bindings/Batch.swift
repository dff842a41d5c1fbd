import BINFormats

/// Some records, as lines of JSON.
struct Batch: Sendable {
    var lines: [UInt8] = []
    var count = 0

    /// The size from which a batch is passed on, in bytes.
    static let size = 1 << 16

    init() {}

    init(_ records: [JSONValue]) {
        let output = OutputBuffer(descriptor: -1, flushThreshold: 256 * records.count)
        for record in records { output.append(line: record) }
        self.init(output, count: records.count)
    }

    init(_ output: OutputBuffer, count: Int) { (lines, self.count) = (output.bytes, count) }
}
