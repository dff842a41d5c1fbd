import BINWire

// An entry in the memory of a ledger: the hash of its key, its marks, its numbers, and its packed packet.

extension LedgerEntry {
    /// Returns the hash of the key in a packed entry.
    static func record(in packed: RawSpan) -> UInt64 { packed.uint64(uncheckedAt: 0) }

    /// Appends all that precedes the packet.
    func packOutline(record: UInt64, packetLength: Int, into bytes: inout [UInt8]) {
        func bit(_ isSet: Bool, _ position: UInt16) -> UInt16 { isSet ? 1 << position : 0 }
        var marks = UInt16(state.rawValue) | UInt16(version.kind.rawValue) << 2 | UInt16(version.matching.rawValue) << 4
        marks |= bit(isFound, 7) | bit(isMissing, 8) | bit(isContested, 9) | bit(isOnTrial, 10)
        marks |= bit(isTimeout, 12) | bit(isOrdered, 13) | bit(isAbsent, 14) | bit(seenAt != 0, 15)
        bytes.append(littleEndian: record)
        bytes.append(littleEndian: marks | bit(writtenAt != nil, 11))
        // Numbers that are usually equal take one byte as a difference.
        bytes.append(varying: Int64(origin))
        bytes.append(varying: time)
        bytes.append(varying: slack)
        bytes.append(varying: version.sequence)
        bytes.append(varying: version.modified)
        bytes.append(varying: version.expires ^ version.modified)
        bytes.append(varying: highestSequence ^ version.sequence)
        bytes.append(varying: highestModified ^ version.modified)
        bytes.append(varying: overruledAt == 0 ? 0 : (overruledAt ^ time) &+ 1)
        bytes.append(varying: position)
        bytes.append(varying: Int64(source))
        if let writtenAt {
            bytes.append(varying: writtenAt)
            bytes.append(attempts << 1 | (isRewritten ? 1 : 0))
        }
        if seenAt != 0 { bytes.append(varying: seenAt) }
        bytes.append(varying: Int64(packetLength))
    }

    /// Reads the *outline* of a packed entry: its version has only the kind, the matching and the numbers, but neither names
    /// nor a packet. That needs no allocation.
    /// - Returns: also the length of the packet, and the offset of its packed form.
    static func outline(in packed: RawSpan) -> (entry: LedgerEntry, length: Int, offset: Int) {
        let marks = packed.uint16(uncheckedAt: 8)
        var offset = 10
        let kind = RecordVersion.Kind(rawValue: UInt8(marks >> 2 & 3)) ?? .contact
        var version = RecordVersion(.init(group: .init(kind: kind, name: []), name: [], instance: []), packet: [])
        version.matching = RecordVersion.Matching(rawValue: UInt8(marks >> 4 & 7)) ?? .parameters
        let origin = Int32(truncatingIfNeeded: packed.varying(at: &offset))
        let (time, slack) = (packed.varying(at: &offset), packed.varying(at: &offset))
        (version.sequence, version.modified) = (packed.varying(at: &offset), packed.varying(at: &offset))
        version.expires = packed.varying(at: &offset) ^ version.modified
        var entry = LedgerEntry(version, origin: origin, time: time, slack: slack)
        entry.state = State(rawValue: Int32(marks & 3)) ?? .abandoned
        entry.highestSequence ^= packed.varying(at: &offset)
        entry.highestModified ^= packed.varying(at: &offset)
        let twins = packed.varying(at: &offset)
        entry.overruledAt = twins == 0 ? 0 : (twins &- 1) ^ time
        entry.position = packed.varying(at: &offset)
        entry.source = Int32(truncatingIfNeeded: packed.varying(at: &offset))
        (entry.isFound, entry.isMissing) = (marks >> 7 & 1 == 1, marks >> 8 & 1 == 1)
        (entry.isContested, entry.isOnTrial) = (marks >> 9 & 1 == 1, marks >> 10 & 1 == 1)
        entry.isTimeout = marks >> 12 & 1 == 1
        entry.isOrdered = marks >> 13 & 1 == 1
        entry.isAbsent = marks >> 14 & 1 == 1
        if marks >> 11 & 1 == 1 {
            entry.writtenAt = packed.varying(at: &offset)
            let write = packed.varying(at: &offset)
            entry.attempts = UInt8(truncatingIfNeeded: write >> 1)
            entry.isRewritten = write & 1 == 1
        }
        if marks >> 15 == 1 { entry.seenAt = packed.varying(at: &offset) }
        let length = Int(packed.varying(at: &offset))
        return (entry, length, offset)
    }
}

extension [UInt8] {
    /// Appends seven bits per byte, the lowest first. The highest bit of a byte says that more follow.
    fileprivate mutating func append(varying number: Int64) {
        var rest = UInt64(bitPattern: number)
        while rest > 0x7F {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(truncatingIfNeeded: rest))
    }
}

extension RawSpan {
    fileprivate func varying(at offset: inout Int) -> Int64 {
        var (number, shift) = (Int64(0), Int64(0))
        while true {
            let byte = uint8(uncheckedAt: offset)
            number |= Int64(byte & 0x7F) &<< shift
            (offset, shift) = (offset &+ 1, shift &+ 7)
            if byte < 0x80 { return number }
        }
    }
}
