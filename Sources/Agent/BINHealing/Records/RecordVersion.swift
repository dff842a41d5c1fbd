import BINReplica

/// One state of a contact, a dialog, a gateway or a key of the cache, as a server has sent it.
package struct RecordVersion: Hashable, Sendable {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case contact, dialog, gateway, cache

        /// The kinds of which an operator can name the right server.
        package static let repairable: [Kind] = [.contact, .dialog, .gateway]
    }

    /// The records that one packet can hit together: the contacts of an AoR, or the dialogs with one number (HE-3).
    package struct Group: Hashable, Sendable {
        package let kind: Kind
        package let name: [UInt8]

        /// The AoR of a group of contacts, without its table.
        var aor: [UInt8] { Array(name.drop { $0 != 0 }.dropFirst()) }
    }

    package struct Key: Hashable, Sendable {
        package let group: Group
        /// The URI of a contact, or the Call-ID of a dialog.
        let name: [UInt8]
        /// The Call-ID of a contact, or the tags of a dialog.
        let instance: [UInt8]
    }

    /// The effect of a packet on the other contacts with its URI.
    enum Matching: UInt8, Sendable {
        /// `matching_mode` decides. The sender had no contact with this URI, or keeps it.
        case inserted
        /// The same, but the sender has changed a contact that it had.
        case updated
        case replaces
        case keeps
        /// URI parameters decide, so servers store different URIs for one phone (UL-36).
        case parameters
    }

    package let key: Key
    package var isRemoval = false
    /// A number that grows with each request: the CSeq of a contact, or the CSeqs and the state of a dialog. For a
    /// gateway, it is the state, and for a key of the cache its lifetime in seconds.
    var sequence: Int64 = 0
    /// The `lastModified` of a contact. For agents, it only tells versions apart, because the clock of its server may be wrong.
    /// For a key of the cache, it is a hash of the value.
    var modified: Int64 = 0
    /// The Unix time of the expiry; 0 for never.
    var expires: Int64 = 0
    /// A hash of the variables of a dialog.
    var variables: UInt64 = 0
    /// A hash of the route sets of a dialog, which differ between the passages of one call; 0 if they are unknown.
    var passage: UInt64 = 0
    var matching = Matching.keeps
    /// Whether the contact has the key/values of `mid_registrar` (HE-26).
    var isOfMidRegistrar = false
    /// Whether the variables or the profiles of a dialog cannot be read. Its sharing tag is then unknown, too (HE-52).
    var isUnreadable = false
    /// Whether a call has a Boolean variable, which makes an older server drop its variables (DL-48).
    var hasBoolean = false
    package var packet: [UInt8]

    init(_ key: Key, packet: [UInt8]) { (self.key, self.packet) = (key, packet) }

    var kind: Kind { key.group.kind }
    var gatewayState: Gateway.State? { kind == .gateway ? Gateway.State(rawValue: sequence) : nil }

    /// Returns whether this contact takes the place of its twins, if it is new. Two phones can have one URI.
    /// - Parameter keepsTwins: whether the server has `matching_mode` 1; nil if that is unknown.
    func replacesTwins(keepsTwins: Bool?) -> Bool {
        switch matching {
        case .replaces, .parameters: true
        case .inserted: keepsTwins == false
        // Only a server that keeps no twins updates a contact for a new Call-ID.
        case .updated: keepsTwins != true
        case .keeps: false
        }
    }

    /// Returns whether this contact takes the place of its twins, whatever an unknown `matching_mode` is.
    func surelyReplacesTwins(keepsTwins: Bool?) -> Bool { replacesTwins(keepsTwins: keepsTwins ?? true) }

    /// Returns whether two dialogs with one key are two passages of a call. No packet can tell them apart.
    func isOtherPassage(than other: RecordVersion) -> Bool {
        passage != other.passage && passage != 0 && other.passage != 0
    }

    /// Returns whether a server that has got this version still has the record.
    func isValid(at unixSeconds: Int64) -> Bool { !isRemoval && (expires == 0 || expires > unixSeconds) }

    /// Returns whether a server may already have let the record expire.
    func hasExpired(at unixSeconds: Int64) -> Bool { expires != 0 && expires - 2 <= unixSeconds }
}
