import BINWire

/// The hash of AoRs and Call-IDs that is part of contact ids and dialog ids (Spec/usrloc.md, hash).
package enum KeyHash {
    /// Returns the hash of `bytes`. In a table of 2ⁿ slots, its low n bits are the number of the slot.
    package static func hash(_ bytes: RawSpan) -> UInt32 {
        var hash: UInt32 = 0
        var position = 0
        while position + 4 <= bytes.byteCount {
            // The same as the loop below: a byte with its highest bit set counts 256 less.
            let word = bytes.uint32(uncheckedAt: position).byteSwapped
            let value = word &- (word & 0x8080_8080) &<< 1
            hash &+= value ^ (value >> 3)
            position += 4
        }
        var value: UInt32 = 0
        while position < bytes.byteCount {
            value = value &* 256 &+ signed(bytes.uint8(uncheckedAt: position))
            position += 1
        }
        hash &+= value ^ (value >> 3)
        return hash &+ (hash >> 11) &+ (hash >> 13) &+ (hash >> 23)
    }

    /// Sign-extends a byte to 32 bits, because OpenSIPS hashes bytes as signed numbers (UL-9).
    private static func signed(_ byte: UInt8) -> UInt32 { UInt32(bitPattern: Int32(Int8(bitPattern: byte))) }
}
