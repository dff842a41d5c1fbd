import BINReplica

/// The latest packets with the counts of the own server, for servers that do not hear it (HE-20).
///
/// A server repeats all counts five times a second, so a reader that is behind loses nothing by skipping.
struct CountLog: Sendable {
    /// A packet is outdated after a second.
    private var log = BoundedLog<[UInt8]>(byteLimit: 4 << 20, lifetime: 1000)

    /// The number of packets in a page. Servers of 4.0 lose larger bursts (TR-9).
    static let pageLimit = 50

    /// The position after the latest packet.
    var end: Int64 { log.end }

    mutating func append(_ packet: [UInt8], at uptime: Int64) {
        if packet.count <= LedgerEntry.packetLimit { log.append(packet, size: packet.count, at: uptime) }
    }

    /// Returns the packets from a position on that fit into `room` bytes, and the position after them.
    func read(from start: Int64, room: Int, at uptime: Int64) -> (packets: [[UInt8]], next: Int64) {
        let first = log.firstRecent(from: start, at: uptime)
        let page = log.page(from: first, limit: Self.pageLimit, room: room)
        return (page.map(\.item), first + Int64(page.count))
    }
}
