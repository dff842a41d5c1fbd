import BINReplica

/// The change that packets would make on a server. It is read from the packets themselves.
struct Effect {
    let part: Proposal.Part
    /// The state that the last packet sets.
    let result: RecordVersion
    /// Whether the server would no longer have the record. A record that has expired is gone, too.
    let removes: Bool

    /// Returns nil unless all packets are readable, and are about the record of their source.
    init?(of part: Proposal.Part, _ format: RecordPackets, at unixSeconds: Int64) {
        let versions = part.packets.map(format.result(ofWritten:))
        guard versions.allSatisfy({ $0?.hasNames(of: part.source) == true }), let last = versions.last ?? nil else {
            return nil
        }
        self.part = part
        result = last
        removes = last.isRemoval || last.hasExpired(at: unixSeconds)
    }

    /// The key of the source, because a packet that removes a call by its names lacks the number of the call.
    var key: RecordVersion.Key { part.source.key }
    var kind: RecordVersion.Kind { result.kind }
    var switchesOff: Bool { result.gatewayState == .off }

    /// The claim that is true of a server which has the result already.
    var claim: Claim { removes ? Claim(key, stamp: nil) : Claim(key, stamp: result.stamp, passage: result.passage) }

    /// Returns whether this effect stores a later registration of the phone whose contact another effect removes (HE-8).
    /// - Parameter keepsTwins: whether the server has `matching_mode` 1; nil if that is unknown.
    func replaces(_ other: Effect, keepsTwins: Bool?, _ format: RecordPackets) -> Bool {
        let storesContact = kind == .contact && !removes
        let removesFromSameAoR = other.removes && other.key.group == key.group
        guard storesContact, removesFromSameAoR else { return false }
        // A contact from a sync does not tell how its registration was matched.
        let replacesTwins = keepsTwins == false || part.source.replacesTwins(keepsTwins: keepsTwins)
        return other.key == key || replacesTwins && format.areTwins(part.source, other.part.source)
    }

    /// Returns whether this delete takes only a contact that was last registered before the one that another effect stores.
    func endsEarlierContact(than store: Effect) -> Bool {
        result.sequence <= part.source.sequence && (1..<max(store.result.modified, 1)).contains(part.source.modified)
    }
}

extension RecordVersion {
    fileprivate func hasNames(of other: RecordVersion) -> Bool {
        let isSameGroup = kind == .dialog ? other.kind == .dialog : key.group == other.key.group
        return isSameGroup && key.name == other.key.name && key.instance == other.key.instance
    }
}
