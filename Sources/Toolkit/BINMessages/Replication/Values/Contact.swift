public import BINWire

/// A registered contact, with the fields of all releases (Spec/usrloc.md, types 3 and 4).
///
/// In a received contact, fields that the sender's release lacks have their defaults. In a sent contact, fields that
/// the receiver's release lacks are left out, unless their documentation says otherwise.
///
/// One buffer holds the whole contact. Reading a text makes a string, so keep a string that you need often.
public struct Contact: Sendable {
    /// The numbers, and the positions of the texts in ``texts``. The node id and the match block are empty.
    @usableFromInline
    package internal(set) var record = ContactRecord()
    package private(set) var texts: TextArena
    /// Whether all texts are known to have only ASCII characters other than NUL.
    private(set) var isPlain = true
    private var hasID = false
    /// Whether a name in ``branchFlags`` is empty or has a space. All names then count as one, which producers refuse.
    private(set) var hasBadFlagName = false
    /// Whether ``keyValues`` came as a text that cannot be read completely, and that is kept unchanged.
    package private(set) var hasUnreadableKeyValues = false
    /// The seconds for which the contact lasts from each time that it is published; 0 if ``expires`` is fixed.
    package var lifetime: UInt32 = 0
    public var matching: ContactMatching = .receiverDefault

    /// The value of ``expires`` for a contact that never expires.
    public static let permanent: UInt64 = 0

    /// - Parameter expires: a Unix time in seconds, or ``permanent``.
    @inlinable
    public init(_ aor: AddressOfRecord, uri: String, expires: UInt64) { self.init(borrowing: aor, uri, expires) }

    // Initializers and setters take ownership of their strings, which costs two atomic operations for each. So the public
    // ones are inlined, and call functions that borrow them.
    @usableFromInline
    init(borrowing aor: borrowing AddressOfRecord, _ uri: borrowing String, _ expires: UInt64) {
        texts = TextArena(capacity: 256)
        record.expires = expires
        record.domain = add(aor.domain)
        record.aor = add(aor.name)
        record.contact = add(uri)
        record.userAgent = add("n/a")
    }

    /// Creates a contact from a record without node id and match block.
    /// - Parameter isPlain: whether all texts are known to have only ASCII characters other than NUL.
    @inline(__always)
    package init(
        _ record: ContactRecord, _ texts: consuming TextArena, hasID: Bool, isPlain: Bool,
        matching: ContactMatching = .receiverDefault
    ) {
        let isNormal =
            KeyValues.isNormal(texts.bytes(of: record.keyValues)) && texts.bytes(of: record.branchFlagNames).isWordList
        (self.record, self.texts) = (record, texts)
        (self.isPlain, self.hasID, self.matching) = (isPlain, hasID, matching)
        if !isNormal { self = normalized() }
    }

    /// Returns the contact with its key/values and flag names in their usual form, so that equal contacts compare as equal.
    @inline(never)
    private func normalized() -> Contact {
        var contact = self
        (contact.keyValues, contact.branchFlags) = (keyValues, branchFlags)
        return contact
    }

    public var aor: AddressOfRecord {
        @inlinable get { AddressOfRecord(string(record.aor), domain: string(record.domain)) }
        set {
            record.domain = add(newValue.domain)
            record.aor = add(newValue.name)
        }
    }
    /// The contact URI without brackets and header parameters. Never empty.
    @inlinable
    public var uri: String {
        get { string(record.contact) }
        set { record.contact = add(newValue) }
    }
    /// The id of the contact in the whole cluster. Received inserts have it since 2.4.2, updates since 2.4.3. If it is
    /// nil, a producer sends the id from ``ContactID/init(of:in:)``.
    public var id: ContactID? {
        get { hasID ? ContactID(record.contactID) : nil }
        set {
            hasID = newValue != nil
            record.contactID = newValue?.value ?? 0
        }
    }
    /// The id that a producer sends: ``id`` or, if it is nil, that of ``ContactID/init(of:in:)``.
    package var sentID: ContactID {
        id ?? ContactID(of: texts.bytes(of: record.contact), in: texts.bytes(of: record.aor))
    }
    @inlinable
    public var callID: String {
        get { string(record.callID) }
        set { record.callID = add(newValue) }
    }
    /// The User-Agent of the REGISTER. Servers write `n/a` if it had none.
    @inlinable
    public var userAgent: String {
        get { string(record.userAgent) }
        set { record.userAgent = add(newValue) }
    }
    /// The value of the Path header field.
    @inlinable
    public var path: String {
        get { string(record.path) }
        set { record.path = add(newValue) }
    }
    /// Registration attributes, free text.
    @inlinable
    public var attributes: String {
        get { string(record.attributes) }
        set { record.attributes = add(newValue) }
    }
    /// The address from which the REGISTER came, `sip:ip:port[;transport=…]`, or empty.
    @inlinable
    public var received: String {
        get { string(record.received) }
        set { record.received = add(newValue) }
    }
    /// The value of `+sip.instance`. Receivers use it only in inserts (UL-36).
    @inlinable
    public var instance: String {
        get { string(record.instance) }
        set { record.instance = add(newValue) }
    }
    /// The Unix time of the expiry in seconds, or ``permanent``. 10 marks a deleted contact that is still in the
    /// database (UL-20).
    public var expires: UInt64 {
        get { record.expires }
        set { (record.expires, lifetime) = (newValue, 0) }
    }
    /// The q value of the contact times 1000, from 0 to 1000; -1 if unspecified.
    public var q: Int32 {
        get { record.q }
        set { record.q = newValue }
    }
    /// The socket that received the REGISTER: `proto:ip:port`, in 3.0 and later also `proto:tag`, or empty. 2.1 and
    /// 2.2.0–2.2.2 refuse a contact unless they listen on this socket themselves (UL-14).
    @inlinable
    public var socket: String {
        get { string(record.socket) }
        set { record.socket = add(newValue) }
    }
    /// The CSeq number of the REGISTER. Receivers ignore inserts and updates with an old number (UL-32 to UL-35).
    public var cseq: Int32 {
        get { record.cseq }
        set { record.cseq = newValue }
    }
    public var flags: ContactFlags {
        get { ContactFlags(rawValue: record.flags) }
        set { record.flags = newValue.rawValue }
    }
    public var branchFlags: BranchFlags {
        get {
            let text = record.branchFlagNames
            if text.isEmpty && !hasBadFlagName { return BranchFlags(bits: record.branchFlags) }
            let isOneName = hasBadFlagName || !hasSpace(text)
            return BranchFlags(bits: record.branchFlags, names: isOneName ? [string(text)] : words(of: text))
        }
        @inlinable set { store(newValue) }
    }
    public var methods: SIPMethods {
        get { SIPMethods(rawValue: record.methods) }
        set { record.methods = newValue.rawValue }
    }
    /// The Unix time of the last change, in seconds.
    public var lastModified: UInt64 {
        get { record.lastModified }
        set { record.lastModified = newValue }
    }
    /// The key/values of the contact. Sent in inserts of 3.0 and later, and in updates of 2.4.2 and later. An empty map
    /// in an update does not change the map of the receiver (UL-11). Invalid text from a peer has no entries,
    /// but is kept (UL-53).
    public var keyValues: KeyValues {
        get { KeyValues(received: texts.bytes(of: record.keyValues)) }
        @inlinable set { store(newValue) }
    }

    /// Returns whether the registration has not expired at a Unix time in seconds.
    public func isValid(at time: UInt64) -> Bool { expires == Contact.permanent || expires > time }

    /// The key under which ``ReplicationProducer/delete(_:)-(ContactKey)`` deletes this contact.
    public var key: ContactKey {
        ContactKey(aor, uri: uri, callID: callID, cseq: cseq, matching: matching)
    }

    /// The sharing tag that owns the contact: the value of `_st` in ``keyValues`` (UL-10, UL-42). Set by 3.0 and later.
    public var sharingTag: String? {
        get { KeyValues.string(for: "_st", in: texts.bytes(of: record.keyValues)) }
        set { keyValues["_st"] = newValue.map { .string($0) } }
    }
}

extension Contact {
    /// Returns a text as a string. It has no effects, so the compiler removes calls whose result is not used.
    @usableFromInline @_effects(readonly) @inline(never)
    func string(_ text: Text) -> String {
        if text.isEmpty { return "" }
        return isPlain ? String(ascii: texts.bytes(of: text)) : texts[text]
    }

    private func words(of text: Text) -> [String] {
        string(text).utf8.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
    }

    @usableFromInline @inline(never)
    mutating func add(_ text: borrowing String) -> Text {
        makeRoom()
        return texts.add(text, isPlain: &isPlain)
    }

    /// Sets the text that has this name in the specification.
    package mutating func set(_ value: String, named name: String) {
        let added = add(value)
        record.forEachText { if $0.description == name { $1 = added } }
    }

    @usableFromInline
    mutating func store(_ flags: borrowing BranchFlags) {
        makeRoom()
        record.branchFlags = flags.bits
        hasBadFlagName = false
        let start = texts.count
        for index in flags.names.indices {
            if index > 0 { _ = texts.add(" ") }
            let name = texts.add(flags.names[index], isPlain: &isPlain)
            if name.isEmpty || hasSpace(name) { hasBadFlagName = true }
        }
        record.branchFlagNames = Text(start..<texts.count)
    }

    @usableFromInline
    mutating func store(_ map: borrowing KeyValues) {
        makeRoom()
        record.keyValues = texts.add(map)
        hasUnreadableKeyValues = !map.isReadable
        if !texts.isPlain(record.keyValues) { isPlain = false }
    }

    @inline(__always)
    private func hasSpace(_ text: Text) -> Bool { texts.span.contains(UInt8(ascii: " "), in: text) }

    @inline(__always)
    private mutating func makeRoom() {
        if texts.count > 1024 { removeReplacedTexts() }
    }

    /// Removes the texts that others have replaced, if they take more than half of the buffer.
    @inline(never)
    private mutating func removeReplacedTexts() {
        let packed = packed
        if packed.texts.count < texts.count / 2 { (record, texts) = packed }
    }

    /// The record, and its texts in the order of the fields and without other bytes.
    private var packed: (record: ContactRecord, texts: TextArena) {
        var (record, arena) = (self.record, TextArena(capacity: 256))
        record.forEachText { _, text in text = arena.add(texts.bytes(of: text)) }
        return (record, arena)
    }
}

extension RawSpan {
    /// Whether exactly one space separates the words of a text, and none surrounds them. True for an empty text.
    package var isWordList: Bool {
        var isAfterSpace = true
        for position in 0..<byteCount {
            let isSpace = uint8(uncheckedAt: position) == UInt8(ascii: " ")
            if isSpace && isAfterSpace { return false }
            isAfterSpace = isSpace
        }
        return isEmpty || !isAfterSpace
    }
}

extension Contact: Hashable {
    public static func == (left: Contact, right: Contact) -> Bool {
        guard left.hasID == right.hasID, left.hasBadFlagName == right.hasBadFlagName, left.matching == right.matching
        else { return false }
        let (first, second) = (left.packed, right.packed)
        return first.record == second.record && first.texts.span.isEqual(second.texts.span)
    }

    public func hash(into hasher: inout Hasher) {
        let packed = packed
        hasher.combine(packed.record)
        hasher.combine(packed.texts.bytes)
    }
}

/// The fields that identify a contact to delete (Spec/usrloc.md, type 5).
public struct ContactKey: Hashable, Sendable {
    public var aor: AddressOfRecord
    public var uri: String
    public var callID: String
    /// The CSeq number of the deletion. The receiver keeps the contact if its stored CSeq number is higher (UL-35).
    public var cseq: Int32
    /// The way in which the receiver looks up the contact. Servers send ``ContactMatching/uriAndCallID`` by default.
    public var matching: ContactMatching

    public init(
        _ aor: AddressOfRecord, uri: String, callID: String, cseq: Int32, matching: ContactMatching = .uriAndCallID
    ) {
        self.aor = aor
        self.uri = uri
        self.callID = callID
        self.cseq = cseq
        self.matching = matching
    }
}

/// The way in which a receiver looks up a contact (Spec/usrloc.md, match block; 3.1.3 and later).
///
/// Producers refuse ``parameters(_:)`` for earlier releases, which could find the wrong contact (UL-6).
public enum ContactMatching: Hashable, Codable, Sendable {
    /// The receiver decides how to look up the contact. Received packets without a match block have this value.
    case receiverDefault
    case uri
    case uriAndCallID
    /// The contact is looked up by the values of at most 64 URI parameters, given by name.
    case parameters([String])
}

/// Branch flags of a contact (Spec/usrloc.md, cflags).
///
/// Bits and names cannot be converted into each other, because the script of each node defines the bits. A contact for
/// nodes of all releases needs both.
public struct BranchFlags: Hashable, Sendable {
    /// The flags as bits, for releases up to 3.5.
    public var bits: Int32
    /// The names of the flags, for 3.6 and later. A name has no spaces.
    public var names: [String]

    public init(bits: Int32 = 0, names: [String] = []) {
        self.bits = bits
        self.names = names
    }
}
