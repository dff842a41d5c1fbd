import BINWire

/// The parts of a contact id, which identifies a contact in the whole cluster (Spec/usrloc.md, contact id).
public struct ContactID: Hashable, Sendable {
    /// The number of the contact in its AoR, 0 to 16383.
    public var contactLabel: UInt16
    /// The number of the AoR in its hash slot.
    public var recordLabel: UInt32
    /// The low 16 bits of the hash of the AoR.
    public var aorHash: UInt16

    /// Creates an id from its 64-bit form. The two highest bits are ignored.
    public init(_ value: UInt64) {
        contactLabel = UInt16(truncatingIfNeeded: value & 0x3FFF)
        recordLabel = UInt32(truncatingIfNeeded: value >> 14)
        aorHash = UInt16(truncatingIfNeeded: value >> 46)
    }

    /// Creates an id from the numbers that a server assigned to the AoR and to the contact.
    public init(aor: String, recordLabel: UInt32, contactLabel: UInt16) {
        self.contactLabel = contactLabel & 0x3FFF
        self.recordLabel = recordLabel
        self.aorHash = UInt16(truncatingIfNeeded: ContactID.hash(aor))
    }

    /// Creates an id from hashes of the AoR and the contact URI, so that a producer needs no table to send the same id again.
    ///
    /// Two contacts of an AoR get the same id with a probability of 1 in 16,384. Management commands then reach only one of them,
    /// and servers up to 3.4.9, and from 3.5.0 to 3.5.2, store only one of them in a database.
    public init(of uri: String, in aor: String) {
        unsafe self.init(of: uri.utf8.span.bytes, in: aor.utf8.span.bytes)
    }

    init(of uri: RawSpan, in aor: RawSpan) {
        contactLabel = UInt16(truncatingIfNeeded: KeyHash.hash(uri) & 0x3FFF)
        recordLabel = ContactID.recordLabel(of: aor)
        aorHash = UInt16(truncatingIfNeeded: KeyHash.hash(aor))
    }

    /// Returns a label that keeps ids distinct if AoRs have the same ``aorHash``, as many in a large cluster do.
    ///
    /// Its highest bit is 0, because servers continue to count from the highest label, and have only 32 bits.
    static func recordLabel(of aor: RawSpan) -> UInt32 { Checksum.compute(aor) & 0x7FFF_FFFF }

    private static func hash(_ text: String) -> UInt32 { unsafe KeyHash.hash(text.utf8.span.bytes) }

    /// The id as the 64-bit number that packets contain.
    public var value: UInt64 {
        UInt64(contactLabel & 0x3FFF) | UInt64(recordLabel) << 14 | UInt64(aorHash) << 46
    }
}
