import BINWire

/// A set of node ids in ascending order, so that state machines always process nodes in the same order.
package struct SortedIDs: Hashable, Sendable {
    package private(set) var ids: [Int32] = []

    package init() {}

    package init(_ ids: some Sequence<Int32>) {
        self.ids = Array(Set(ids)).sorted()
    }

    private func place(of id: Int32) -> Int { ids.index(afterAll: { $0 < id }) }

    package func contains(_ id: Int32) -> Bool {
        let place = place(of: id)
        return place < ids.count && ids[place] == id
    }

    /// Adds an id. Returns false if the set already contains it.
    @discardableResult
    package mutating func insert(_ id: Int32) -> Bool {
        let place = place(of: id)
        guard place == ids.count || ids[place] != id else { return false }
        ids.insert(id, at: place)
        return true
    }

    /// Removes an id. Returns false if the set does not contain it.
    @discardableResult
    package mutating func remove(_ id: Int32) -> Bool {
        let place = place(of: id)
        guard place < ids.count, ids[place] == id else { return false }
        ids.remove(at: place)
        return true
    }
}
