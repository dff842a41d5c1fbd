import BINWire

/// A change in the binary form in which agents send it to the library (PG-8). Unlike JSON, it keeps every field.
package struct ChangeFrame: Sendable {
    package let change: ClusterChange
    package internal(set) var details: ChangeDetails
    /// The bytes of the changed record.
    let record: [UInt8]

    /// A frame without content, which shows that the agent still runs.
    package static let beat: [UInt8] = [0, 0, 0, 0]
    private static let sizeLimit = 16 << 20
    private static let names: [ClusterChange.Name] = [.added, .updated, .removed, .expired, .current, .stale]

    package static func append(_ change: ClusterChange, _ details: ChangeDetails, to bytes: inout [UInt8]) {
        let start = bytes.count
        var flags: UInt32 = 0
        func set(_ bit: UInt32, _ isSet: Bool) { if isSet { flags |= 1 << bit } }
        set(0, details.wasFound)
        set(1, details.isReplaced)
        set(2, details.isReset)
        set(3, details.isSilent)
        set(4, details.endsState)
        set(5, details.notBefore != nil)
        set(6, details.node != nil)
        set(7, details.cursor != nil)
        set(8, details.previous != nil)
        set(9, details.isLoss)
        bytes.put(UInt32(0))
        bytes.put(flags << 8 | UInt32(names.firstIndex(of: change.name) ?? 0))
        bytes.put(details.time.milliseconds)
        if let time = details.notBefore { bytes.put(time.milliseconds) }
        if let node = details.node { bytes.put(node) }
        if let cursor = details.cursor {
            bytes.put(cursor.run)
            bytes.put(cursor.position)
            bytes.put(cursor.time.milliseconds)
        }
        if let previous = details.previous { bytes.put(previous) }
        if let record = change.record { bytes.put(record) }
        if case .stale(let gap) = change {
            bytes.put(gap.node ?? 0)
            bytes.put(text: gap.reason)
        }
        bytes.store(littleEndian: UInt32(truncatingIfNeeded: bytes.count - start - 4), at: start)
    }

    /// Returns records as frames of added ones.
    package static func bytes(of records: some Sequence<ClusterRecord>) -> [UInt8] {
        var bytes: [UInt8] = []
        for record in records { append(.added(record), ChangeDetails(time: ReplicaTime(seconds: 0)), to: &bytes) }
        return bytes
    }

    /// Returns the records of some frames; nil unless all are whole.
    package static func records(in bytes: [UInt8]) -> [ClusterRecord]? {
        var (rest, records) = (bytes, [ClusterRecord]())
        return take(from: &rest) { records += $0.change.record.map { [$0] } ?? [] } && rest.isEmpty ? records : nil
    }

    /// Passes the whole frames at the start of some bytes, and removes them. Returns false if one is damaged.
    package static func take(from bytes: inout [UInt8], _ body: (ChangeFrame) -> Void) -> Bool {
        var start = 0
        defer { bytes.removeFirst(start) }
        while bytes.count - start >= 4 {
            var reader = FrameReader(bytes, start..<start + 4)
            let length = Int(reader.number() as UInt32)
            guard length <= sizeLimit else { return false }
            guard bytes.count - start - 4 >= length else { break }
            reader = FrameReader(bytes, start + 4..<start + 4 + length)
            start += 4 + length
            guard length > 0 else { continue }
            guard let frame = ChangeFrame(&reader) else { return false }
            body(frame)
        }
        return true
    }

    static func record(in bytes: [UInt8]) -> ClusterRecord? {
        var reader = FrameReader(bytes, bytes.indices)
        return reader.record()
    }

    private init?(_ reader: inout FrameReader) {
        let head: UInt32 = reader.number()
        func has(_ bit: UInt32) -> Bool { head >> (8 + bit) & 1 != 0 }
        var details = ChangeDetails(time: reader.time(), wasFound: has(0), isReplaced: has(1))
        (details.isReset, details.isSilent, details.endsState) = (has(2), has(3), has(4))
        details.isLoss = has(9)
        if has(5) { details.notBefore = reader.time() }
        if has(6) { details.node = reader.number() as Int32 }
        if has(7) {
            details.cursor = ChangeCursor(run: reader.number(), position: reader.number(), time: reader.time())
        }
        if has(8) { details.previous = reader.record() }
        guard Int(head & 0xFF) < Self.names.count else { return nil }
        let (name, start) = (Self.names[Int(head & 0xFF)], reader.position)
        switch name {
        case .current: change = .current
        case .stale:
            let node: Int32 = reader.number()
            change = .stale(ClusterGap(reader.string(), node: node == 0 ? nil : node))
        default:
            guard let value = reader.record() else { return nil }
            change =
                name == .added
                ? .added(value)
                : name == .updated ? .updated(value) : name == .removed ? .removed(value) : .expired(value)
        }
        guard !reader.isDamaged else { return nil }
        (self.details, record) = (details, Array(reader.bytes[start..<reader.position]))
    }
}
