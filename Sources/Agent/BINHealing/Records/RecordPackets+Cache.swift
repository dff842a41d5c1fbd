import BINMessages
import BINWire

// The keys of `cachedb_local` in packets (Spec/cachedb_local.md).

extension RecordPackets {
    package static let cacheCapability = "cachedb-local-repl"

    /// Returns the fields of a packet that stores or removes a key; nil for other packets.
    private func cacheEntry(in packet: [UInt8]) -> (entry: CacheInsert, isRemoval: Bool)? {
        guard let (kind, body, header) = message(in: packet), kind == .other, header.version == 1,
            packet[header.capability.range].elementsEqual(Self.cacheCapability.utf8)
        else { return nil }
        if header.type == 1 { return decode(CacheInsert.self, packet, body, .b).map { ($0, false) } }
        guard header.type == 2, let removal = decode(CacheRemove.self, packet, body, .b) else { return nil }
        var entry = CacheInsert()
        (entry.collection, entry.key) = (removal.collection, removal.key)
        return (entry, true)
    }

    func cacheVersion(in packet: [UInt8]) -> RecordVersion? {
        guard let (entry, isRemoval) = cacheEntry(in: packet) else { return nil }
        let name = Array(packet[entry.collection.range]) + [0] + packet[entry.key.range]
        var version = RecordVersion(
            .init(group: .init(kind: .cache, name: name), name: [], instance: []), packet: packet)
        version.isRemoval = isRemoval
        // A negative lifetime lets the key expire at once.
        version.sequence = entry.expires < 0 ? 1 : Int64(entry.expires)
        let hash = packet.span.bytes.extracting(entry.value.range).digest
        version.modified = isRemoval ? 0 : Int64(SeededRandom.mix(hash) >> 16) | 1
        return version
    }

    /// Returns whether a key has a value that `cache_add` can have made (CD-6).
    func isNumber(_ version: RecordVersion) -> Bool {
        guard let value = cacheEntry(in: version.packet)?.entry.value else { return false }
        return Int64(String(decoding: version.packet[value.range], as: UTF8.self)) != nil
    }

    func packet(ofCacheChunk chunk: [UInt8]) -> [UInt8]? {
        guard let entry = decode(CacheSyncChunk.self, chunk, chunk.indices, .b) else { return nil }
        var insert = CacheInsert()
        (insert.collection, insert.key) = (entry.collection, entry.key)
        (insert.value, insert.expires) = (entry.value, entry.expires)
        return encode(insert, .b, chunk)
    }

    /// Returns the packet that stores a key.
    /// - Parameter lifetime: in seconds; 0 for no end, and nil to remove the key.
    func packet(settingKey version: RecordVersion, lifetime: Int64?) -> [UInt8]? {
        guard var entry = cacheEntry(in: version.packet)?.entry else { return nil }
        var removal = CacheRemove()
        (removal.collection, removal.key) = (entry.collection, entry.key)
        entry.expires = Int32(clamping: lifetime ?? 0)
        return lifetime == nil ? encode(removal, .b, version.packet) : encode(entry, .b, version.packet)
    }
}
