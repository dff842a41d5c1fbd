/// A set of contacts of one store that no longer changes. It needs one bit for each place in the store, and no hashing.
package struct ContactHandleSet {
    private var words: [UInt64] = []
    package private(set) var count = 0

    package init() {}

    package func contains(_ handle: ContactHandle) -> Bool {
        let index = Int(handle.place / 64)
        return index < words.count && words[index] & 1 << (handle.place % 64) != 0
    }

    package mutating func insert(_ handle: ContactHandle) {
        guard !contains(handle) else { return }
        let index = Int(handle.place / 64)
        if index >= words.count { words += repeatElement(0, count: index + 1 - words.count) }
        words[index] |= 1 << (handle.place % 64)
        count += 1
    }
}
