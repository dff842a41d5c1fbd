/// An address of record: the identity under which a user registers contacts (Spec/usrloc.md).
public struct AddressOfRecord: Hashable, Codable, Sendable {
    /// The table of the contacts, usually `location`. Receivers without this table drop the packet (UL-29).
    public var domain: String
    /// The user name, or `user@domain` if the servers use domains. Never empty (UL-26).
    public var name: String

    @inlinable
    public init(_ name: String, domain: String = "location") {
        self.domain = domain
        self.name = name
    }
}

/// The data of an address of record, without its contacts (Spec/usrloc.md, type 1).
public struct AoRRecord: Hashable, Sendable {
    public var aor: AddressOfRecord
    /// The number of the AoR in its hash slot. Contact ids contain this number. Sent by 3.0.1 and later, and in the 2.4 series
    /// from 2.4.7 on.
    public var label: UInt32
    /// The number that the next contact of the AoR gets, 0 to 16383. Sent by the same releases as ``label``.
    public var nextContactLabel: UInt16
    /// The key/values of the AoR. Sent by 3.6 and later.
    public var keyValues: KeyValues

    /// The maximum value of ``nextContactLabel`` (UL-27).
    package static let labelLimit: UInt16 = 16383

    /// - Parameter label: nil for the label that ``ContactID/init(of:in:)`` puts into contact ids.
    public init(
        _ aor: AddressOfRecord, label: UInt32? = nil, nextContactLabel: UInt16 = 0, keyValues: KeyValues = .init()
    ) {
        self.aor = aor
        self.label = unsafe label ?? ContactID.recordLabel(of: aor.name.utf8.span.bytes)
        self.nextContactLabel = nextContactLabel
        self.keyValues = keyValues
    }
}
