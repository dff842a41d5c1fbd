import BINWire

extension ProfileCount {
    static func counts(
        _ message: ProfileCounters, in layout: DialogLayout, _ bytes: RawSpan
    ) throws(FieldFlaw) -> [ProfileCount] {
        var counts: [ProfileCount] = []
        var values = 0
        counts.reserveCapacity(message.profiles.count)
        for (index, record) in message.profiles.enumerated() {
            guard !record.profile.isEmpty else {
                throw FieldFlaw(.wire(.valueOutOfRange), "profileName", occurrence: index)
            }
            let hasValue = record.hasValue != 0
            counts.append(
                ProfileCount(
                    profile: try record.profile.owned(in: bytes, "profileName", index),
                    value: hasValue ? try record.value.owned(in: bytes, "value", values) : nil, count: record.counter))
            if hasValue { values += 1 }
        }
        return counts
    }
}

extension PipeCount {
    static func counts(
        _ message: PipeCounters, in layout: PipeLayout, _ bytes: RawSpan
    ) throws(FieldFlaw) -> [PipeCount] {
        try counts(message.pipes, in: layout, bytes)
    }

    /// Returns the counts of received pipes. Throws if a pipe has no name, or an unknown algorithm or flag (RX-37).
    fileprivate static func counts(
        _ pipes: [PipeEntry], in layout: PipeLayout, _ bytes: RawSpan
    ) throws(FieldFlaw) -> [PipeCount] {
        var counts: [PipeCount] = []
        counts.reserveCapacity(pipes.count)
        for (index, record) in pipes.enumerated() {
            guard !record.name.isEmpty else {
                throw FieldFlaw(.wire(.valueOutOfRange), "pipeName", occurrence: index)
            }
            guard let algorithm = PipeAlgorithm(rawValue: record.algorithm) else {
                throw FieldFlaw(.wire(.valueOutOfRange), "algorithm", occurrence: index)
            }
            guard !layout.hasFlags || (0...3).contains(record.flags) else {
                throw FieldFlaw(.wire(.valueOutOfRange), "flags", occurrence: index)
            }
            counts.append(
                PipeCount(
                    name: try record.name.owned(in: bytes, "pipeName", index), algorithm: algorithm,
                    limit: record.limit, count: record.counter,
                    flags: layout.hasFlags ? PipeFlags(rawValue: record.flags) : .bin))
        }
        return counts
    }
}

extension BridgeAggregate {
    init(_ message: PipeAggregateEdge, in layout: PipeLayout, _ bytes: RawSpan) throws(FieldFlaw) {
        try self.init(.edge, message.content, in: layout, bytes)
    }

    init(_ message: PipeAggregateCore, in layout: PipeLayout, _ bytes: RawSpan) throws(FieldFlaw) {
        try self.init(.core, message.content, in: layout, bytes)
    }

    private init(
        _ hop: Hop, _ aggregate: PipeAggregate, in layout: PipeLayout, _ bytes: RawSpan
    ) throws(FieldFlaw) {
        self.init(
            hop, sourceCluster: aggregate.sourceCluster,
            pipes: try PipeCount.counts(aggregate.pipes, in: layout, bytes))
    }
}
