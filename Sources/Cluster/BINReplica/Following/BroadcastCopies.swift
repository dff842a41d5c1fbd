/// Recognises the copies of a change in captured traffic: a node sends one to each of its peers.
package struct BroadcastCopies: Sendable {
    /// The receivers of each recent change, by the hash of its bytes. Each has the bit of its position in ``receivers``.
    private var recent = RecentValues<UInt128>()
    private var receivers: [Int] = []

    package init() {}

    /// Returns false for further copies. The same bytes to the same receiver are a new change.
    /// - Parameter content: the packet without the id of its receiver.
    package mutating func isFirst(_ content: RawSpan, to receiver: Int) -> Bool {
        let (key, bit) = (content.secretHash, UInt128(1) << position(of: receiver))
        var known = recent[key] ?? 0
        if known & bit != 0 { known = 0 }
        recent.set(known | bit, for: key)
        return known == 0
    }

    private mutating func position(of receiver: Int) -> Int {
        if let position = receivers.firstIndex(of: receiver) { return position }
        // No cluster has more nodes.
        if receivers.count == UInt128.bitWidth { self = BroadcastCopies() }
        receivers.append(receiver)
        return receivers.count - 1
    }
}
