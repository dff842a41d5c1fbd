import BINCapture
import BINReplica
import BINWire

/// The records whose packets have shown a trait of `UnusualRecords`. It keeps the latest ones.
struct UnusualPackets: Sendable {
    private struct Key: Hashable {
        let trait: UnusualRecords.Trait
        let record: UInt64
    }

    private var seen: [Key: (name: String, time: CaptureTime)] = [:]

    /// - Parameter record: the hash of the record's identity.
    mutating func note(_ trait: UnusualRecords.Trait, _ record: UInt64, named name: RawSpan, at time: CaptureTime) {
        if seen.count >= ClusterObserver.limit {
            let kept = seen.sorted { $0.value.time > $1.value.time }.prefix(ClusterObserver.limit / 2)
            seen = Dictionary(uniqueKeysWithValues: kept.map { ($0.key, $0.value) })
        }
        let text = String(decoding: name.extracting(first: 256).array, as: UTF8.self)
        seen[Key(trait: trait, record: record)] = (text, time)
    }

    /// Returns the records for which the time of the latest packet meets a condition.
    func records(where counts: (CaptureTime) -> Bool) -> UnusualRecords {
        var records = UnusualRecords()
        for (key, entry) in seen where counts(entry.time) { records.add(key.trait, named: entry.name) }
        return records
    }
}
