import BINMessages
import BINWire

/// All records of a server, as its syncs have shown them.
///
/// Contacts stay in the packets. Most are equal to their entries, and their ids and numbers show that.
package struct ServerRecords: Sendable {
    struct Contact: Sendable {
        let id: RecordID
        let sequence: Int32
        let modified: Int64
        /// The position of its packet in the sync, and that of its chunk in the packet.
        fileprivate let packet: Int32
        fileprivate let chunk: Range<UInt16>
    }

    /// Ordered by id. A server can have a contact twice.
    private(set) var contacts: [Contact] = []
    /// The dialogs, gateways and keys of the cache.
    private(set) var others: [RecordVersion] = []
    private(set) var midRegistrar: MidRegistrar?
    private var layout = ReplicationLayouts.contact(withFlagBits: false)
    /// The index of each of them.
    private var otherIDs: [RecordID: Int] = [:]
    private let sync: SyncPackets
    let packets: RecordPackets
    private let ids: RecordIDs

    /// Reads the packets of syncs. Returns nil if one cannot be read.
    package init?(_ sync: SyncPackets, _ packets: RecordPackets, _ ids: RecordIDs) {
        (self.sync, self.packets, self.ids) = (sync, packets, ids)
        for (number, packet) in sync.enumerated() {
            guard let content = SyncContent(packet, sentWith: packets.messages) else { return nil }
            let (capability, dataVersion, chunks) = (content.capability, content.dataVersion, content.chunks)
            if capability == CapabilityName.contacts {
                guard !chunks.isEmpty else { continue }
                guard let sent = ReplicationLayouts.contact(ofVersion: dataVersion), contacts.isEmpty || sent == layout
                else { return nil }
                layout = sent
                guard add(chunks, of: packet, number) else { return nil }
            } else {
                guard let versions = packets.versions(inSync: packet) else { return nil }
                for version in versions { add(version) }
            }
        }
        contacts.sort { $0.id < $1.id }
    }

    package mutating func add(_ other: RecordVersion) {
        otherIDs[ids.id(of: other.key)] = others.count
        others.append(other)
    }

    /// Returns false if a chunk cannot be read.
    private mutating func add(_ chunks: [Range<Int>], of packet: [UInt8], _ number: Int) -> Bool {
        let bytes = packet.span.bytes
        var group: [UInt8] = []
        for chunk in chunks {
            guard let message = packets.decode(ContactSyncChunk.self, packet, chunk, layout),
                let end = UInt16(exactly: chunk.upperBound)
            else { return false }
            let record = message.contact.record
            guard message.kind != 0, RecordPackets.isUsable(record, in: packet) else { continue }
            RecordPackets.writeGroup(record.domain, record.aor, in: packet, to: &group)
            let id = ids.id(
                .contact, group: group.span.bytes, name: bytes.extracting(record.contact.range),
                instance: bytes.extracting(record.callID.range))
            contacts.append(
                Contact(
                    id: id, sequence: record.sequence, modified: record.modified, packet: Int32(number),
                    chunk: UInt16(chunk.lowerBound)..<end))
            if midRegistrar == nil { midRegistrar = MidRegistrar(record, in: packet) }
        }
        return true
    }

    func version(of contact: Contact) -> RecordVersion? {
        let chunk = sync[Int(contact.packet), Int(contact.chunk.lowerBound)..<Int(contact.chunk.upperBound)]
        return packets.decode(ContactSyncChunk.self, chunk, chunk.indices, layout)
            .flatMap { packets.packet(of: $0, in: chunk, layout) }.flatMap(packets.version)
    }

    /// Returns whether the server has the contact at an index more than once.
    func isDoubled(at index: Int) -> Bool {
        let id = contacts[index].id
        return index > 0 && contacts[index - 1].id == id || index + 1 < contacts.count && contacts[index + 1].id == id
    }

    var allIDs: [RecordID] { contacts.map(\.id) + otherIDs.keys }

    subscript(id: RecordID) -> RecordVersion? {
        let low = contacts.index(afterAll: { $0.id < id })
        return low < contacts.count && contacts[low].id == id
            ? version(of: contacts[low]) : otherIDs[id].map { others[$0] }
    }

    /// Returns the contacts whose group has the hash of an id.
    func contacts(inGroupOf id: RecordID) -> [RecordVersion] {
        let first = contacts.index(afterAll: { $0.id.group < id.group })
        return contacts[first...].prefix { $0.id.group == id.group }.compactMap(version(of:))
    }

    func has(_ id: RecordID) -> Bool {
        let low = contacts.index(afterAll: { $0.id < id })
        return low < contacts.count && contacts[low].id == id || otherIDs[id] != nil
    }
}
