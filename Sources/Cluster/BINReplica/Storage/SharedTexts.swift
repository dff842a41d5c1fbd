import BINWire

/// Texts that many records have, each stored once under a number. None is removed, so no references are counted.
///
/// The first text with a hash keeps its slot, and later ones are not shared. So peers cannot slow the search down.
struct SharedTexts: Sendable {
    /// One block for each number: the length, and the bytes. The number 0 stands for no text.
    private var storage: [UInt8] = []
    private var slots: [UInt16] = []

    private static let blockSize = 128
    private static let slotBits = 12
    /// The lengths that fit into a block, and fill a word of the hash.
    private static let lengths = 8..<blockSize

    var blocks: RawSpan {
        @inline(__always) @_lifetime(borrow self)
        borrowing get { unsafe _overrideLifetime(storage.span.bytes, borrowing: self) }
    }

    var bytes: Int { storage.count + slots.count * 2 }

    @inline(__always)
    @_lifetime(copy blocks)
    static func text(_ number: UInt16, in blocks: RawSpan) -> RawSpan {
        let start = (Int(number) - 1) * blockSize
        guard start >= 0, start < blocks.byteCount else { return blocks.extracting(first: 0) }
        return blocks.extracting(start + 1..<start + 1 + Int(blocks.uint8(uncheckedAt: start)))
    }

    /// Returns the number of a text, which is at most 4096; 0 if the text cannot be shared.
    mutating func share(_ text: RawSpan) -> UInt16 {
        guard Self.lengths.contains(text.byteCount) else { return 0 }
        if slots.isEmpty { slots = [UInt16](repeating: 0, count: 1 << Self.slotBits) }
        let slot = Self.slot(of: text)
        let number = slots[slot]
        guard number == 0 else { return Self.text(number, in: blocks).isEqual(text) ? number : 0 }
        storage.append(UInt8(text.byteCount))
        storage.append(text)
        storage += repeatElement(0, count: Self.blockSize - 1 - text.byteCount)
        slots[slot] = UInt16(storage.count / Self.blockSize)
        return slots[slot]
    }

    private static func slot(of text: RawSpan) -> Int {
        var (hash, offset) = (text.uint64(uncheckedAt: text.byteCount - 8), 0)
        while offset + 8 <= text.byteCount {
            hash = (hash ^ hash >> 32 ^ text.uint64(uncheckedAt: offset)) &* 0x9E37_79B9_7F4A_7C15
            offset += 8
        }
        return Int(hash >> (64 - slotBits))
    }
}
