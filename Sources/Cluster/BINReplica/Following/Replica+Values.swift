import BINMessages

// A copy of another copy, such as that of an agent, gets its changes as values instead of packets.

extension ReplicaConfiguration {
    /// Lets counters last until they are removed. The original reports their changes, and does not repeat them.
    mutating func keepCountersForEver() {
        profileLimits.expiry = .max
        (pipeParameters.peerExpiry, pipeParameters.bridgeExpiry, pipeParameters.pipeExpiry) = (.max, .max, .max)
    }
}

extension Replica {
    /// Stores a record in the place of the one with its id, or only removes that one.
    /// - Returns: why the record is lost; nil if it is stored.
    mutating func set(_ record: ClusterRecord, isPresent: Bool) -> String? {
        var changes = ReplicaChanges()
        sequence += 1
        switch record {
        case .contact(let contact):
            contacts.remove(contact, at: time.seconds)
            if isPresent { insert(listed: record, from: 0, keepsBucket: true, into: &changes) }
        case .dialog(let call):
            for handle in dialogs.dialogs(callID: call.callID)
            where dialogs.dialog(handle).map({ ClusterRecord.dialog($0).id }) == record.id {
                dialogs.remove(handle.serial)
            }
            if isPresent { insert(listed: record, from: call.sender, keepsBucket: true, into: &changes) }
        case .profile(let count): return profiles.set(count, isPresent: isPresent, at: time) ? nil : "too many counters"
        case .pipe(let pipe): return pipes.set(pipe, isPresent: isPresent, at: time) ? nil : "too many pipes"
        }
        return changes.loss.map { "\($0)" }
    }
}

extension ContactStore {
    fileprivate mutating func remove(_ contact: Contact, at now: UInt64) {
        reclaim()
        guard let handle = twin(of: contact), let aor = addressOfRecord(of: handle) else { return }
        removeContact(handle.place, of: aor.place)
        if isEmpty(aor.place) { appendEmpty(aor.place, now) }
    }
}

extension PeerCounts {
    init(_ counts: [Int32: Int], at now: ReplicaTime) {
        self.init()
        for (node, count) in counts { _ = set(node, Int32(clamping: count), at: now) }
    }

    /// Returns the part of a total that no node in `counts` has.
    static func rest(of total: Int, beside counts: [Int32: Int]) -> Int32 {
        Int32(clamping: counts.values.reduce(Int128(total)) { $0 - Int128($1) })
    }
}
