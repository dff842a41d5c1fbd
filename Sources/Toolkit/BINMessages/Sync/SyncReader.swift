import BINWire

/// Describes the chunks of one sync packet in the layout of the synced capability.
struct SyncReader {
    let range: Range<Int>
    /// Whether each chunk states its size (sync v2 and later).
    let isSized: Bool
    /// The message and layout in which the chunks are read; nil if no declared one fits.
    var candidate: MessageCandidate?
    /// The error to report if ``candidate`` is nil.
    var refusal: DecodingFailure.Reason? = .undeclaredCapability

    init(range: Range<Int>, isSized: Bool) {
        self.range = range
        self.isSized = isSized
    }

    /// The first error in the chunks.
    struct Failure {
        var reason: DecodingFailure.Reason
        var offset: Int
        var field: String?
        var trailing: Range<Int>?
    }

    func chunks(_ bytes: RawSpan, in candidate: MessageCandidate?) -> SyncChunks {
        SyncChunks(bytes, range: range, isSized: isSized) { rest throws(WireError) in
            try candidate?.end(bytes, rest) ?? rest.upperBound
        }
    }

    /// Returns how well a layout fits the contents of all chunks.
    func check(_ candidate: MessageCandidate, _ bytes: RawSpan) -> MessageCandidate.Verdict {
        let chunks = chunks(bytes, in: candidate)
        guard chunks.failure == nil else { return .fails }
        var verdict = MessageCandidate.Verdict.fits
        for content in chunks.contents where !content.isEmpty {
            switch candidate.check(bytes, content) {
            case .fits: continue
            case .fitsByLength: verdict = .fitsByLength
            case .fails: return .fails
            }
        }
        return verdict
    }

    /// Appends the description of all chunks to `nodes`. Returns the first error.
    func describe(_ bytes: RawSpan, into nodes: inout [FieldNode]) -> Failure? {
        nodes.append(FieldNode(.beginRecords, "chunks"))
        defer { nodes.append(FieldNode(.endRecords, "chunks")) }
        let chunks = chunks(bytes, in: candidate)
        var failures: [Failure] = []
        // Threads share the candidate. Taking its function once keeps them from competing for its reference count.
        let describer = candidate?.describe
        for content in chunks.contents {
            let marker = content.lowerBound - 4
            nodes.append(FieldNode(.beginRecord, "chunks"))
            if isSized {
                nodes.append(FieldNode(.count, "size", offset: marker - 4, end: marker, value: Int64(content.count)))
            }
            nodes.append(
                FieldNode(
                    .integer, "marker", .chunkMarker, offset: marker, end: marker + 4, value: Int64(SyncChunks.marker)))
            if !content.isEmpty, let failure = describe(bytes, content, with: describer, &nodes) {
                failures.append(failure)
            }
            nodes.append(FieldNode(.endRecord, "chunks"))
        }
        if let error = chunks.failure {
            let rest = (chunks.contents.last?.upperBound ?? range.lowerBound)..<range.upperBound
            failures.append(Failure(reason: .wire(error.code), offset: Int(error.offset), trailing: rest))
        }
        var first = failures.first
        // Report the first error. If no bytes were left unread there, report the unread bytes of a later error.
        first?.trailing = failures.lazy.compactMap(\.trailing).first { !$0.isEmpty }
        return first
    }

    /// Appends the description of one chunk's content to `nodes`.
    private func describe(
        _ bytes: RawSpan, _ content: Range<Int>, with describer: MessageCandidate.Describing?,
        _ nodes: inout [FieldNode]
    ) -> Failure? {
        guard let describer else {
            nodes.append(FieldNode(body: content))
            return refusal.map { Failure(reason: $0, offset: content.lowerBound) }
        }
        let part = describer(bytes, content, &nodes)
        guard let error = part.error ?? (part.end < content.upperBound ? WireError(.trailingBytes, at: part.end) : nil)
        else { return nil }
        return Failure(
            reason: .wire(error.code), offset: Int(error.offset), field: part.failedField?.description,
            trailing: part.end..<content.upperBound)
    }
}
