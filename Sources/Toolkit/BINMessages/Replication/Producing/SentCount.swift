import BINWire

/// A profile counter or a pipe, as a ``CounterRun`` writes it.
protocol SentCount: _ReceivedCount where _Record: FieldGroup {
    /// The record with the numbers, and with the lengths of the texts.
    var record: _Record { get }
    /// Whether each release gets the count in each broadcast.
    var isAlwaysSent: Bool { get }
    var hasValidNumbers: Bool { get }

    /// Copies the strings into the gaps of a ``CountEncoder``. Returns false if one of them needs ``checked(removingSuffix:)``.
    /// It takes the array, because a copy of the count would count the references to its strings.
    static func fill(_ record: _Record, from counts: [Self], at index: Int, with writer: WriteCursor) -> Bool

    /// Returns the count as it is sent. Throws if a receiver would refuse it.
    func checked(removingSuffix: Bool) throws(ProductionFailure) -> Self
}

extension ProfileCount: SentCount {
    var record: ProfileCounter {
        @inline(always) get {
            var record = ProfileCounter()
            record.profile.length = UInt32(truncatingIfNeeded: profile.utf8.count)
            if case .some(let value) = value {
                record.hasValue = 1
                record.value.length = UInt32(truncatingIfNeeded: value.utf8.count)
            }
            record.counter = count
            return record
        }
    }

    var isAlwaysSent: Bool { true }
    var hasValidNumbers: Bool { true }

    @inline(always)
    static func fill(_ record: ProfileCounter, from counts: [Self], at index: Int, with writer: WriteCursor) -> Bool {
        guard writer.fill(record.profile, withName: counts[index].profile) else { return false }
        guard let value = counts[index].value else { return true }
        return writer.fill(record.value, withValue: value)
    }

    func checked(removingSuffix: Bool) throws(ProductionFailure) -> Self {
        let name = removingSuffix ? profile.withoutReplicationSuffix : profile
        guard !name.isEmpty else { throw .empty(field: "profileName") }
        // An empty value crashes servers (DL-36).
        guard value?.isEmpty != true else { throw .empty(field: "value") }
        try TextArena.check([("profileName", name), ("value", value ?? "")])
        return ProfileCount(profile: name, value: value, count: count)
    }
}

extension PipeCount: SentCount {
    var record: PipeEntry {
        @inline(always) get {
            var record = PipeEntry()
            record.name.length = UInt32(truncatingIfNeeded: name.utf8.count)
            record.flags = flags.rawValue
            record.algorithm = algorithm.rawValue
            record.limit = limit
            record.counter = count
            return record
        }
    }

    var isAlwaysSent: Bool { flags.rawValue == PipeFlags.bin.rawValue && count != 0 }
    var hasValidNumbers: Bool { (0...3).contains(flags.rawValue) }

    @inline(always)
    static func fill(_ record: PipeEntry, from counts: [Self], at index: Int, with writer: WriteCursor) -> Bool {
        writer.fill(record.name, withName: counts[index].name)
    }

    func checked(removingSuffix: Bool) throws(ProductionFailure) -> Self {
        var pipe = self
        if removingSuffix { pipe.name = name.withoutReplicationSuffix }
        guard !pipe.name.isEmpty else { throw .empty(field: "pipeName") }
        guard hasValidNumbers else { throw .outOfRange(field: "flags", value: Int64(flags.rawValue)) }
        try TextArena.check([("pipeName", pipe.name)])
        return pipe
    }
}

extension WriteCursor {
    @inline(always)
    fileprivate func fill(_ gap: Text, withName name: borrowing String) -> Bool {
        name.withBytes { !$0.hasReplicationSuffix && fill(gap, withPlain: $0) }
    }

    @inline(always)
    fileprivate func fill(_ gap: Text, withValue value: borrowing String) -> Bool {
        value.withBytes { fill(gap, withPlain: $0) }
    }

    @inline(always)
    private func fill(_ gap: Text, withPlain text: RawSpan) -> Bool {
        var scan = PlainScan()
        return !text.isEmpty && fill(gap, with: text) { scan.add($0) } && scan.isPlain
    }
}
