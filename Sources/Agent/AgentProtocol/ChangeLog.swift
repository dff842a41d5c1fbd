import BINMessages
import BINReplica

/// A part of a ``ChangeLog`` (AG-17). Times are milliseconds on a clock of the log's agent that is never set.
package struct ChangePage: Equatable, Sendable {
    package struct Change: Equatable, Sendable {
        package var time: Int64
        package var packet: [UInt8]

        package init(time: Int64, packet: [UInt8]) { (self.time, self.packet) = (time, packet) }
    }

    /// A number that changes whenever the reader may have missed changes.
    package var run: Int32 = 0
    /// The position of the first change.
    package var first: Int64 = 0
    package var now: Int64 = 0
    package var changes: [Change] = []
    package var hasMore = false
    /// The milliseconds between the arrival of the request and this answer.
    package var waited: Int32 = 0

    static let changeLimit = 400
    /// The values of times and positions. Their sums cannot overflow.
    static let numbers: Range<Int64> = 0..<1 << 50

    package init() {}
}

/// The latest changes that one server has sent, for the agents of its peers. It does no I/O and reads no clock.
package struct ChangeLog: Sendable {
    /// Changes are forgotten after five seconds. A reader that is further behind has a gap anyway.
    private var log = BoundedLog<[UInt8]>(byteLimit: 8 << 20, lifetime: 5000)
    private var run: Int32

    /// The longest packet that fits into a message, and the size from which a page is full.
    private static let packetLimit = 48_000

    /// - Parameter run: a random number, which tells this log from that of an earlier process.
    package init(run: Int32) { self.run = run }

    /// - Parameter now: the time on a clock that is never set.
    package mutating func append(_ packet: [UInt8], at now: Duration) {
        guard packet.count <= Self.packetLimit else { return interrupt() }
        log.append(packet, size: packet.count, at: now.milliseconds)
    }

    /// Counts a change without keeping it, and forgets the earlier ones. A reader then finds a gap.
    package mutating func skip() { log.skip() }

    /// Notes that the log lacks changes.
    package mutating func interrupt() { run &+= 1 }

    /// Returns the changes from a position on. For nil, or a position that the log lacks, the page begins at its end.
    package func page(from next: Int64?, at now: Duration) -> ChangePage {
        var page = ChangePage()
        page.run = run
        page.now = now.milliseconds
        page.first = next.flatMap { log.reaches($0) ? $0 : nil } ?? log.end
        page.changes = log.page(from: page.first, limit: ChangePage.changeLimit, room: Self.packetLimit).map {
            .init(time: $0.time, packet: $0.item)
        }
        page.hasMore = page.first + Int64(page.changes.count) < log.end
        return page
    }
}

extension Duration {
    var milliseconds: Int64 { wholeNanoseconds / 1_000_000 }
}
