import BINCapture
import BINWire
import ManagementProtocol

/// Tells the connections in a capture that servers use from their spare ones, whose end loses no packet.
struct ConnectionUses {
    private struct Direction: Hashable {
        let source: IPEndpoint
        let destination: IPEndpoint
    }

    /// The time of the latest packet in each direction of a connection.
    private var latest: [Direction: CaptureTime] = [:]
    /// The latest time at which the table was full, and was emptied.
    private var overflow: CaptureTime?

    private static let limit = 4096

    mutating func note(_ packet: PacketOrigin) {
        latest[Direction(source: packet.source, destination: packet.destination)] = packet.time
        guard latest.count > Self.limit else { return }
        latest = [:]
        overflow = packet.time
    }

    /// Notes the end of a connection, and returns whether it was in use.
    mutating func end(_ origin: PacketOrigin) -> Bool {
        let times = [
            latest.removeValue(forKey: Direction(source: origin.source, destination: origin.destination)),
            latest[Direction(source: origin.destination, destination: origin.source)], overflow,
        ]
        return times.compactMap(\.self).contains {
            .nanoseconds(origin.time.nanosecondsSinceEpoch &- $0.nanosecondsSinceEpoch) < PeerSockets.spareTime
        }
    }
}
