/// A dictionary for keys that each packet looks up, such as nodes and links. Comparing a few keys is faster than hashing one.
struct SmallTable<Key: Hashable & Sendable, Value: Sendable>: Sequence, Sendable {
    private(set) var keys: [Key] = []
    /// The value of each key. One is nil only while it is being changed.
    private var slots: [Value?] = []
    /// The position of each key; empty while there are few.
    private var positions: [Key: Int] = [:]

    private static var few: Int { 24 }

    var count: Int { keys.count }
    var isEmpty: Bool { keys.isEmpty }
    var values: [Value] { slots.compactMap { $0 } }
    var dictionary: [Key: Value] { Dictionary(uniqueKeysWithValues: zip(keys, values)) }

    func makeIterator() -> IndexingIterator<[(key: Key, value: Value)]> {
        zip(keys, values).map { ($0, $1) }.makeIterator()
    }

    func has(_ key: Key) -> Bool { position(of: key) != nil }

    subscript(key: Key) -> Value? {
        get { position(of: key).flatMap { slots[$0] } }
        // A setter would copy the value, and with it each collection inside.
        _modify {
            if let index = position(of: key) {
                defer { if case nil = slots[index] { remove(at: index) } }
                yield &slots[index]
            } else {
                var value: Value?
                defer { if let value { append(key, value) } }
                yield &value
            }
        }
    }

    subscript(key: Key, default fallback: @autoclosure () -> Value) -> Value {
        get { self[key] ?? fallback() }
        _modify {
            let index = position(of: key) ?? count
            if index == count { append(key, fallback()) }
            var value = slots[index].take() ?? fallback()
            defer { slots[index] = .some(value) }
            yield &value
        }
    }

    private func position(of key: Key) -> Int? { positions.isEmpty ? keys.firstIndex(of: key) : positions[key] }

    private mutating func append(_ key: Key, _ value: Value) {
        keys.append(key)
        slots.append(.some(value))
        if !positions.isEmpty {
            positions[key] = count - 1
        } else if count > Self.few {
            positions = Dictionary(uniqueKeysWithValues: zip(keys, 0...))
        }
    }

    private mutating func remove(at index: Int) {
        let last = count - 1
        if !positions.isEmpty {
            positions[keys[last]] = index
            positions[keys[index]] = nil
        }
        keys.swapAt(index, last)
        slots.swapAt(index, last)
        keys.removeLast()
        slots.removeLast()
    }
}
