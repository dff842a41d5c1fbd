/// The latest packets with the counts of the own server, for servers that do not hear it (HE-20).
///
/// A server repeats all counts five times a second, so a reader that is behind loses nothing by skipping.
struct CountLog: Sendable {
    private var packets: [(packet: [UInt8], uptime: Int64)] = []
    private var bytes = 0
    /// The position after the latest packet.
    private(set) var end: Int64 = 0

    /// The age at which a packet is outdated, in milliseconds.
    private static let lifetime: Int64 = 1000
    private static let byteLimit = 4 << 20
    /// The number of packets in a page. Servers of 4.0 lose larger bursts (TR-9).
    static let pageLimit = 50

    mutating func append(_ packet: [UInt8], at uptime: Int64) {
        guard packet.count <= LedgerEntry.packetLimit else { return }
        packets.append((packet, uptime))
        (bytes, end) = (bytes + packet.count, end + 1)
        guard bytes > Self.byteLimit || uptime - packets[0].uptime > 2 * Self.lifetime else { return }
        packets.removeFirst(packets.count / 2)
        bytes = packets.reduce(0) { $0 + $1.packet.count }
    }

    /// Returns the packets from a position on that fit into `room` bytes, and the position after them.
    func read(from start: Int64, room: Int, at uptime: Int64) -> (packets: [[UInt8]], next: Int64) {
        let wanted = packets.suffix(Int(end - min(max(start, 0), end))).drop { uptime - $0.uptime > Self.lifetime }
        var room = room
        let fitting = wanted.prefix(Self.pageLimit).prefix { item in
            room -= item.packet.count
            return room >= 0
        }
        return (fitting.map(\.packet), end - Int64(wanted.count - fitting.count))
    }
}
