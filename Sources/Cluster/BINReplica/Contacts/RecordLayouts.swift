import BINMessages
import BINWire

/// The offsets of fields in an AoR record.
enum AoRField {
    static let firstContact = 0
    static let liveCount = 4
    /// AoRs without contacts use the first bytes for the links to the next and the previous one.
    static let emptyNext = 0
    static let emptyPrevious = 4
    /// The offset of a Unix time in seconds: when the AoR lost its last contact.
    static let emptySince = 8
    /// The offset of the hash of the AoR (UL-9).
    static let hash = 12
    /// Contacts have their serial number at the same place, so that a handle never fits a record of the other kind.
    static let serial = 16
    static let label = 24
    static let nextContactLabel = 28
    static let domain = 30
    static let nameLength = 32
    static let keyValuesLength = 34
    /// The offset of the record size, which is in units of the ``RecordArena``.
    static let units = 36
    /// The offset of the number of contacts, including tombstones.
    static let contactCount = 38
    /// The offset of the AoR's name, which is followed by its key/values.
    static let texts = 40
}

/// The offsets of fields in a contact record.
enum ContactField {
    /// The offset of the link to the next contact of the same AoR.
    static let next = 0
    static let aor = 4
    /// The offset of two links: to the next and to the previous contact in the same list of the timer wheel.
    static let dueNext = 8
    static let serial = AoRField.serial
    static let contactID = 24
    static let expires = 32
    static let lastModified = 40
    static let cseq = 48
    static let flags = 52
    static let branchFlags = 56
    static let methods = 60
    static let q = 64
    /// The offset of the id of the node that sent the last change.
    static let sender = 68
    /// The offset of the highest CSeq with which the contact was deleted. Only ``ContactRules/isStrict`` needs it.
    static let deletedCSeq = 72
    /// The offset of the record size, which is in units of the ``RecordArena``.
    static let units = 76
    static let marks = 78
    /// The offset of the contact's removal time. The field contains a Unix time in seconds, or 0 for never.
    static let due = 80
    /// The offsets of two numbers of ``SharedTexts``, 16 bits each. A number is 0 if the record has the text itself.
    static let sharedUserAgent = 84
    static let sharedSocket = 86
    /// The offset of the ``SIPURI/digest`` of the contact. It is 0 in an AoR that had few contacts.
    static let digest = 88
    /// The offset of the lengths of all texts, 16 bits each.
    static let lengths = 90
    static var texts: Int { lengths + 2 * ContactText.count }
}

/// The texts of a contact that the store reads by name. A record has all texts of `ContactRecord.forEachText`, in that order.
enum ContactText: Int {
    case uri, callID, userAgent, path, attributes, received, instance, socket, branchFlagNames, keyValues

    /// The number of all texts, including those without a case.
    static var count: Int { ContactRecord.OwnTexts.count }
}

extension ContactRecord {
    /// Calls `body` with each text that a contact record stores, and with its index. The AoR record has the first two texts.
    @inline(__always)
    mutating func forEachOwnText(_ body: (Int, inout Text) -> Void) {
        var index = -2
        forEachText { _, text in
            if index >= 0 { body(index, &text) }
            index += 1
        }
    }
}

/// Flags that tell whether a record contains a contact or the tombstone of a deleted contact.
struct ContactMarks: OptionSet {
    let rawValue: UInt16
    /// The contact exists. A record without this mark is the tombstone of a deleted contact.
    static let live = ContactMarks(rawValue: 1)
    /// Strict mode (``ContactRules/isStrict``): the contact was deleted before. A later insert may have restored it.
    static let deleted = ContactMarks(rawValue: 2)
}

/// A record whose memory is free after the next change.
struct DeletedRecord {
    let place: UInt32
    let units: Int
    /// The number of units with links before the record.
    var linkUnits = 0
}
