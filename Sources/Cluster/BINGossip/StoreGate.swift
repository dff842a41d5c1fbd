package import BINMessages

/// Holds back what must not happen before the memory of a node is on disk (GS-34), and nothing else.
///
/// A slow disk thus delays new votes, but neither renewals nor heartbeats. One write covers all changes before its start.
package struct StoreGate<Item: Sendable>: Sendable {
    /// The numbers of the latest content, of the one that is being written, and of the one on disk.
    private var latest = 0
    private var writing: Int?
    private var written = 0
    /// The content that the items about each flag need.
    private var needs: [WireName: Int] = [:]
    private var needOfAll = 0
    private var held: [(need: Int, item: Item)] = []

    package init() {}

    package var count: Int { held.count }
    package var isWriting: Bool { writing != nil }

    /// Call this when the memory has a new content.
    package mutating func noteChange() { latest += 1 }

    /// Makes later items wait for the latest content.
    /// - Parameter flag: nil for all items.
    package mutating func bind(_ flag: WireName?) {
        if let flag { needs[flag] = latest } else { needOfAll = latest }
    }

    /// Returns whether an item about a flag, or about none, would be held back.
    package func holds(_ flag: WireName?) -> Bool { need(of: flag) > written }

    package mutating func hold(_ item: Item, about flag: WireName?) { held.append((need(of: flag), item)) }

    private func need(of flag: WireName?) -> Int { Swift.max(needOfAll, flag.flatMap { needs[$0] } ?? 0) }

    /// Returns whether the caller must now write the latest content, and then call ``endWrite()``.
    package mutating func beginWrite() -> Bool {
        guard writing == nil, latest > written else { return false }
        writing = latest
        return true
    }

    /// Returns the items that may pass now, in their order.
    package mutating func endWrite() -> [Item] {
        (written, writing) = (writing ?? written, nil)
        defer { held.removeAll { [written] in $0.need <= written } }
        return held.filter { $0.need <= written }.map { $0.item }
    }
}
