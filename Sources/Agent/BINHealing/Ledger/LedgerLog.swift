import BINWire

/// The order in which the entries of a ledger have changed. Each change has a *position*, which no other one gets.
struct LedgerLog: Sendable {
    /// Twice the position of each change, plus 1 if it is outdated.
    private var keys: [Int64] = []
    /// The hash of the group of each change.
    private var groups: [UInt32] = []
    private var outdated = 0
    /// The position of the next change.
    private(set) var end: Int64 = 1

    mutating func append(_ group: UInt32) {
        keys.append(end * 2)
        groups.append(group)
        end += 1
    }

    mutating func remove(_ position: Int64) {
        let index = index(of: position)
        guard index < keys.count, keys[index] == position * 2 else { return }
        keys[index] += 1
        outdated += 1
        guard outdated > keys.count / 5 + 1000 else { return }
        var kept = 0
        for index in 0..<keys.count where keys[index].isMultiple(of: 2) {
            (keys[kept], groups[kept]) = (keys[index], groups[index])
            kept += 1
        }
        keys.removeLast(outdated)
        groups.removeLast(outdated)
        outdated = 0
    }

    mutating func removeAll() { (keys, groups, outdated) = ([], [], 0) }

    /// Passes the changes from a position on until `body` refuses one, and returns the position of that one.
    func read(from start: Int64, _ body: (_ position: Int64, _ group: UInt32) -> Bool) -> Int64 {
        for index in index(of: start)..<keys.count where keys[index].isMultiple(of: 2) {
            guard body(keys[index] / 2, groups[index]) else { return keys[index] / 2 }
        }
        return end
    }

    /// Returns the index of the first change that is not before a position.
    private func index(of position: Int64) -> Int { keys.index(afterAll: { $0 / 2 < position }) }
}
