public import BINTables
import BINTransport
import BINWire
import Logging
import Scheduling
import Synchronization

/// Runs a ``TableSource`` with a listener. Each follower has a task that writes as fast as that follower reads.
@usableFromInline
final class TableServer: Sendable {
    private struct Follower {
        var feed: TableSource.Feed
        let connection: PacketConnection
        let gauges: BacklogGauges
        let alarm = Alarm()
    }

    private struct State {
        var source: TableSource
        var followers: [UInt64: Follower] = [:]
        /// The alarms of the followers that are up to date.
        var sleepers: [UInt64: Alarm] = [:]
    }

    /// The time that closing gives followers to read the last changes, and then the time for ending their connections.
    static let closingTime = Duration.milliseconds(2400)
    /// After a smaller write, further changes gather for `gatheringTime`, so that one write sends many.
    private static let worthAWrite = 32 << 10
    private static let gatheringTime = Duration.milliseconds(1)

    let listener: PacketListener
    private let logger: Logger
    private let state: Mutex<State>
    private let isClosing = Atomic(false)
    /// Rings when ``close()`` is called, and when a follower has left.
    private let progress = Alarm()

    private init(_ kind: RowKind, _ listener: PacketListener, _ options: TableOptions) {
        self.listener = listener
        logger = options.logger
        state = Mutex(State(source: TableSource(kind, epoch: .random(in: 1 ... .max))))
    }

    @usableFromInline
    convenience init(inMemory row: (some TableRow).Type, _ options: TableOptions) {
        self.init(RowKind(row), .inMemory(configuration: options.listener), options)
    }

    @usableFromInline
    convenience init(of row: (some TableRow).Type, on address: String, _ options: TableOptions) async throws {
        try BINEndpoint(parsing: address).checkForTable()
        let listener = try await PacketListener(on: address, configuration: options.listener)
        let isLocal = IPAddress(listener.endpoint.host)?.isLoopback == true
        guard isLocal || options.isOpen || options.restrictsFollowers(at: listener.endpoint) else {
            listener.close()
            try? await listener.serve()
            let remedy = "use tls: with trustRoots or pinned certificates, or TableOptions(isOpen: true)"
            throw TransportError(
                .invalidConfiguration, "anyone who can reach \(address) could read the table; \(remedy)")
        }
        self.init(RowKind(row), listener, options)
    }

    // MARK: The producer

    func read<Value: Sendable>(_ body: (TableSource) -> Value) -> Value { state.withLock { body($0.source) } }

    @usableFromInline
    func entry(in slot: Int) -> [UInt8] { read { $0[slot] } }

    @usableFromInline
    func checkOpen() throws(TransportError) {
        guard isClosing.load(ordering: .relaxed) else { return }
        throw TransportError(
            .closed, "the table on \(listener.endpoint) has stopped, so no follower would get the change")
    }

    /// Returns the revision that has the batch.
    @usableFromInline
    func commit(_ batch: EntryBatch) -> Int {
        let (revision, sleepers) = state.withLock { state in
            let wakes = state.source.commit(batch) && !state.sleepers.isEmpty
            return (state.source.revision, wakes ? exchange(&state.sleepers, with: [:]) : nil)
        }
        if let sleepers { for alarm in sleepers.values { alarm.ring() } }
        return revision
    }

    func close() {
        isClosing.store(true, ordering: .relaxed)
        for follower in followers { follower.alarm.ring() }
        progress.ring()
    }

    private var followers: [Follower] { state.withLock { Array($0.followers.values) } }

    // MARK: Followers

    func run() async {
        defer { close() }
        await withDiscardingTaskGroup { tasks in
            // The error is ignored, because followers send only requests and probes, never data.
            tasks.addTask { try? await self.listener.serve() }
            tasks.addTask { try? await self.superviseUntilClosed() }
            for await batch in listener.packets {
                let connection = batch.connection
                // The last probes of a follower that has left must not look like the packets of a stranger.
                guard connection.isOpen, !isClosing.load(ordering: .relaxed) else { continue }
                do throws(TableFault) {
                    if try receive(batch) { tasks.addTask { await self.feed(connection) } }
                } catch {
                    logger.notice("refused a follower", metadata: ["peer": "\(connection.peer)", "reason": "\(error)"])
                    try? await connection.send(TablePacket.refusal(error.description).bytes)
                    connection.close()
                }
            }
        }
    }

    /// Returns whether the packets have brought a new follower.
    private func receive(_ batch: InboundPackets) throws(TableFault) -> Bool {
        let connection = batch.connection
        return try state.withLock { state throws(TableFault) in
            var feed = state.followers[connection.id]?.feed
            let isNew = feed == nil
            try batch.forEach { bytes, _ throws(TableFault) in try state.source.receive(bytes, for: &feed) }
            guard let feed else { return false }
            var follower =
                state.followers[connection.id]
                ?? Follower(feed: feed, connection: connection, gauges: BacklogGauges(.table, peer: connection.peer))
            follower.feed = feed
            follower.alarm.ring()
            state.followers[connection.id] = follower
            return isNew
        }
    }

    private func feed(_ connection: PacketConnection) async {
        logger.info("a follower has connected", metadata: ["peer": "\(connection.peer)"])
        try? await write(to: connection)
        state.withLock { state in
            state.followers[connection.id] = nil
            state.sleepers[connection.id] = nil
        }
        progress.ring()
        logger.info("a follower has left", metadata: ["peer": "\(connection.peer)"])
    }

    private func write(to connection: PacketConnection) async throws {
        while connection.isOpen {
            let isLast = isClosing.load(ordering: .relaxed)
            guard let (packets, alarm) = next(for: connection.id) else { return }
            guard !packets.isEmpty else {
                if isLast { return }
                try await alarm.wait()
                continue
            }
            try await connection.write(packets)
            if packets.count < Self.worthAWrite { try await Task.wait(for: Self.gatheringTime) }
        }
    }

    private func next(for id: UInt64) -> ([UInt8], Alarm)? {
        state.withLock { state in
            guard var follower = state.followers[id] else { return nil }
            let packets = state.source.next(for: &follower.feed)
            state.followers[id] = follower
            if packets.isEmpty { state.sleepers[id] = follower.alarm }
            return (packets, follower.alarm)
        }
    }

    /// Records the gauges, and ends the tasks of closed connections. After ``close()``, it ends the listener.
    private func superviseUntilClosed() async throws {
        while !isClosing.load(ordering: .relaxed) {
            let revision = UInt64(read { $0.revision })
            for follower in followers {
                follower.gauges.record(queued: revision, finished: UInt64(follower.feed.revision))
                if !follower.connection.isOpen { follower.alarm.ring() }
            }
            try await progress.wait(until: .now + .seconds(1))
        }
        let deadline = TimePoint.now + Self.closingTime
        while !followers.isEmpty, .now < deadline { try await progress.wait(until: deadline) }
        for follower in followers { follower.connection.abort() }
        listener.close()
    }
}

extension BINEndpoint {
    func checkForTable() throws(TransportError) {
        guard transport == .udp else { return }
        throw TransportError(.invalidConfiguration, "a table needs tcp: or tls:, and cannot use \(self)")
    }
}
