import BINCapture

/// Finds nodes that remove or change the phones of others, although they register none themselves.
struct ContactOwners: Sendable {
    /// What one node has done to the phones of others.
    struct Interference: Sendable {
        var removals: Attempts?
        /// The removed phones that have registered again, and so were alive.
        var returns = 0
        /// The updates without a REGISTER that gave a phone another socket or address.
        var changes: Attempts?
        var owner: Int32
        var example: String
    }

    /// The fields of a contact that only its phone can change.
    struct Form: Equatable, Sendable {
        var cseq: Int32
        var route: UInt64
    }

    private struct Known {
        var owner: Int32
        var form: Form
        var expires: UInt64
        var remover: Int32?
    }

    /// A sample of the contacts, by a hash of their name.
    private var contacts: [UInt64: Known] = [:]
    private var registrars: Set<Int32> = []
    private var interferences = SmallTable<Int32, Interference>()
    /// A contact is in the sample if these bits of its hash are 0.
    private var mask: UInt64 = 0

    private static let limit = 1024
    /// The number of phones from which a node counts. Operators remove single ones by hand.
    private static let fewest = 3

    var found: [(node: Int32, interference: Interference)] {
        interferences.sorted { $0.key < $1.key }.filter { node, seen in
            let count = (seen.removals?.count ?? 0) + (seen.changes?.count ?? 0)
            return count >= Self.fewest && !registrars.contains(node)
        }.map { ($0, $1) }
    }

    func samples(_ contact: UInt64) -> Bool { (contact >> 32) & mask == 0 }

    /// Returns whether the packet comes from a REGISTER, as far as that is known.
    mutating func noteStore(
        of contact: UInt64, _ form: Form, expires: UInt64, by node: Int32, at time: CaptureTime, name: () -> String
    ) -> Bool {
        if let known = contacts[contact], known.form.cseq == form.cseq, known.remover == nil {
            guard known.owner != node, known.form != form else { return false }
            contacts[contact]?.form = form
            note(node, against: known.owner, name) { $0.changes.add(time) }
            return false
        }
        if let remover = contacts[contact]?.remover, remover != node { interferences[remover]?.returns += 1 }
        if registrars.count < ClusterObserver.limit { registrars.insert(node) }
        contacts[contact] = Known(owner: node, form: form, expires: expires)
        while contacts.count > Self.limit, mask < .max >> 32 {
            mask = mask << 1 | 1
            contacts = contacts.filter { [mask] in ($0.key >> 32) & mask == 0 }
        }
        if contacts.count > Self.limit { contacts[contact] = nil }
        return true
    }

    mutating func noteRemoval(of contact: UInt64, by node: Int32, at time: CaptureTime, name: () -> String) {
        guard let known = contacts[contact], known.remover == nil else { return }
        guard known.owner != node, known.expires > time.secondsSinceEpoch &+ 5 else { return contacts[contact] = nil }
        contacts[contact]?.remover = node
        note(node, against: known.owner, name) { $0.removals.add(time) }
    }

    private mutating func note(
        _ node: Int32, against owner: Int32, _ name: () -> String, _ change: (inout Interference) -> Void
    ) {
        guard interferences.has(node) || interferences.count < ClusterObserver.limit else { return }
        change(&interferences[node, default: Interference(owner: owner, example: name())])
    }
}
