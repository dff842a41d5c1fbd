import BINMessages
import BINWire

/// A contact in a ``ContactStore``. Its texts are read in place, not copied.
package struct ContactView: ~Escapable {
    /// The contact's record, and everything after it in the same chunk of the ``RecordArena``.
    private let record: RawSpan
    /// The ``SharedTexts/blocks`` of the store.
    private let shared: RawSpan

    /// Creates a view of the contact with this serial number. Returns nil if `record` was reused for another contact.
    @_lifetime(copy record, copy shared)
    init?(_ record: RawSpan, serial: UInt64, shared: RawSpan) {
        self.init(unchecked: record, shared: shared)
        guard record.byteCount >= ContactField.texts, self.serial == serial else { return nil }
        var end = ContactField.texts
        for index in 0..<ContactText.count { end += length(index) }
        guard end <= record.byteCount else { return nil }
    }

    /// Creates a view of a record that is known to be a contact.
    @inline(__always)
    @_lifetime(copy record, copy shared)
    init(unchecked record: RawSpan, shared: RawSpan) {
        self.record = record
        self.shared = shared
    }

    @inline(__always)
    private func length(_ index: Int) -> Int { Int(record.uint16(uncheckedAt: ContactField.lengths + 2 * index)) }

    @inline(__always)
    @_lifetime(copy self)
    func text(_ text: ContactText) -> RawSpan { self.text(at: text.rawValue) }

    /// Returns the text with an index of `ContactRecord.forEachOwnText`.
    @inline(__always)
    @_lifetime(copy self)
    func text(at text: Int) -> RawSpan {
        if text == ContactText.userAgent.rawValue || text == ContactText.socket.rawValue {
            let field = text == ContactText.socket.rawValue ? ContactField.sharedSocket : ContactField.sharedUserAgent
            let number = record.uint16(uncheckedAt: field)
            if number != 0 { return SharedTexts.text(number, in: shared) }
        }
        var start = ContactField.texts
        for index in 0..<text { start += length(index) }
        return record.extracting(start..<(start + length(text)))
    }

    @inline(__always)
    private func integer(_ offset: Int) -> Int32 { Int32(bitPattern: record.uint32(uncheckedAt: offset)) }

    var serial: UInt64 { record.uint64(uncheckedAt: ContactField.serial) }
    var marks: ContactMarks { ContactMarks(rawValue: record.uint16(uncheckedAt: ContactField.marks)) }

    package var uri: RawSpan { @_lifetime(copy self) get { text(.uri) } }
    package var callID: RawSpan { @_lifetime(copy self) get { text(.callID) } }
    package var userAgent: RawSpan { @_lifetime(copy self) get { text(.userAgent) } }
    /// The value of the Path header field in the registration.
    package var path: RawSpan { @_lifetime(copy self) get { text(.path) } }
    package var attributes: RawSpan { @_lifetime(copy self) get { text(.attributes) } }
    /// The real source of the REGISTER request, such as `sip:192.0.2.1:4000`; may be empty.
    package var received: RawSpan { @_lifetime(copy self) get { text(.received) } }
    /// The value of the contact parameter `+sip.instance`.
    package var instance: RawSpan { @_lifetime(copy self) get { text(.instance) } }
    /// The socket that received the registration.
    package var socket: RawSpan { @_lifetime(copy self) get { text(.socket) } }
    /// The names of the branch flags, separated by spaces. Only 3.6 and later send them.
    package var branchFlagNames: RawSpan { @_lifetime(copy self) get { text(.branchFlagNames) } }
    /// The key/values of the contact as a JSON object; may be empty.
    package var keyValues: RawSpan { @_lifetime(copy self) get { text(.keyValues) } }
    /// The contact id (Spec/usrloc.md). With ``ContactRules/isStrict``, it is 0 if the sender's release has no ids.
    package var contactID: UInt64 { record.uint64(uncheckedAt: ContactField.contactID) }
    /// The time of expiry in seconds since 1970; 0 for never.
    package var expires: UInt64 { record.uint64(uncheckedAt: ContactField.expires) }
    /// The time of the last change in seconds since 1970.
    package var lastModified: UInt64 { record.uint64(uncheckedAt: ContactField.lastModified) }
    package var cseq: Int32 { integer(ContactField.cseq) }
    /// The flags of the contact as bits (Spec/usrloc.md, flags).
    package var flags: Int32 { integer(ContactField.flags) }
    /// The branch flags as bits. Only releases up to 3.5 send them.
    package var branchFlags: Int32 { integer(ContactField.branchFlags) }
    /// The SIP methods that the contact accepts, as bits.
    package var methods: Int32 { integer(ContactField.methods) }
    /// The preference `q` multiplied by 1000; -1 if unspecified.
    package var q: Int32 { integer(ContactField.q) }
    /// The id of the node that sent the last change of the contact.
    package var sender: Int32 { integer(ContactField.sender) }
    /// Returns whether the contact is registered at `now`, in seconds since 1970.
    package func isValid(at now: UInt64) -> Bool { marks.contains(.live) && (expires == 0 || expires > now) }

    /// The sharing tag of the contact, from its key/value `_st` (UL-10).
    package var sharingTag: String? {
        guard !keyValues.isEmpty, case .string(let tag)? = KeyValues(received: keyValues)["_st"] else { return nil }
        return tag
    }
}

/// An address of record in a ``ContactStore``. Its texts are read in place, not copied.
package struct AoRView: ~Escapable {
    private let record: RawSpan

    /// Creates a view of the AoR with this serial number. Returns nil if `record` was reused for another AoR.
    @_lifetime(copy record)
    init?(_ record: RawSpan, serial: UInt64) {
        self.init(unchecked: record)
        guard record.byteCount >= AoRField.texts, self.serial == serial else { return nil }
        guard AoRField.texts + nameLength + keyValuesLength <= record.byteCount else { return nil }
    }

    @inline(__always)
    @_lifetime(copy record)
    init(unchecked record: RawSpan) { self.record = record }

    var serial: UInt64 { record.uint64(uncheckedAt: AoRField.serial) }
    var domain: UInt16 { record.uint16(uncheckedAt: AoRField.domain) }
    private var nameLength: Int { Int(record.uint16(uncheckedAt: AoRField.nameLength)) }
    private var keyValuesLength: Int { Int(record.uint16(uncheckedAt: AoRField.keyValuesLength)) }
    private var isEmpty: Bool { record.uint16(uncheckedAt: AoRField.contactCount) == 0 }
    var firstContact: UInt32 { isEmpty ? 0 : record.uint32(uncheckedAt: AoRField.firstContact) }

    package var name: RawSpan {
        @_lifetime(copy self) get { record.extracting(AoRField.texts..<(AoRField.texts + nameLength)) }
    }
    /// The key/values of the address of record as a JSON object; may be empty.
    package var keyValues: RawSpan {
        @_lifetime(copy self)
        get {
            let start = AoRField.texts + nameLength
            return record.extracting(start..<(start + keyValuesLength))
        }
    }
    /// The record label: the number of the address of record in its hash slot (Spec/usrloc.md, contact id).
    package var label: UInt32 { record.uint32(uncheckedAt: AoRField.label) }
    /// The number that the next new contact gets in its id (Spec/usrloc.md, contact id).
    package var nextContactLabel: UInt16 { record.uint16(uncheckedAt: AoRField.nextContactLabel) }
    /// The hash of the address of record, as the protocol defines it (UL-9).
    package var hash: UInt32 { record.uint32(uncheckedAt: AoRField.hash) }
}
