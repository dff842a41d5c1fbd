import BINCapture

/// The gaps of a capture. The lack of a packet proves something only where the capture would have it.
struct Coverage: Sendable {
    /// The time of the latest bytes that the capture lacks, by their sender.
    var lastHoles: [Int32: CaptureTime] = [:]
    /// The number of places at which bytes are missing.
    var holes = 0
    /// The nodes with connections of which only one direction was recorded.
    var halfSeen: Set<Int32> = []
    /// Whether most connections were recorded in only one direction, as with the filter `dst port 5555`.
    var isOneSided = false
    /// Whether there are holes everywhere, as with a short snap length.
    var isRagged = false

    /// Returns whether the capture may lack a packet that a node sent after a time.
    func hasHole(from node: Int32, after time: CaptureTime) -> Bool { lastHoles[node].map { $0 >= time } ?? false }

    /// Returns whether the capture would show an answer that a finding misses.
    func showsAnswers(at place: Finding.Place) -> Bool {
        !isOneSided && !isRagged && halfSeen.isDisjoint(with: place.nodes)
    }
}

extension ObservedCluster {
    /// Returns whether the latest announcement of a capability is still valid, as far as the capture can show.
    func knowsState(of capability: String, on node: Int32) -> Bool {
        nodes[node]?.capabilities[capability].map { !coverage.hasHole(from: node, after: $0.since) } ?? true
    }
}
