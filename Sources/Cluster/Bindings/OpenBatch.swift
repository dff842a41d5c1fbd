import BINFormats
import BINMessages
import BINWire

/// The batch that a caller reads. It parses only the members that the caller asks for.
///
/// The lines are this library's own JSON, so they are valid and have no spaces.
struct OpenBatch {
    /// A bracket, comma or colon.
    private struct Mark {
        let offset: Int
        /// The index of the mark that closes an opening bracket. Other marks have their own index.
        var last: Int
    }

    let batch: Batch
    private var marks: [Mark] = []
    /// The index of the mark that opens each record.
    private var records: [Int] = []

    init(_ batch: Batch = Batch()) { self.batch = batch }

    /// - Parameter path: names and indices, with dots between them.
    mutating func value(at path: [UInt8], of record: Int) -> JSONValue? {
        if records.isEmpty { findMarks() }
        guard records.indices.contains(record) else { return nil }
        // The first mark at or after the start of the value.
        var mark = records[record]
        var start = marks[mark].offset
        for step in path.split(separator: UInt8(ascii: ".")) {
            guard marks[mark].offset == start, let before = markBefore(step, inside: mark) else { return nil }
            mark = before + 1
            start = marks[before].offset + 1
        }
        let end = marks[mark].last == mark ? marks[mark].offset : marks[marks[mark].last].offset + 1
        return try? JSONParser.parse(Array(batch.lines[start..<end]), isStrict: false)
    }

    /// Finds a member of an object by name, or an element of a list by index. Returns the mark just before its value.
    private func markBefore(_ step: ArraySlice<UInt8>, inside opening: Int) -> Int? {
        let isList = batch.lines[marks[opening].offset] == UInt8(ascii: "[")
        let wanted = isList ? Int(String(decoding: step, as: UTF8.self)) : nil
        let closing = marks[opening].last
        let isEmpty = marks[closing].offset == marks[opening].offset + 1
        var (separator, index) = (opening, 0)
        while separator < closing, !isEmpty {
            let before = isList ? separator : separator + 1
            if isList ? index == wanted : isName(step, after: separator) { return before }
            let next = before + 1
            separator = marks[next].last == next ? next : marks[next].last + 1
            index += 1
        }
        return nil
    }

    private func isName(_ name: ArraySlice<UInt8>, after separator: Int) -> Bool {
        let quoted = batch.lines.span.bytes.extracting((marks[separator].offset + 1)..<marks[separator + 1].offset)
        // Only escapes make a text longer than its value.
        let mayHaveEscapes = quoted.byteCount > name.count + 2
        guard mayHaveEscapes else { return quoted.extracting(1..<(quoted.byteCount - 1)).isEqual(name.span.bytes) }
        guard (0..<quoted.byteCount).contains(where: { quoted.uint8(uncheckedAt: $0) == UInt8(ascii: "\\") }) else {
            return false
        }
        var scanner = JSONScanner(quoted)
        return scanner.string()?.utf8.elementsEqual(name) == true
    }

    private mutating func findMarks() {
        var nesting = JSONNesting()
        var open: [Int] = []
        marks.reserveCapacity(batch.lines.count / 8)
        for (offset, byte) in batch.lines.enumerated() where !nesting.take(byte) {
            switch byte {
            case UInt8(ascii: "{"), UInt8(ascii: "["):
                if open.isEmpty { records.append(marks.count) }
                open.append(marks.count)
            case UInt8(ascii: "}"), UInt8(ascii: "]"):
                if let opening = open.popLast() { marks[opening].last = marks.count }
            case UInt8(ascii: ","), UInt8(ascii: ":"): break
            default: continue
            }
            marks.append(Mark(offset: offset, last: marks.count))
        }
    }
}
