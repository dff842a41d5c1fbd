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
        @inline(__always) get { position(of: key).flatMap { slots[$0] } }
        // A setter would copy the value, and with it each collection inside. With a second `yield`, the compiler could not
        // inline this accessor, and each call would allocate memory.
        @inline(__always) _modify {
            let index = position(of: key) ?? append(key)
            defer { if case nil = slots[index] { remove(at: index) } }
            yield &slots[index]
        }
    }

    subscript(key: Key, default fallback: @autoclosure () -> Value) -> Value {
        get { self[key] ?? fallback() }
        @inline(__always) _modify {
            let index = position(of: key) ?? append(key)
            var value = slots[index].take() ?? fallback()
            defer { slots[index] = .some(value) }
            yield &value
        }
    }

    /// Changes the value of a key, and returns whether there is one. Unlike the subscripts, this never allocates memory.
    @discardableResult @inline(__always)
    mutating func change(_ key: Key, _ body: (inout Value?) -> Void) -> Bool {
        guard let index = position(of: key) else { return false }
        body(&slots[index])
        if case nil = slots[index] { remove(at: index) }
        return true
    }

    private func position(of key: Key) -> Int? { positions.isEmpty ? keys.firstIndex(of: key) : positions[key] }

    /// Adds a key without a value, and returns its position.
    @inline(never)
    private mutating func append(_ key: Key) -> Int {
        keys.append(key)
        slots.append(nil)
        if !positions.isEmpty {
            positions[key] = count - 1
        } else if count > Self.few {
            positions = Dictionary(uniqueKeysWithValues: zip(keys, 0...))
        }
        return count - 1
    }

    @inline(never)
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
