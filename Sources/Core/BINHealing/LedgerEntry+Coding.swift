import BINWire

// Pages and the agent's file have entries in the same form (HE-10).

extension LedgerEntry {
    /// The largest packet that fits into a page.
    static let packetLimit = 44_000
    /// The values of times and of the other numbers. Their sums cannot overflow.
    static let numbers: Range<Int64> = 0..<1 << 50

    func append(to bytes: inout [UInt8], forOwnUse: Bool) {
        let marks = forOwnUse ? [isFound, isMissing, isContested, isOnTrial] : [isFound]
        bytes.append(littleEndian: state.rawValue)
        bytes.append(littleEndian: marks.enumerated().reduce(Int32(0)) { $0 | ($1.element ? 1 << $1.offset : 0) })
        bytes.append(littleEndian: origin)
        for number in [time, slack, highestSequence, highestModified, replacedTwinsAt] {
            bytes.append(littleEndian: min(number, Self.numbers.upperBound - 1))
        }
        bytes.append(littleEndian: Int32(version.packet.count))
        bytes += version.packet
    }

    /// Returns the entries in a page or in a row of the file; nil if they are damaged.
    static func list(in bytes: [UInt8], _ packets: RecordPackets) -> [LedgerEntry]? {
        var cursor = FieldCursor(bytes.span.bytes, range: 0..<bytes.count, framing: .v2_3)
        var entries: [LedgerEntry] = []
        while !cursor.isAtEnd {
            var words: [Int32] = []
            while words.count < 14, let word = try? cursor.readInt32() { words.append(word) }
            guard words.count == 14, let state = State(rawValue: words[0]),
                let text = try? cursor.readBytes(Int(words[13])),
                let version = packets.version(in: Array(bytes[text.range])), !version.isRemoval || state == .removed
            else { return nil }
            let values = [3, 5, 7, 9, 11].map { Int64(words[$0 + 1]) << 32 | Int64(UInt32(bitPattern: words[$0])) }
            guard values.allSatisfy(numbers.contains) else { return nil }
            var entry = LedgerEntry(version, origin: words[2], time: values[0], slack: values[1])
            (entry.state, entry.highestSequence, entry.highestModified) = (state, values[2], values[3])
            (entry.replacedTwinsAt, entry.isFound, entry.isMissing) = (values[4], words[1] & 1 != 0, words[1] & 2 != 0)
            (entry.isContested, entry.isOnTrial) = (words[1] & 4 != 0, words[1] & 8 != 0)
            entries.append(entry)
        }
        return entries
    }
}
