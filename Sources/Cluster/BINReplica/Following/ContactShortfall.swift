import Phrases

/// Notices that a server lacks contacts which its traffic has shown, as when its memory is full. It does no I/O.
///
/// A server also counts expired contacts for up to a minute, so a surplus proves nothing.
package struct ContactShortfall: Sendable {
    private var counts: [(server: Int, copy: Int)] = []

    /// The number of counts that are compared. The two sides are counted at different moments, while contacts come and go.
    private static let window = 5

    package init() {}

    /// Compares a copy with the count of its server. Returns a gap if the server has dropped contacts.
    /// - Parameter copy: nil while it is stale.
    package mutating func check(_ copy: ContactStore?, against count: Int, of node: Int32, at seconds: UInt64)
        -> ClusterGap?
    {
        guard let copy else {
            counts = []
            return nil
        }
        // A listed contact can expire a second later than on the server.
        let valid = copy.count > count ? copy.registeredCount(at: seconds + 2) : copy.count
        return note(server: count, copy: valid).map {
            ClusterGap(
                "node \(node) has dropped \($0.counted("contact")) that it received; check its free memory", node: node)
        }
    }

    /// Notes the server's count, and that of the valid contacts in its current copy.
    /// - Returns: how many contacts the server has lacked in all of the latest counts; nil for none.
    package mutating func note(server: Int, copy: Int) -> Int? {
        counts = counts.suffix(Self.window - 1) + [(server, copy)]
        guard counts.count == Self.window, let most = counts.map(\.server).max(), let least = counts.map(\.copy).min(),
            least > most
        else { return nil }
        return least - max(most, 0)
    }
}
