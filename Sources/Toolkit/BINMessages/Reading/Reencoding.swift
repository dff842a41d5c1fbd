package import BINWire

extension PacketDescription {
    /// Encodes the decoded fields of the packet `bytes` again, including header, chunks and trailer.
    /// - Returns: false, without writing anything, if the packet could not be read to its last byte.
    package func reencode(
        _ bytes: RawSpan, _ header: PacketHeader, into writer: inout PacketWriter
    ) throws(WireError) -> Bool {
        guard !hasFailure, let candidate else { return false }
        try writer.begin(
            capability: try header.capability.bytes(in: bytes), type: header.type, version: header.version,
            framing: header.framing, undefinedBytes: header.undefinedBytes)
        let chunks = nodes.first { $0.kind == .beginRecord && $0.name.description == "chunks" }
        if chunks != nil, let chunkCandidate {
            try reencodeSync(bytes, header, candidate, chunkCandidate, &writer)
        } else {
            try candidate.reencode(bytes, body, &writer)
        }
        try writer.finish(routing: routing)
        return true
    }

    /// Encodes the packet again and sets ``failure`` if the bytes differ.
    package mutating func verify(_ bytes: RawSpan, _ header: PacketHeader, using writer: inout PacketWriter) {
        guard !hasFailure, candidate != nil else { return }
        guard let offset = firstDifference(bytes, header, using: &writer) else { return }
        failure = DecodingFailure(
            .reencodesDifferently, offset: offset, capability: header.capability.string(in: bytes) ?? "",
            message: message?.description, layout: layout)
    }

    /// Encodes the packet again. Returns the offset of the first byte that differs; nil if all are equal.
    private func firstDifference(
        _ bytes: RawSpan, _ header: PacketHeader, using writer: inout PacketWriter
    ) -> Int? {
        guard (try? reencode(bytes, header, into: &writer)) == true else { return header.bodyOffset }
        let written = writer.bytes
        let length = header.length
        // In 2.2, the length field of a packet does not count a null string at the end of the packet (FR-12).
        if header.framing == .v2_2, written.byteCount == length + 4, written.uint32(uncheckedAt: length) == 0 {
            return written.firstDifference(from: bytes, in: 6..<length)
        }
        let common = Swift.min(length, written.byteCount)
        return written.firstDifference(from: bytes, in: 0..<common) ?? (written.byteCount == length ? nil : common)
    }

    /// Encodes a sync packet: the fields before the chunks, then each chunk with its new size.
    private func reencodeSync(
        _ bytes: RawSpan, _ header: PacketHeader, _ candidate: MessageCandidate, _ chunkCandidate: MessageCandidate,
        _ writer: inout PacketWriter
    ) throws(WireError) {
        let sized = candidate.fields.last?.meaning == .chunks
        let chunksOffset = nodes.first {
            $0.kind == .count && $0.name.description == "size" || $0.meaning == .chunkMarker
        }
        let start = chunksOffset.map { Int($0.offset) } ?? body.upperBound
        try candidate.reencode(bytes, body.lowerBound..<start, &writer)
        let chunks = SyncReader(range: start..<body.upperBound, isSized: sized).chunks(bytes, in: chunkCandidate)
        for content in chunks.contents {
            let sizeOffset = writer.offset
            if sized { try writer.write(Int32(0)) }
            try writer.write(SyncChunks.marker)
            let contentOffset = writer.offset
            if !content.isEmpty { try chunkCandidate.reencode(bytes, content, &writer) }
            if sized { writer.patch(Int32(truncatingIfNeeded: writer.offset - contentOffset), at: sizeOffset) }
        }
    }
}

extension RawSpan {
    /// Returns the first offset in `range` at which the bytes differ. `range` must lie in both packets.
    fileprivate func firstDifference(from other: RawSpan, in range: Range<Int>) -> Int? {
        var index = range.lowerBound
        while index + 8 <= range.upperBound, uint64(uncheckedAt: index) == other.uint64(uncheckedAt: index) {
            index += 8
        }
        while index < range.upperBound {
            if uint8(uncheckedAt: index) != other.uint8(uncheckedAt: index) { return index }
            index += 1
        }
        return nil
    }
}
