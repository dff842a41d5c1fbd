import BINReplica

/// The rule by which a node selects the contacts that it pings (Spec/usrloc.md, ping work).
enum PingDuty: Hashable, Sendable {
    /// A node pings the contacts of each AoR whose hash modulo `count` equals the `index` of the node (UL-41).
    case cooperation(index: UInt32, count: UInt32)
    /// A node pings contacts without a sharing tag, and contacts whose tag is active on this node (UL-42).
    case ownership(activeTags: Set<String>)

    /// Returns the duty of `node` if it shares the pings with other nodes.
    /// - Parameter others: the other reachable nodes on which the capability `usrloc-contact-repl` has the state OK.
    static func cooperation(of node: Int32, with others: some Sequence<Int32>) -> PingDuty {
        var index: UInt32 = 0
        var count: UInt32 = 1
        for other in Set(others) where other != node {
            count += 1
            if other < node { index += 1 }
        }
        return .cooperation(index: index, count: count)
    }

    /// Returns whether to ping a contact.
    /// - Parameters:
    ///   - hash: the hash of its address of record.
    ///   - tag: returns its sharing tag. Called only if the duty depends on tags.
    func includes(hash: UInt32, tag: () -> String?) -> Bool {
        switch self {
        case .cooperation(let index, let count): count == 0 || hash % count == index
        case .ownership(let activeTags): tag().map { activeTags.contains($0) } ?? true
        }
    }
}

extension ContactStore {
    /// Returns whether a node with `duty` pings a contact; false if the contact was deleted.
    func isPinged(_ contact: ContactHandle, by duty: PingDuty) -> Bool {
        guard let aor = addressOfRecord(of: contact), let hash = self.aor(aor)?.hash else { return false }
        return duty.includes(hash: hash) { self.contact(contact)?.sharingTag }
    }
}
