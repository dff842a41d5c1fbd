import BINMessages
import BINWire

/// The criteria for finding the stored contact to which a packet refers.
struct ContactSearch {
    enum Mode {
        case uri
        case uriAndCallID
        /// By URI and Call-ID, and otherwise by the URI alone.
        case closest
        case parameters([Text])
    }

    var mode: Mode
    /// The CSeq of the packet, plus 1 for updates and deletes (UL-34, UL-35). The sum may exceed 32 bits.
    var cseq: Int64
}

/// The contact found, and how the CSeq of the packet compares with the stored one (UL-32). ``match(_:)`` means that the
/// packet has a higher CSeq or another Call-ID.
enum SearchResult {
    case notFound
    case old(UInt32)
    case same(UInt32)
    case match(UInt32)
}

extension ContactStore {
    /// Returns how to find the contact of a packet; nil if the match mode is unknown.
    /// - Parameter match: the match block of the packet; nil if the packet version has none.
    /// - Parameter isInsert: whether the sender had no such contact.
    func searchMode(_ match: ContactMatch?, in source: RawSpan, isInsert: Bool = false) -> ContactSearch.Mode? {
        guard let match else {
            return rules.matchesOldPacketsByCallID ? .uriAndCallID : ownMode(isInsert: isInsert)
        }
        switch match.mode {
        case -1: return ownMode(isInsert: isInsert)
        case 0: return .uri
        case 1: return .uriAndCallID
        case 2: return (try? match.parameters.texts(in: source)).map { .parameters($0) }
        default: return nil
        }
    }

    private func ownMode(isInsert: Bool) -> ContactSearch.Mode {
        if infersMatching { return isInsert ? .uriAndCallID : .closest }
        return rules.matchingMode == .uri ? .uri : .uriAndCallID
    }

    /// Searches an AoR for the contact of a packet. A new contact is inserted after `last`, or first if `last` is 0.
    func find(
        _ search: ContactSearch, in aor: UInt32, uri: RawSpan, callID: RawSpan, packet: RawSpan
    ) -> (result: SearchResult, last: UInt32) {
        if case .closest = search.mode {
            let exact = find(
                ContactSearch(mode: .uriAndCallID, cseq: search.cseq), in: aor, uri: uri, callID: callID, packet: packet
            )
            guard case .notFound = exact.result else { return exact }
        }
        var place = firstContact(of: aor)
        var last: UInt32 = 0
        var found: SearchResult = .notFound
        let wanted = if case .parameters = search.mode { UInt16(0) } else { digest(of: uri, in: aor) }
        while place != 0 {
            if case .notFound = found, mayHave(wanted, at: place) {
                let contact = view(at: place)
                if !(rules.hidesDeleted && contact.expires == 10),
                    isMeant(contact, search.mode, uri: uri, callID: callID, packet: packet)
                {
                    found = judge(contact, place, search, callID: callID)
                }
            }
            last = place
            place = arena.load32(place, ContactField.next)
        }
        return (found, last)
    }

    /// Returns the digest by which a search skips the other contacts of an AoR; 0 if it has too few to gain from that.
    @inline(__always)
    func digest(of uri: RawSpan, in aor: UInt32) -> UInt16 {
        arena.load16(aor, AoRField.contactCount) < 4 ? 0 : SIPURI(uri).digest
    }

    /// Returns false if the URI of a contact certainly differs from the one with a digest.
    @inline(__always)
    func mayHave(_ digest: UInt16, at place: UInt32) -> Bool {
        let stored = digest == 0 ? 0 : arena.load16(place, ContactField.digest)
        return stored == 0 || stored == digest
    }

    private func isMeant(
        _ contact: borrowing ContactView, _ mode: ContactSearch.Mode, uri: RawSpan, callID: RawSpan, packet: RawSpan
    ) -> Bool {
        switch mode {
        case .uri, .closest: isSame(contact.uri, uri)
        case .uriAndCallID: contact.callID.isEqual(callID) && isSame(contact.uri, uri)
        case .parameters(let names): SIPURI(contact.uri).agrees(with: SIPURI(uri), on: names, in: packet)
        }
    }

    private func isSame(_ left: RawSpan, _ right: RawSpan) -> Bool {
        if left.isEqual(right) { return true }
        return rules.uriComparison == .sip && SIPURI(left).means(SIPURI(right))
    }

    private func judge(
        _ contact: borrowing ContactView, _ place: UInt32, _ search: ContactSearch, callID: RawSpan
    ) -> SearchResult {
        let comparesCSeq =
            if case .uriAndCallID = search.mode { true } else { contact.callID.isEqual(callID) }
        guard comparesCSeq else { return .match(place) }
        let stored = Int64(contact.cseq)
        return search.cseq < stored ? .old(place) : search.cseq == stored ? .same(place) : .match(place)
    }
}
