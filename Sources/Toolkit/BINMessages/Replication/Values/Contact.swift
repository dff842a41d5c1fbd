public import BINWire

/// A registered contact, with the fields of all releases (Spec/usrloc.md, types 3 and 4).
///
/// In a received contact, fields that the sender's release lacks have their defaults. In a sent contact, fields that
/// the receiver's release lacks are left out, unless their documentation says otherwise.
///
/// One buffer holds all texts. Reading a text makes a string, so keep a string that you need often.
public struct Contact: Sendable {
    /// The fields. Copies of a contact share them until one is changed, because moving 200 bytes costs as much as decoding them.
    ///
    /// Only the sole owner changes them, and never in overlapping accesses, so Swift need not check either.
    @usableFromInline @safe
    final class Storage: @unchecked Sendable {
        @usableFromInline @safe @exclusivity(unchecked) var record = ContactRecord()
        @safe @exclusivity(unchecked) var texts: TextArena
        @safe @exclusivity(unchecked) var traits = Traits()

        init(_ texts: consuming TextArena) { self.texts = texts }
    }

    struct Traits {
        /// Whether all texts are known to have only ASCII characters other than NUL.
        var isPlain = true
        var hasID = false
        /// Whether a name in ``branchFlags`` is empty or has a space. All names then count as one, which producers refuse.
        var hasBadFlagName = false
        var hasUnreadableKeyValues = false
        /// Whether the key/values are known to be harmless.
        var hasSimpleKeyValues = false
        var lifetime: UInt32 = 0
        /// The value of ``ContactID/init(of:in:)``; 0 if it is not computed yet. Computing it costs as much as a packet.
        var derivedID: UInt64 = 0
        var matching = ContactMatching.receiverDefault
    }

    @usableFromInline var storage: Storage

    /// The numbers, and the positions of the texts in ``texts``. The node id and the match block are empty.
    @inlinable
    package var record: ContactRecord {
        _read { yield storage.record }
        _modify {
            own()
            yield &storage.record
        }
    }
    package var texts: TextArena { storage.texts }
    private(set) var traits: Traits {
        @inline(always) _read { yield storage.traits }
        @inline(always) _modify {
            own()
            yield &storage.traits
        }
    }
    /// Whether ``keyValues`` came as a text that cannot be read completely, and that is kept unchanged.
    package var hasUnreadableKeyValues: Bool { traits.hasUnreadableKeyValues }
    /// The seconds for which the contact lasts from each time that it is published; 0 if ``expires`` is fixed.
    package var lifetime: UInt32 {
        get { traits.lifetime }
        set { traits.lifetime = newValue }
    }
    public var matching: ContactMatching {
        get { traits.matching }
        set { traits.matching = newValue }
    }

    /// The value of ``expires`` for a contact that never expires.
    public static let permanent: UInt64 = 0

    /// - Parameter expires: a Unix time in seconds, or ``permanent``.
    @inlinable
    public init(_ aor: AddressOfRecord, uri: String, expires: UInt64) { self.init(borrowing: aor, uri, expires) }

    // Initializers and setters take ownership of their strings, which costs two atomic operations for each. So the public
    // ones are inlined, and call functions that borrow them.
    @usableFromInline
    init(borrowing aor: borrowing AddressOfRecord, _ uri: borrowing String, _ expires: UInt64) {
        storage = Storage(TextArena(capacity: 256))
        storage.record.expires = expires
        storage.record.domain = append(aor.domain)
        storage.record.aor = append(aor.name)
        storage.record.contact = append(uri)
        storage.record.userAgent = append("n/a")
        storage.traits.derivedID = derivedID.value
    }

    /// Creates a contact from a record without node id and match block.
    /// - Parameter isPlain: whether all texts are known to have only ASCII characters other than NUL.
    package init(
        _ record: ContactRecord, _ texts: consuming TextArena, hasID: Bool, isPlain: Bool,
        matching: ContactMatching = .receiverDefault
    ) {
        storage = Storage(texts)
        storage.record = record
        storage.traits = Traits(isPlain: isPlain, hasID: hasID, matching: matching)
        normalize()
    }

    /// Creates a contact without fields, for ``assign(_:hasID:keeping:from:)``.
    init() { storage = Storage(TextArena()) }

    /// Replaces all fields by those of a decoded record. That allocates nothing if no other contact shares them.
    /// - Parameter part: the bytes of the packet from `start` on. The contact shares their memory.
    /// - Returns: whether all texts have only ASCII characters other than NUL.
    @inline(always)
    mutating func assign(_ decoded: borrowing ContactRecord, hasID: Bool, keeping part: [UInt8], from start: Int)
        -> Bool
    {
        if !isKnownUniquelyReferenced(&storage) { storage = Storage(TextArena()) }
        let (fields, bytes) = unsafe (storage, part.span.bytes)
        fields.record = copy decoded
        fields.record.serverID = 0
        fields.record.match = ContactMatch()
        fields.record.contactID = hasID ? ContactID(fields.record.contactID).value : 0
        if start != 0 {
            fields.record.forEachText { _, text in text.offset = text.isEmpty ? 0 : text.offset - UInt32(start) }
        }
        var scan = PlainScan()
        fields.record.forEachText { _, text in unsafe bytes.scan(text, into: &scan) }
        fields.texts = TextArena(part)
        fields.traits = Traits(isPlain: scan.isPlain, hasID: hasID)
        return scan.isPlain
    }

    /// Gives the key/values and the flag names their usual form, so that equal contacts compare as equal.
    @inline(always)
    mutating func normalize() {
        if !storage.texts.hasNormal(keyValues: record.keyValues, flagNames: record.branchFlagNames) {
            self = normalized()
        }
    }

    /// Makes this contact the only owner of its fields.
    @inlinable
    mutating func own() { if !isKnownUniquelyReferenced(&storage) { storage = copyStorage() } }

    @usableFromInline
    func copyStorage() -> Storage {
        let copy = Storage(storage.texts)
        copy.record = storage.record
        copy.traits = storage.traits
        return copy
    }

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
            traits.derivedID = 0
        }
    }
    /// The contact URI without brackets and header parameters. Never empty.
    public var uri: String {
        @inlinable get { string(record.contact) }
        set {
            record.contact = add(newValue)
            traits.derivedID = 0
        }
    }
    /// The id of the contact in the whole cluster. Received inserts have it since 2.4.2, updates since 2.4.3. If it is
    /// nil, a producer sends the id from ``ContactID/init(of:in:)``.
    public var id: ContactID? {
        get { traits.hasID ? ContactID(record.contactID) : nil }
        set {
            traits.hasID = newValue != nil
            record.contactID = newValue?.value ?? 0
        }
    }
    /// The id that a producer sends: ``id`` or, if it is nil, that of ``ContactID/init(of:in:)``.
    package var sentID: ContactID { ContactID(sentIDValue) }
    var sentIDValue: UInt64 {
        @inline(always) get {
            traits.hasID ? record.contactID : traits.derivedID != 0 ? traits.derivedID : derivedID.value
        }
    }
    private var derivedID: ContactID {
        let texts = texts
        return ContactID(of: texts.bytes(of: record.contact), in: texts.bytes(of: record.aor))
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
        @inlinable get { record.expires }
        set {
            record.expires = newValue
            lifetime = 0
        }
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
    @inlinable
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
            if text.isEmpty && !traits.hasBadFlagName { return BranchFlags(bits: record.branchFlags) }
            let isOneName = traits.hasBadFlagName || !hasSpace(text)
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
        return traits.isPlain ? storage.texts[ascii: text] : storage.texts[text]
    }

    private func words(of text: Text) -> [String] {
        string(text).utf8.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
    }

    @usableFromInline @inline(never)
    mutating func add(_ text: borrowing String) -> Text {
        makeRoom()
        return append(text)
    }

    /// Adds a text to fields that this contact owns.
    @inline(never)
    private func append(_ text: borrowing String) -> Text { storage.texts.add(text, isPlain: &storage.traits.isPlain) }

    /// Sets the text that has this name in the specification.
    package mutating func set(_ value: String, named name: String) {
        let added = add(value)
        record.forEachText { if $0.description == name { $1 = added } }
        traits.derivedID = 0
        traits.hasSimpleKeyValues = false
    }

    @usableFromInline
    mutating func store(_ flags: borrowing BranchFlags) {
        makeRoom()
        storage.record.branchFlags = flags.bits
        storage.traits.hasBadFlagName = false
        let start = storage.texts.count
        for index in flags.names.indices {
            if index > 0 { _ = append(" ") }
            let name = append(flags.names[index])
            if name.isEmpty || hasSpace(name) { storage.traits.hasBadFlagName = true }
        }
        storage.record.branchFlagNames = Text(start..<storage.texts.count)
    }

    @usableFromInline
    mutating func store(_ map: borrowing KeyValues) {
        makeRoom()
        storage.record.keyValues = storage.texts.add(map)
        storage.traits.hasUnreadableKeyValues = !map.isReadable
        storage.traits.hasSimpleKeyValues = map.isReadable && hasSingleString
        if !storage.texts.isPlain(record.keyValues) { storage.traits.isPlain = false }
    }

    /// Whether the key/values have at most one entry, whose value is a simple string.
    var hasSingleString: Bool { storage.texts.withSpan { KeyValues.isSingleString(record.keyValues, in: $0) } }

    @inline(__always)
    private func hasSpace(_ text: Text) -> Bool { storage.texts.withSpan { $0.contains(UInt8(ascii: " "), in: text) } }

    @inline(__always)
    private mutating func makeRoom() {
        own()
        if storage.texts.count > 1024 { removeReplacedTexts() }
    }

    /// Removes the texts that others have replaced, if they take more than half of the buffer.
    @inline(never)
    private mutating func removeReplacedTexts() {
        let packed = packed
        if packed.texts.count < texts.count / 2 { (storage.record, storage.texts) = packed }
    }

    /// The record, and its texts in the order of the fields and without other bytes.
    private var packed: (record: ContactRecord, texts: TextArena) {
        var (record, arena) = (self.record, TextArena(capacity: 256))
        let texts = texts
        record.forEachText { _, text in text = arena.add(texts.bytes(of: text)) }
        return (record, arena)
    }
}

extension TextArena {
    fileprivate func hasNormal(keyValues: Text, flagNames: Text) -> Bool {
        (keyValues.isEmpty || KeyValues.isNormal(bytes(of: keyValues))) && bytes(of: flagNames).isWordList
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
        let (own, other) = (left.traits, right.traits)
        guard own.hasID == other.hasID, own.hasBadFlagName == other.hasBadFlagName, own.matching == other.matching
        else {
            return false
        }
        let (first, second) = (left.packed, right.packed)
        return first.record == second.record && first.texts.span.isEqual(second.texts.span)
    }

    public func hash(into hasher: inout Hasher) {
        let packed = packed
        hasher.combine(packed.record)
        hasher.combine(packed.texts.bytes)
    }
}
