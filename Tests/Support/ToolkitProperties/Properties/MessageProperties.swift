import BINMessages
import BINWire

extension FuzzProperty {
    /// The fields in a description follow each other and cover each byte of the body once. Checking and describing
    /// agree.
    static let messages = FuzzProperty("messages", largestInput: 2048, inputs: MessageInputs()) {
        input throws(Violation) in
        let body = MessageBody(input)
        let reading = body.reading(input)
        try requireOrder(reading.nodes, in: body.range, complete: reading.isWhole)
        let fits = body.candidate.check(input, body.range) != .fails
        try require(fits == reading.isWhole, "checked: \(fits), described to the end: \(reading.isWhole)")
    }

    /// A decoded message can be encoded, and the result decodes to the same values.
    static let roundTrip = FuzzProperty("round-trip", largestInput: 2048, inputs: MessageInputs()) {
        input throws(Violation) in
        let body = MessageBody(input)
        guard let first = try body.written(input, body.range) else { return }
        let start = first.count - Int(first.bodyLength)
        guard let second = try body.written(first.bytes.span.bytes, start..<first.count) else {
            throw Violation("what was encoded cannot be decoded")
        }
        try require(second.bytes == first.bytes, "encoded a second time it has other bytes")
        let before = body.reading(input).nodes.filter { $0.isField }
        let after = MessageBody.reading(body.candidate, first.bytes.span.bytes, start..<first.count).nodes.filter {
            $0.isField
        }
        try require(before.count == after.count, "\(before.count) fields became \(after.count)")
        for (old, new) in zip(before, after) {
            try require(
                old.kind == new.kind && old.value == new.value && old.text.length == new.text.length,
                "\(old.name) changed")
        }
        // Messages of 2.2 may omit an empty string at the end, but the library writes it. All other bytes are the same.
        let isSame = Array(first.bytes[start...]) == input.extracting(body.range).array
        try require(
            isSame || body.candidate.framing == .v2_2 && first.bodyLength == body.range.count + 4, "other bytes")
    }

    /// Requires that fields follow each other in `range`, and that all lists and groups end.
    static func requireOrder(_ nodes: [FieldNode], in range: Range<Int>, complete: Bool) throws(Violation) {
        var open: [FieldNode.Kind] = []
        var position = range.lowerBound
        for node in nodes {
            switch node.kind {
            case .beginList: open.append(.endList)
            case .beginRecords: open.append(.endRecords)
            case .beginRecord: open.append(.endRecord)
            case .beginGroup: open.append(.endGroup)
            case .endList, .endRecords, .endRecord, .endGroup:
                try require(open.popLast() == node.kind, "\(node.name) ends a list or group that did not begin")
            default:
                try require(Int(node.offset) == position, "\(node.name) is at \(node.offset), not at \(position)")
                position += Int(node.length)
                try require(
                    Int(node.text.offset) + Int(node.text.length) <= range.upperBound, "\(node.name) lies outside")
            }
        }
        try require(open.isEmpty, "a list or group does not end")
        try require(position <= range.upperBound, "the fields extend past the end")
        if complete {
            try require(position == range.upperBound, "\(range.upperBound - position) bytes belong to no field")
        }
    }
}

/// The body of an input of ``MessageInputs``, with its layout.
struct MessageBody {
    let candidate: MessageCandidate
    let range: Range<Int>

    init(_ input: RawSpan) {
        var reader = InputReader(input)
        candidate = MessageInputs.candidates[MessageInputs.place(of: reader.number32())]
        range = min(4, input.byteCount)..<input.byteCount
    }

    /// The result of a description.
    struct Reading {
        var nodes: [FieldNode] = []
        var isWhole = false
    }

    func reading(_ input: RawSpan) -> Reading { Self.reading(candidate, input, range) }

    static func reading(_ candidate: MessageCandidate, _ bytes: RawSpan, _ range: Range<Int>) -> Reading {
        var reading = Reading()
        let part = candidate.describe(bytes, range, &reading.nodes)
        reading.isWhole = part.error == nil && part.end == range.upperBound
        return reading
    }

    /// A packet that contains only the message.
    struct Written {
        var bytes: [UInt8]
        var bodyLength: Int
        var count: Int { bytes.count }
    }

    /// Decodes the message in `range` and encodes it again; nil if it cannot be decoded.
    func written(_ bytes: RawSpan, _ range: Range<Int>) throws(Violation) -> Written? {
        guard candidate.check(bytes, range) != .fails else { return nil }
        var writer = PacketWriter()
        do throws(WireError) {
            try writer.begin(capability: Array("x".utf8).span.bytes, type: 0, version: 0, framing: candidate.framing)
            let start = writer.offset
            try candidate.reencode(bytes, range, &writer)
            let length = writer.offset - start
            try writer.finish()
            return Written(bytes: writer.copyBytes(), bodyLength: length)
        } catch {
            throw Violation("cannot be encoded: \(error)")
        }
    }
}
