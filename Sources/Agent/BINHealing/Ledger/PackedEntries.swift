import BINReplica
import BINWire

/// The memory of the entries of a ledger: about 115 bytes for a contact.
///
/// Unpacking a whole entry takes several allocations. So searches look at ``LedgerEntry/outline(in:)``.
struct PackedEntries: Sendable {
    let packets: RecordPackets
    /// One list for each ``RecordID/group``.
    private var lists = PackedLists()
    private var samples = PacketSamples()
    private var scratch: [UInt8] = []

    /// The position of an entry, until the next change.
    struct Place {
        fileprivate let group: UInt32
        fileprivate let place: UInt32
    }

    init(_ packets: RecordPackets) { self.packets = packets }

    var bytes: Int { lists.reservedBytes }

    // MARK: Finding

    func place(of id: RecordID) -> Place? { first(in: id.group) { self.id(at: $0) == id } }

    /// Returns the oldest entry that meets a condition, among those of the groups with a hash.
    func first(in group: UInt32, where isMeant: (Place) -> Bool) -> Place? {
        var next = lists.first(in: group)
        while let place = next {
            if isMeant(Place(group: group, place: place)) { return Place(group: group, place: place) }
            next = lists.next(after: place)
        }
        return nil
    }

    /// Passes the entries of the groups with a hash, the oldest first.
    func forEach(in group: UInt32, _ body: (Place) -> Void) {
        _ = first(in: group) { place in
            body(place)
            return false
        }
    }

    /// Passes whole groups from a hash on, until at least `limit` entries have been passed.
    /// - Returns: the hash from which to go on; nil at the end.
    @discardableResult
    func forEach(from start: UInt32 = 0, limit: Int = .max, _ body: (Place) -> Void) -> UInt32? {
        lists.forEach(from: start, limit: limit) { body(Place(group: $0, place: $1)) }
    }

    // MARK: Reading

    func id(at place: Place) -> RecordID {
        RecordID(group: place.group, record: LedgerEntry.record(in: lists.content(at: place.place)))
    }

    func outline(at place: Place) -> LedgerEntry { LedgerEntry.outline(in: lists.content(at: place.place)).entry }

    /// Returns the outline with its packet, which is all that pages and the file have.
    func encodable(at place: Place) -> LedgerEntry {
        let packed = lists.content(at: place.place)
        var (entry, length, offset) = LedgerEntry.outline(in: packed)
        entry.version.packet = samples.unpack(packed.extracting(droppingFirst: offset), length: length)
        return entry
    }

    func entry(at place: Place) -> LedgerEntry {
        var entry = encodable(at: place)
        // Each stored version was read from its packet.
        entry.version = packets.version(in: entry.version.packet) ?? entry.version
        return entry
    }

    // MARK: Changing

    /// Returns false if the arena is full.
    mutating func append(_ entry: LedgerEntry, as id: RecordID) -> Bool {
        var bytes = takeScratch()
        defer { scratch = bytes }
        entry.packOutline(record: id.record, packetLength: entry.version.packet.count, into: &bytes)
        samples.pack(entry.version.packet, into: &bytes)
        return lists.append(bytes.span.bytes, to: id.group)
    }

    /// Keeps the packet of the entry. Returns false if the arena is full.
    mutating func replaceOutline(at place: Place, by outline: LedgerEntry) -> Bool {
        var bytes = takeScratch()
        defer { scratch = bytes }
        pack(outline, withPacketAt: place, into: &bytes)
        return lists.replace(place.place, in: place.group, by: bytes.span.bytes)
    }

    private func pack(_ outline: LedgerEntry, withPacketAt place: Place, into bytes: inout [UInt8]) {
        let packed = lists.content(at: place.place)
        let (_, length, offset) = LedgerEntry.outline(in: packed)
        outline.packOutline(record: LedgerEntry.record(in: packed), packetLength: length, into: &bytes)
        bytes.append(packed.extracting(droppingFirst: offset))
    }

    private mutating func takeScratch() -> [UInt8] {
        scratch.removeAll(keepingCapacity: true)
        return exchange(&scratch, with: [])
    }

    mutating func remove(at place: Place) { lists.remove(place.place, from: place.group) }

    mutating func closeHoles() { lists.closeHoles() }

    mutating func removeAll() { self = PackedEntries(packets) }
}
