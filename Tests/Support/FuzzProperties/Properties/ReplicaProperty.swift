import BINMessages
import BINReplica
import BINWire

extension FuzzProperty {
    /// A replica receives any packets at any time. It keeps within its limits and finds what it stores. Its changes for
    /// a store add up to its state, and a copy does not change.
    static let replica = FuzzProperty(
        "replica", largestInput: 4096, inputs: PacketInputs(fixed: nil, capabilities: ReplicaOfPeers.capabilities)
    ) { input throws(Violation) in
        var reader = InputReader(input)
        let choice = reader.byte()
        var peers = ReplicaOfPeers(choice)
        try forEachPacket(input) { packet, header throws(Violation) in try peers.take(packet, header) }
        try peers.end()
    }
}

/// A replica, with the records that a store would have.
private struct ReplicaOfPeers {
    /// The capabilities from which a replica stores data, in all framings.
    static let capabilities: Set<String> = [
        "usrloc-contact-repl", "ul", "dialog-dlg-repl", "dialog-prof-repl", "dialog", "ratelimit-pipe-repl",
        "ratelimit",
        "clusterer-extra",
    ]
    private static let contactLimit = 8

    private let release: Release
    private var replica: Replica
    private var changes = ReplicaChanges()
    private var packets: UInt64 = 0
    private var contacts: [UInt64: Contact] = [:]
    private var dialogs: [UInt64: UInt64] = [:]
    private var pipes: Set<String> = []
    private var now = ReplicaTime(seconds: 1_700_000_000)

    init(_ choice: UInt8) {
        let releases = PacketInputs.releases[PacketInputs.framing(choice)] ?? []
        release = releases[Int(choice >> 4) % releases.count]
        var configuration = ReplicaConfiguration(release: release, seed: 1)
        configuration.hasStrictContacts = choice & 8 != 0
        configuration.hasContactIndexes = choice & 4 != 0
        configuration.refusesOtherVersions = false
        configuration.contactLimits.contacts = Self.contactLimit
        replica = Replica(configuration)
    }

    mutating func take(_ packet: RawSpan, _ header: PacketHeader) throws(Violation) {
        let copy = replica
        let before = contacts
        packets += 1
        // The packet type determines how much time passes, so that the fuzzer also varies the time.
        now = ReplicaTime(milliseconds: now.milliseconds &+ UInt64(header.type.magnitude % 4096) * 100)
        replica.apply(
            packet, header, from: Int32(1 + packets % 2), release: release, at: now, into: &changes)
        try keep()
        if packets % 3 == 0 {
            replica.advance(to: now, into: &changes)
            try keep()
        }
        try require(replica.contacts.count <= Self.contactLimit, "\(replica.contacts.count) contacts")
        try require(try listing(copy) == before, "contacts of a copy changed")
    }

    /// Advances far into the future, where only records that never expire may remain.
    mutating func end() throws(Violation) {
        now = ReplicaTime(seconds: 1 << 36)
        while !replica.advance(to: now, limit: 3, into: &changes) { try keep() }
        try keep()
        for contact in contacts.values where contact.expires > 0 { throw Violation("\(contact) never ends") }
    }

    /// Applies the changes to the records of the store, and compares these with the replica.
    private mutating func keep() throws(Violation) {
        let records = changes.changes.compactMap { replica.record(of: $0) }
        changes.removeAll()
        for record in records {
            switch record {
            case .contact(let serial, let contact): contacts[serial] = contact
            case .contactRemoved(let serial, _): contacts[serial] = nil
            case .dialog(let serial, let dialog): dialogs[serial] = dialog.id
            case .dialogRemoved(let serial, _, _): dialogs[serial] = nil
            case .pipe(let pipe): pipes.insert(pipe.name)
            case .pipeRemoved(let name, _): pipes.remove(name)
            case .profile(let profile):
                try require(profile.total == profile.nodes.values.reduce(0, +), "\(profile) does not add up")
            case .profileRemoved: break
            }
        }
        let listing = try listing(replica)
        try require(listing == contacts, "a store has \(contacts), the replica \(listing)")
        let held = Dictionary(
            uniqueKeysWithValues: replica.dialogs.handles.map { ($0.serial, replica.dialogs.dialog($0)?.id) })
        try require(held == dialogs.mapValues(Optional.some), "a store has dialogs \(dialogs), the replica \(held)")
        let named = Set(replica.pipes.records(at: now).map(\.name))
        try require(named == pipes, "a store has pipes \(pipes), the replica \(named)")
    }

    /// Returns all contacts by serial number. Checks that every index of the replica finds each contact.
    private func listing(_ replica: Replica) throws(Violation) -> [UInt64: Contact] {
        var found: [UInt64: Contact] = [:]
        var handles: [ContactHandle] = []
        replica.contacts.forEachAoR { handles += replica.contacts.contacts(of: $0) }
        for handle in handles {
            guard let contact = replica.contacts.exactCopy(of: handle), let view = replica.contacts.contact(handle)
            else {
                throw Violation("a listed contact is missing")
            }
            let byURI = replica.contacts.contacts(uri: view.uri)
            try require(byURI.contains(handle), "\(contact) is not found by its URI")
            let byCallID = replica.contacts.contacts(callID: view.callID)
            try require(byCallID.contains(handle), "\(contact) is not found by its Call-ID")
            found[handle.serial] = contact
        }
        try require(
            found.count == replica.contacts.count, "\(found.count) of \(replica.contacts.count) contacts are listed")
        return found
    }
}
