/// The limits of a ``ContactStore``. New records beyond a limit are refused and reported.
public struct ContactLimits: Hashable, Sendable {
    /// The maximum number of contacts, including the tombstones that strict mode keeps for deleted contacts.
    public var contacts = 4_000_000
    /// The maximum number of addresses of record, which usually are users.
    public var aors = 4_000_000
    public var contactsPerAoR = 1024
    /// The maximum number of contact tables (domains), such as `location`.
    public var domains = 16
    /// The maximum memory of all records, in bytes.
    public var bytes = 4 << 30
    /// How long strict mode remembers a deleted contact, in seconds. After that, an old insert could restore it.
    public var deletionMemory: UInt64 = 3600
    /// How long an address of record is kept after its last contact was deleted, in seconds. If the last contact
    /// expires instead, the address of record is removed at once.
    public var emptyAoRs: UInt64 = 60

    public init() {}
}

/// Identifies an address of record in a ``ContactStore``. After the record is deleted, look-ups return nil.
public struct AoRHandle: Hashable, Sendable {
    let place: UInt32
    let serial: UInt64
}

/// Identifies a contact in a ``ContactStore``. After the contact is deleted, look-ups return nil.
public struct ContactHandle: Hashable, Sendable {
    let place: UInt32
    /// A number that is never reused, so databases can use it as key. Later contacts have higher numbers.
    public let serial: UInt64
}
