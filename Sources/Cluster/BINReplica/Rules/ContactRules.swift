package import BINMessages

/// The rules by which a release applies received contacts (Spec/usrloc.md, receiver rules).
///
/// To get the same contacts as a node, use the rules of its release. `strict` makes the order of packets irrelevant.
public struct ContactRules: Hashable, Sendable {
    /// The comparison of contact URIs (UL-5).
    package enum URIComparison: Hashable, Sendable {
        /// Releases up to 3.1.6, and 3.2.0–3.2.3, compare URIs byte for byte.
        case bytes
        /// Releases 3.1.7+, 3.2.4+, 3.3 and later compare URIs as SIP URIs.
        case sip
    }

    /// The source of the id of a stored contact (UL-8, UL-37).
    package enum ContactIDs: Hashable, Sendable {
        /// Releases up to 3.4.9, and 3.5.0–3.5.2, take the id from the packet.
        case fromPacket
        /// Releases 3.4.10+, 3.5.3+, 3.6 and later compute their own id. It can differ from the id in the packet.
        case recomputed
    }

    /// How a receiver finds the contact of a packet without a match mode (parameter `matching_mode`).
    public enum MatchingMode: Hashable, Sendable {
        case uri
        case uriAndCallID
    }

    /// Whether an insert updates a contact that is already stored. Up to 2.3, it always adds a contact (UL-33).
    package var looksUpOnInsert: Bool
    /// Whether searches skip contacts whose `expires` is 10, the mark of deleted contacts, as in 2.4 and later (UL-20).
    package var hidesDeleted: Bool
    package var uriComparison: URIComparison
    package var matchingMode: MatchingMode
    /// Whether URI and Call-ID identify the contact if a packet has no match block, as in 3.1.3 and later (UL-6).
    package var matchesOldPacketsByCallID: Bool
    package var contactIDs: ContactIDs
    /// Whether an AoR without contacts takes over the record label of an inserted contact. True for 3.1.4+, 3.2.1+, 3.3, 3.4.0 to
    /// 3.4.9, and 3.5.0 to 3.5.2 (UL-37).
    package var adoptsRecordLabel: Bool
    /// Whether an empty AoR is refused, as in 2.4.10+, 3.1.2+, 3.2 and later (UL-26).
    package var refusesEmptyAoR: Bool
    /// Whether contacts on sockets of other nodes are refused, as up to 2.2.2. If not, their socket is removed (UL-14).
    package var refusesForeignSockets: Bool
    /// Whether packets have the same result in any order. If true, all other rules except ``refusesEmptyAoR`` are
    /// ignored.
    ///
    /// AoR, URI and Call-ID identify a contact. The packet with the highest CSeq wins, and among equal CSeqs the one
    /// with the latest `lastModified`. A deletion removes the contact unless the contact has a higher CSeq. After that,
    /// only a packet with a higher CSeq can restore it. AoR deletions are ignored, because they contain no CSeq. They
    /// are not needed: senders delete each contact first (UL-21).
    package var isStrict: Bool

    package init(_ release: Release, matchingMode: MatchingMode = .uri) {
        looksUpOnInsert = release >= Release(2, 4, 0)
        hidesDeleted = looksUpOnInsert
        uriComparison = release.isFrom((3, 3, 0), backports: (3, 1, 7), (3, 2, 4)) ? .sip : .bytes
        self.matchingMode = matchingMode
        matchesOldPacketsByCallID = release >= Release(3, 1, 3)
        contactIDs = release.isFrom((3, 6, 0), backports: (3, 4, 10), (3, 5, 3)) ? .recomputed : .fromPacket
        adoptsRecordLabel = release.isFrom((3, 3, 0), backports: (3, 1, 4), (3, 2, 1)) && contactIDs == .fromPacket
        refusesEmptyAoR = release.isFrom((3, 2, 0), backports: (2, 4, 10), (3, 1, 2))
        refusesForeignSockets = release < Release(2, 2, 3)
        isStrict = false
    }

    /// With these rules, the same packets lead to the same contacts, even if packets are reordered or repeated.
    package static let strict: ContactRules = {
        var rules = ContactRules(Release(4, 0, 1), matchingMode: .uriAndCallID)
        rules.uriComparison = .bytes
        rules.contactIDs = .fromPacket
        rules.isStrict = true
        return rules
    }()
}

extension Release {
    /// Returns whether the release has a change that came with `newest` and was backported to earlier series.
    func isFrom(_ newest: (UInt8, UInt8, UInt8), backports: (UInt8, UInt8, UInt8)...) -> Bool {
        let first = backports.first { $0.0 == major && $0.1 == minor } ?? newest
        return self >= Release(first.0, first.1, first.2)
    }
}
