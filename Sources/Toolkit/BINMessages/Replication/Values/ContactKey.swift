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
