import BINWire

// Pages and the agent's file have entries in the same form (HE-10).

extension LedgerEntry {
    /// The largest packet that fits into a page.
    static let packetLimit = 44_000
    /// The values of times and of the other numbers. Their sums cannot overflow.
    static let numbers: Range<Int64> = 0..<1 << 50

    /// The number of bytes before the packet.
    private static let headSize = 56

    func append(to bytes: inout [UInt8], forOwnUse: Bool) {
        let ownMarks: Int32 = (isMissing ? 2 : 0) | (isContested ? 4 : 0) | (isOnTrial ? 8 : 0)
        let marks: Int32 = (isFound ? 1 : 0) | (isTimeout ? 16 : 0) | (isOrdered ? 32 : 0)
        let neverHeld: Int32 = wasOnServer ? 0 : 64
        func append(_ number: Int64) { bytes.append(littleEndian: min(number, Self.numbers.upperBound - 1)) }
        bytes.append(littleEndian: state.rawValue)
        bytes.append(littleEndian: marks | (forOwnUse ? ownMarks | neverHeld : 0))
        bytes.append(littleEndian: origin)
        append(time)
        append(slack)
        append(highestSequence)
        append(highestModified)
        append(overruledAt)
        bytes.append(littleEndian: Int32(version.packet.count))
        bytes += version.packet
    }

    /// Returns the entries in a page or in a row of the file; nil if they are damaged.
    static func list(in bytes: [UInt8], _ packets: RecordPackets) -> [LedgerEntry]? {
        var (entries, rest) = ([LedgerEntry](), bytes.span.bytes)
        while !rest.isEmpty {
            guard rest.byteCount >= headSize, case let end = headSize + Int(rest.uint32(uncheckedAt: headSize - 4)),
                end <= rest.byteCount, let version = packets.version(in: rest.extracting(headSize..<end).array),
                let entry = LedgerEntry(version, head: rest)
            else { return nil }
            entries.append(entry)
            rest = rest.extracting(droppingFirst: end)
        }
        return entries
    }

    private init?(_ version: RecordVersion, head: RawSpan) {
        func word(_ offset: Int) -> Int32 { Int32(bitPattern: head.uint32(uncheckedAt: offset)) }
        func number(_ index: Int) -> Int64 { Int64(bitPattern: head.uint64(uncheckedAt: 12 + 8 * index)) }
        guard let state = State(rawValue: word(0)), !version.isRemoval || state == .removed,
            (0..<5).allSatisfy({ Self.numbers.contains(number($0)) })
        else { return nil }
        let marks = word(4)
        self.init(version, origin: word(8), time: number(0), slack: number(1))
        (self.state, highestSequence, highestModified, overruledAt) = (state, number(2), number(3), number(4))
        (isFound, isMissing, isContested, isOnTrial) = (marks & 1 != 0, marks & 2 != 0, marks & 4 != 0, marks & 8 != 0)
        isTimeout = marks & 16 != 0 && state == .abandoned
        isOrdered = marks & 32 != 0
        isAbsent = marks & 64 != 0
    }
}
