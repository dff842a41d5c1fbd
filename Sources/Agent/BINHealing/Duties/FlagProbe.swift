package import BINMessages
import BINWire

/// A contact with all branch flags, which the own server has for a moment (HE-45).
///
/// No command lists the bits of the flags. But a server shows the flags of a contact by name, the highest bit first.
package struct FlagProbe: Sendable {
    package let aor: AddressOfRecord
    package let insert: ServerWrite
    package let removal: ServerWrite

    private static let user = "opensips-bin-flags"
    private static let userWithDomain = user + "@flags.invalid"
    /// The seconds after which the contact expires if its removal is lost.
    private static let lifetime: Int64 = 5
    /// The flag that keeps a contact out of the database.
    private static let memoryOnly: Int32 = 1

    /// - Parameter sample: a contact of the same table, which shows whether AoRs have domains.
    init?(like sample: RecordVersion, _ packets: RecordPackets, at unixSeconds: Int64) {
        guard let record = packets.contact(in: sample.packet)?.record else { return nil }
        let hasDomain = sample.packet[record.aor.range].contains(UInt8(ascii: "@"))
        let table = String(wire: Array(sample.packet[record.domain.range]))
        aor = AddressOfRecord(hasDomain ? Self.userWithDomain : Self.user, domain: table)
        var texts = TextArena()
        var insert = ContactInsert()
        insert.record.domain = texts.add(table)
        insert.record.aor = texts.add(aor.name)
        insert.record.contact = texts.add("sip:flags@127.0.0.1:9")
        insert.record.callID = texts.add("flags-\(unixSeconds)")
        insert.record.userAgent = texts.add("opensips-bin")
        insert.record.cseq = 1
        insert.record.expires = UInt64(clamping: unixSeconds + Self.lifetime)
        insert.record.flags = Self.memoryOnly
        insert.record.branchFlags = -1
        insert.record.match = RecordPackets.exactMatch
        var removal = AoRDelete()
        (removal.domain, removal.aor) = (insert.record.domain, insert.record.aor)
        self.insert = packets.write(.flagProbe, [packets.encode(insert, packets.contacts, texts.bytes)])
        self.removal = packets.write(.flagProbe, [packets.encode(removal, packets.contacts, texts.bytes)])
    }

    /// Returns whether a group is the AoR of a probe.
    static func owns(_ group: RecordVersion.Group) -> Bool {
        [user, userWithDomain].contains(String(wire: group.aor))
    }

    /// Returns the flags in the order of their bits.
    /// - Parameter listed: the contact as the server shows it.
    package func flags(in listed: Contact) -> [String] { listed.branchFlags.names.reversed() }
}
