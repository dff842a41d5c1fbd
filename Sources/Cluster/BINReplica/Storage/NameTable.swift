import BINWire

/// A dictionary whose keys are the bytes of names. It finds a name in a packet without making a string of it.
///
/// Names with different bytes are different keys, as in a server. An index is valid until a value is removed.
struct NameTable<Value: Sendable>: Sendable {
    private let hashing: KeyedHash
    /// Its places are the indexes plus one.
    private var places = RecordIndex()
    private var keys: [[UInt8]] = []
    /// The values by their indexes. Only this type may change their number.
    var values: [Value] = []

    /// - Parameter seed: a secret, because peers could otherwise cause collisions.
    init(seed: UInt64) { hashing = KeyedHash(seed: seed) }

    var count: Int { keys.count }

    /// All names with their values, in alphabetical order.
    var sorted: [(name: String, value: Value)] {
        keys.indices.map { (name(at: $0), values[$0]) }.sorted { $0.0 < $1.0 }
    }

    func name(at index: Int) -> String { String(wire: keys[index]) }

    @inline(__always)
    func index(of name: RawSpan) -> Int? {
        var search = places.search(hashing.hash(name))
        while let place = places.next(&search) {
            if name.isEqual(keys[Int(place) - 1]) { return Int(place) - 1 }
        }
        return nil
    }

    func index(of name: String) -> Int? {
        name.mayHaveEscapes ? unsafe index(of: name.wireBytes.span.bytes) : name.withBytes { index(of: $0) }
    }

    subscript(name: String) -> Value? { index(of: name).map { values[$0] } }

    /// Adds a value under a new name. Returns its index, or nil if the table has no room.
    mutating func add(_ value: Value, as name: String) -> Int? {
        let key = name.wireBytes
        guard places.insert(hash(key), UInt32(count + 1)) else { return nil }
        keys.append(key)
        values.append(value)
        return count - 1
    }

    /// Removes a value. The last one takes its index.
    mutating func remove(at index: Int) {
        let last = count - 1
        places.remove(hash(keys[index]), UInt32(index + 1))
        if index != last { places.replace(hash(keys[last]), UInt32(last + 1), by: UInt32(index + 1)) }
        keys.swapAt(index, last)
        values.swapAt(index, last)
        keys.removeLast()
        values.removeLast()
    }

    private func hash(_ key: [UInt8]) -> UInt32 { unsafe hashing.hash(key.span.bytes) }
}
