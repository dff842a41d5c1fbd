public import BINMessages
import BINWire

/// The replicated addresses of record (AoRs) and contacts (Spec/usrloc.md).
///
/// A copy is a cheap snapshot that another task can read: copies share memory until one of them changes it.
public struct ContactStore: Sendable {
    package internal(set) var rules: ContactRules
    var isSender = false
    public let limits: ContactLimits

    var arena: RecordArena
    let keys: KeyedHash
    /// The index by AoR.
    var aors = RecordIndex()
    /// The indexes by URI and Call-ID; empty without ``hasContactIndexes``.
    var uris = RecordIndex()
    var calls = RecordIndex()
    let hasContactIndexes: Bool
    /// See ``ReplicaConfiguration/restoresContacts``.
    var restoresContacts = false
    /// See ``ReplicaConfiguration/infersMatching``.
    var infersMatching = false
    /// See ``ReplicaConfiguration/matchingChecks``.
    var matchingChecks: Int?
    /// Whether a sync or a list has had two contacts with one URI, as only servers that match by Call-ID keep them.
    var hasReadTwins = false
    /// Nil without ``ReplicaConfiguration/keepsHashes``.
    var keptHashes: RecordHashes?
    var keptPositions: HashOrder?
    /// The models of the phones, and the sockets at which they have registered.
    var sharedTexts = SharedTexts()
    var wheel = DueWheel()
    var empties = EmptyAoRs()
    /// The names of the contact tables. Each AoR stores the index of its table.
    var domains: [[UInt8]]
    /// The sockets of the replicated node.
    let sockets: NodeSockets
    /// Whether contacts of tables that are not in ``domains`` are refused.
    let hasFixedDomains: Bool
    /// The next record label of each hash slot (UL-30).
    var slotLabels = [UInt32](repeating: 0, count: ContactStore.slotCount)
    var nextSerial: UInt64 = 1
    /// Deleted records, which stay readable until the next change.
    var deleted: [DeletedRecord] = []
    var scratch: [UInt8] = []
    var order = ChangeOrder.trusted
    /// The latest deletion of a contact by each node, unless the order is trusted.
    var removals = RecentValues<[Removal]>()
    var twins = RecentValues<Twins>()

    /// The number of contacts, including expired ones that are not removed yet.
    public internal(set) var count = 0
    /// The number of tombstones, which strict mode (`ContactRules.isStrict`) keeps for deleted contacts.
    package internal(set) var tombstoneCount = 0

    /// The number of hash slots for record labels. 512 is the default of OpenSIPS.
    static let slotCount = 512

    /// `domains` are the only contact tables to accept; nil accepts all. The `seed` must be secret, because senders
    /// could otherwise cause hash collisions.
    init(
        _ rules: ContactRules, limits: ContactLimits = ContactLimits(), domains: [String]? = nil,
        sockets: NodeSockets = .all, hasContactIndexes: Bool = false, seed: UInt64
    ) {
        self.rules = rules
        self.limits = limits
        self.arena = RecordArena(byteLimit: limits.bytes)
        self.keys = KeyedHash(seed: seed)
        self.sockets = sockets
        self.hasContactIndexes = hasContactIndexes
        self.domains = (domains ?? []).map { Array($0.utf8) }
        self.hasFixedDomains = domains != nil
    }

    /// The number of addresses of record, including those without contacts.
    package var aorCount: Int { aors.count }

    /// The memory of records and indexes, in bytes.
    package var reservedBytes: Int {
        arena.reservedBytes + aors.bytes + uris.bytes + calls.bytes + wheel.bytes + (keptHashes?.bytes ?? 0)
            + (keptPositions?.bytes ?? 0) + sharedTexts.bytes
    }

    // MARK: Look-up

    /// Looks up an address of record in a contact table.
    public func addressOfRecord(_ name: RawSpan, domain: RawSpan) -> AoRHandle? {
        guard let domain = number(ofDomain: domain), let place = findAoR(name, domain) else { return nil }
        return handle(aor: place)
    }

    public func addressOfRecord(_ name: String, domain: String = "location") -> AoRHandle? {
        unsafe addressOfRecord(name.wireBytes.span.bytes, domain: domain.wireBytes.span.bytes)
    }

    /// Returns the contacts of an address of record in order of arrival, including expired ones.
    public func contacts(of aor: AoRHandle) -> [ContactHandle] {
        guard let view = self.aor(aor) else { return [] }
        return chain(view.firstContact, ContactField.next)
    }

    /// Returns a contact without copying it, or nil if it was deleted.
    @_lifetime(borrow self)
    package func contact(_ handle: ContactHandle) -> ContactView? {
        guard arena.contains(handle.place) else { return nil }
        return ContactView(arena.bytes(at: handle.place), serial: handle.serial, shared: sharedTexts.blocks)
    }

    /// Returns an address of record without copying it, or nil if it was deleted.
    @_lifetime(borrow self)
    package func aor(_ handle: AoRHandle) -> AoRView? {
        guard arena.contains(handle.place) else { return nil }
        return AoRView(arena.bytes(at: handle.place), serial: handle.serial)
    }

    public func addressOfRecord(of contact: ContactHandle) -> AoRHandle? {
        guard self.contact(contact) != nil else { return nil }
        let place = arena.load32(contact.place, ContactField.aor)
        return arena.contains(place) ? handle(aor: place) : nil
    }

    /// Returns the name of an address of record. Invalid UTF-8 is replaced.
    public func name(of aor: AoRHandle) -> String? {
        guard let view = self.aor(aor) else { return nil }
        return unsafe view.name.withUnsafeBytes { unsafe String(decoding: $0, as: UTF8.self) }
    }

    /// Returns the contact table to which an address of record belongs.
    package func domain(of aor: AoRHandle) -> String? {
        guard let view = self.aor(aor), Int(view.domain) < domains.count else { return nil }
        return String(decoding: domains[Int(view.domain)], as: UTF8.self)
    }

    /// Returns a copy of a contact, or nil if it was deleted. Invalid UTF-8 is replaced.
    public func copy(of handle: ContactHandle) -> Contact? { copy(of: handle) { $0.add(repairing: $1) } }

    /// Returns a copy of a contact with all its bytes, or nil if it was deleted.
    package func exactCopy(of handle: ContactHandle) -> Contact? {
        copy(of: handle) { $1.isEmpty ? Text() : $0.add($1) }
    }

    @inline(__always)
    private func copy(of handle: ContactHandle, _ add: (inout TextArena, RawSpan) -> Text) -> Contact? {
        guard let view = contact(handle), let owner = addressOfRecord(of: handle), let aor = aor(owner),
            Int(aor.domain) < domains.count
        else { return nil }
        let domain = domains[Int(aor.domain)]
        var record = ContactRecord()
        var texts = TextArena(capacity: 256)
        record.domain = unsafe add(&texts, domain.span.bytes)
        record.aor = add(&texts, aor.name)
        record.forEachOwnText { index, text in
            // Key/values may have any bytes (UL-12).
            let bytes = view.text(at: index)
            text = index == ContactText.keyValues.rawValue ? texts.add(bytes) : add(&texts, bytes)
        }
        record.contactID = ContactID(view.contactID).value
        record.expires = view.expires
        record.q = view.q
        record.cseq = view.cseq
        record.flags = view.flags
        record.branchFlags = view.branchFlags
        record.methods = view.methods
        record.lastModified = view.lastModified
        let isPlain = texts.isPlain(Text(offset: 0, length: UInt32(clamping: texts.count)))
        return Contact(record, texts, hasID: true, isPlain: isPlain)
    }

    /// Returns a copy of an address of record without its contacts, or nil if it was deleted.
    public func record(of handle: AoRHandle) -> AoRRecord? {
        guard let view = aor(handle), let domain = domain(of: handle) else { return nil }
        return AoRRecord(
            AddressOfRecord(String(wire: view.name), domain: domain), label: view.label,
            nextContactLabel: view.nextContactLabel, keyValues: KeyValues(received: view.keyValues))
    }

    /// Calls `body` for each address of record, in no particular order.
    public func forEachAoR(_ body: (AoRHandle) -> Void) {
        aors.forEach { body(handle(aor: $0)) }
    }

    // MARK: Parts of a look-up

    func number(ofDomain name: RawSpan) -> UInt16? {
        for index in domains.indices where name.isEqual(domains[index]) { return UInt16(index) }
        return nil
    }

    func hash(_ name: RawSpan, _ domain: UInt16) -> UInt32 { keys.hash(name, salt: UInt64(domain) + 1) }

    /// Returns the hash by which ``aors`` finds an AoR.
    func hash(aor place: UInt32) -> UInt32 {
        let view = AoRView(unchecked: arena.bytes(at: place))
        return hash(view.name, view.domain)
    }

    /// Returns the view of a record that is known to be a contact.
    @inline(__always)
    @_lifetime(borrow self)
    func view(at place: UInt32) -> ContactView {
        ContactView(unchecked: arena.bytes(at: place), shared: sharedTexts.blocks)
    }

    func marks(_ contact: UInt32) -> ContactMarks {
        ContactMarks(rawValue: arena.load16(contact, ContactField.marks))
    }

    func integer(_ contact: UInt32, _ field: Int) -> Int32 { Int32(bitPattern: arena.load32(contact, field)) }

    func findAoR(_ name: RawSpan, _ domain: UInt16) -> UInt32? { findAoR(name, domain, hash(name, domain)) }

    @inline(__always)
    func findAoR(_ name: RawSpan, _ domain: UInt16, _ hash: UInt32) -> UInt32? {
        var search = aors.search(hash)
        while let place = aors.next(&search) {
            let view = AoRView(unchecked: arena.bytes(at: place))
            if view.domain == domain, view.name.isEqual(name) { return place }
        }
        return nil
    }

    func handle(aor place: UInt32) -> AoRHandle {
        AoRHandle(place: place, serial: arena.load64(place, AoRField.serial))
    }

    func handle(contact place: UInt32) -> ContactHandle {
        ContactHandle(place: place, serial: arena.load64(place, ContactField.serial))
    }

    /// Returns the contacts of a linked list, without tombstones.
    /// - Parameter units: the number of units from each place in the list to the record of its contact.
    func chain(_ first: UInt32, _ link: Int, contactsAfter units: Int = 0) -> [ContactHandle] {
        var handles: [ContactHandle] = []
        var place = first
        while place != 0 {
            let contact = place + UInt32(units)
            if marks(contact).contains(.live) { handles.append(handle(contact: contact)) }
            place = arena.load32(place, link)
        }
        return handles
    }
}
