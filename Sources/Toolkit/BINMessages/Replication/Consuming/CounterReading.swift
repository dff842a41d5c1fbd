import BINWire

extension [ProfileCounter] {
    /// Throws an error if a profile has no name.
    @inline(always)
    func check() throws(FieldFlaw) {
        guard contains(where: { $0.profile.isEmpty }) else { return }
        throw FieldFlaw(.wire(.valueOutOfRange), "profileName", occurrence: firstIndex { $0.profile.isEmpty } ?? 0)
    }

    /// Throws an error for the first text that is not UTF-8.
    @inline(never)
    func checkTexts(in bytes: RawSpan) throws(FieldFlaw) {
        var scan = PlainScan()
        for record in self {
            unsafe bytes.scan(record.profile, into: &scan)
            unsafe bytes.scan(record.value, into: &scan)
        }
        guard !scan.isPlain else { return }
        var values = 0
        for (index, record) in enumerated() {
            _ = try record.profile.owned(in: bytes, "profileName", index)
            _ = try record.value.owned(in: bytes, "value", values)
            if record.hasValue != 0 { values += 1 }
        }
    }
}

extension [PipeEntry] {
    /// Throws an error if a pipe has no name, or an unknown algorithm or flag (RX-37).
    @inline(always)
    func check() throws(FieldFlaw) {
        for pipe in self where pipe.invalidField != nil { throw firstFlaw }
    }

    private var firstFlaw: FieldFlaw {
        @inline(never) get {
            let index = firstIndex { $0.invalidField != nil } ?? 0
            return FieldFlaw(.wire(.valueOutOfRange), self[index].invalidField ?? "", occurrence: index)
        }
    }

    /// Throws an error for the first name that is not UTF-8.
    @inline(never)
    func checkTexts(in bytes: RawSpan) throws(FieldFlaw) {
        var scan = PlainScan()
        for pipe in self { unsafe bytes.scan(pipe.name, into: &scan) }
        guard !scan.isPlain else { return }
        for (index, pipe) in enumerated() { _ = try pipe.name.owned(in: bytes, "pipeName", index) }
    }
}

extension BridgeAggregate {
    init(_ hop: Hop, _ aggregate: PipeAggregate, _ bytes: RawSpan) throws(FieldFlaw) {
        try aggregate.pipes.check()
        try aggregate.pipes.checkTexts(in: bytes)
        let pipes = ReceivedCounts<PipeCount>(aggregate.pipes, in: bytes.array)
        self.init(hop, sourceCluster: aggregate.sourceCluster, pipes: Array(pipes))
    }
}
