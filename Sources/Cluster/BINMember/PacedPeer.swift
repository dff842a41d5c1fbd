import BINTransport
import NIOCore

/// The packets of bulk transfers and syncs that one node has not confirmed yet. A PONG confirms all packets sent before
/// its PING on the same connection (TR-10 in Spec/framing.md).
struct PacedPeer {
    /// The route on which packets are sent. Each new connection counts as a new route.
    struct Route: Hashable {
        /// The next hop towards the receiver: the receiver itself if the direct link is up.
        var hop: Int32
        /// The number of earlier connections to `hop` that ended or could not be opened.
        var failures: Int
    }

    /// The packets that were sent on the current route.
    private var window: PacingWindow
    /// The unconfirmed packets, oldest first. Packets of syncs are nil, because they are never sent again.
    private var packets = CircularBuffer<[UInt8]?>()
    /// The unanswered PINGs, oldest first: the number of each PING, and the last packet that its PONG will confirm.
    private var pings: [(number: UInt64, through: UInt64)] = []
    /// The number of PONGs still expected on the current route. Late PONGs to PINGs on earlier routes reduce it, too.
    private var missingPongs = 0
    /// When the latest PING was sent, in monotonic nanoseconds.
    private var askedAt = Int64.min
    /// The route on which the packets were sent; nil if they must be sent again.
    var route: Route?
    /// The number of lost connections and route changes that damaged syncs.
    private(set) var damagedSyncs = 0

    /// - Parameter limit: the maximum number of unconfirmed packets.
    init(limit: Int) { window = PacingWindow(limit: limit) }

    /// The number of packets that may be sent now.
    var room: Int { window.limit - packets.count }

    var isConfirmed: Bool { packets.isEmpty }

    /// The next packet to send again; nil if all were sent on the current route.
    var next: [UInt8]? { window.unconfirmed < packets.count ? packets[offset: window.unconfirmed] : nil }

    /// Switches to a new route, on which all unconfirmed packets must be sent again.
    mutating func begin(on route: Route) {
        self.route = route
        let count = packets.count
        packets.removeAll { $0 == nil }
        if packets.count < count { damagedSyncs += 1 }
        window = PacingWindow(limit: window.limit)
        missingPongs = 0
        pings = []
    }

    /// - Parameter packet: the packet that was sent; nil if it must not be sent again.
    /// - Returns: whether to send a PING now: after every `limit / 2` packets, and when the limit is reached.
    mutating func noteSent(_ packet: [UInt8]?) -> Bool {
        packets.append(packet)
        return window.noteSent(window.admitted + 1)
    }

    /// Records that the packet ``next`` was sent again.
    mutating func noteSentAgain() { _ = window.noteSent(window.admitted + 1) }

    /// Returns whether packets are unconfirmed, and no PING was sent since `time`.
    func isWaiting(since time: Int64) -> Bool { !isConfirmed && askedAt < time }

    mutating func notePing(_ number: UInt64, at time: Int64) {
        askedAt = time
        missingPongs += 1
        window.noteAsked()
        pings.append((number, window.admitted))
    }

    /// Processes a PONG.
    /// - Parameter number: the latest PING that was certainly answered. All packets sent before it are confirmed.
    /// - Returns: whether another PING is needed, because PONGs of an earlier connection were lost.
    mutating func confirm(_ number: UInt64) -> Bool {
        missingPongs = max(0, missingPongs - 1)
        if let answered = pings.last(where: { $0.number <= number }) {
            packets.removeFirst(Int(answered.through - window.confirmed))
            window.confirm(through: answered.through)
            pings.removeAll { $0.number <= number }
        }
        return missingPongs == 0 && window.awaitsConfirmation
    }
}
