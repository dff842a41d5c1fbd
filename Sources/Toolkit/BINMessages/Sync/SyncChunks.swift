public import BINWire

/// The positions of the chunks in a sync packet (Spec/clusterer.md, SYNC).
///
/// A chunk consists of its size, the marker 101010101 and its content, which is one message. In sync v1 (2.4.0–2.4.6,
/// 3.0.0) it has no size: it ends where its message ends (CL-59). This type hides the difference.
public struct SyncChunks: Sendable {
    /// The number that precedes the content of each chunk.
    package static let marker: Int32 = 101_010_101

    /// The position of each chunk's content in the packet. A content can be empty (CL-57).
    public private(set) var contents: [Range<Int>] = []
    /// The reason why the bytes after the last content are not a chunk; nil if the whole packet was read.
    public private(set) var failure: WireError?

    /// Finds the chunks in `range`.
    /// - Parameters:
    ///   - isSized: whether each chunk states its size (sync v2 and later).
    ///   - end: returns the offset at which the first message in the given range ends. Called for chunks without a
    ///     size. If it throws, the chunk extends to the end of `range`.
    public init(
        _ bytes: RawSpan, range: Range<Int>, isSized: Bool,
        end: (Range<Int>) throws(WireError) -> Int = { $0.upperBound }
    ) {
        var cursor = FieldCursor(bytes, range: range, framing: .v2_3)
        // An AoR and its contact together take about 200 bytes.
        contents.reserveCapacity(range.count / 100)
        do throws(WireError) {
            while !cursor.isAtEnd {
                let start = cursor.offset
                let size = isSized ? try cursor.readInt32() : nil
                let markerOffset = cursor.offset
                guard try cursor.readInt32() == SyncChunks.marker else {
                    throw WireError(.badChunkMarker, at: markerOffset)
                }
                let rest = cursor.offset..<cursor.end
                var length = rest.count
                if let size {
                    guard size >= 0, Int(size) <= length else { throw WireError(.badChunkSize, at: start) }
                    length = Int(size)
                } else if !rest.isEmpty, let end = try? end(rest) {
                    length = end - rest.lowerBound
                }
                _ = try cursor.readBytes(length)
                contents.append(rest.lowerBound..<cursor.offset)
            }
        } catch {
            failure = error
        }
    }

    /// Finds the chunks of a decoded sync packet. Each chunk holds one `message` in the layout `content`.
    package init<M: Message>(
        of sync: SyncPacket, in layout: ClustererLayout, _ bytes: RawSpan, holding message: M.Type, in content: M.Layout
    ) {
        self.init(bytes, range: sync.chunks.range, isSized: layout.syncVersion >= 2) { rest throws(WireError) in
            try M.end(in: bytes, range: rest, content)
        }
    }

    /// Appends a chunk to the chunks of a sync packet: its size if `isSized`, the marker and the content.
    package static func append(_ content: RawSpan, isSized: Bool, to chunks: inout [UInt8]) {
        if isSized { chunks.append(littleEndian: Int32(truncatingIfNeeded: content.byteCount)) }
        chunks.append(littleEndian: marker)
        chunks.append(content)
    }
}

extension Message {
    /// Returns the end of the message that begins at the start of `range`.
    static func end(in bytes: RawSpan, range: Range<Int>, _ layout: Layout) throws(WireError) -> Int {
        var message = Self()
        var decoder = Decoder(FieldCursor(bytes, range: range, framing: layout.framing))
        try message.fields(&decoder, in: layout)
        return decoder.offset
    }
}
