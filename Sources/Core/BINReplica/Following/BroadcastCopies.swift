import BINWire

/// Recognises the copies of a change in captured traffic: a node sends one to each of its peers.
package struct BroadcastCopies: Sendable {
    /// The receivers of each recent change, by the hash of its bytes.
    private var recent = RecentValues<[Int]>()

    package init() {}

    /// Returns false for further copies. The same bytes to the same receiver are a new change.
    /// - Parameter content: the packet without the id of its receiver.
    package mutating func isFirst(_ content: RawSpan, to receiver: Int) -> Bool {
        let key = content.array.hashValue
        var receivers = recent[key] ?? []
        if receivers.contains(receiver) || receivers.count > 128 { receivers = [] }
        recent.set(receivers + [receiver], for: key)
        return receivers.isEmpty
    }
}
