import BINMessages
public import BINTables
import BINTransport
public import FoundationEssentials
import Scheduling
public import ServiceLifecycle
import Synchronization

/// A copy of a ``ReplicatedTable``, which follows its producer and reconnects by itself.
///
/// ```swift
/// let copy = try TableCopy<Tariff>(of: "tcp:127.0.0.1:5600")
/// try await copy.run {
///     try await copy.waitUntilCurrent()
///     print(try copy["49"] as Any)
///     for await change in copy.changes() { print(change) }
/// }
/// ```
///
/// The copy always equals the table at one of its revisions. It is *current* if it has each change that is older than four
/// seconds, and otherwise *stale*.
public final class TableCopy<Row: TableRow>: Service {
    /// The whole copy at one moment.
    public struct Snapshot: Sendable {
        public let rows: [Row.ID: Row]
        /// The revision of the producer's table that the rows equal.
        public let revision: Int
        public let isCurrent: Bool
    }

    private let follower: TableFollower<Row>

    /// Creates a copy, which connects when ``run()`` is called.
    /// - Parameter address: the producer, such as `tcp:127.0.0.1:5600` or `tls:rating.example.org:5600`.
    @inlinable
    public convenience init(of address: String, options: TableOptions = TableOptions()) throws {
        try self.init(RowFormat(), address: address, options)
    }

    /// Creates a copy of a table in this process, such as one in memory.
    @inlinable
    public convenience init(of table: ReplicatedTable<Row>, options: TableOptions = TableOptions()) throws {
        try self.init(RowFormat(), server: table.server, options)
    }

    @usableFromInline
    convenience init(_ format: RowFormat<Row>, address: String, _ options: TableOptions) throws {
        try self.init(format, PacketSender(to: address), options)
    }

    @usableFromInline
    convenience init(_ format: RowFormat<Row>, server: TableServer, _ options: TableOptions) throws {
        try self.init(format, PacketSender(to: server.listener), options)
    }

    private init(_ format: RowFormat<Row>, _ producer: PacketSender, _ options: TableOptions) throws {
        try Row.checkDeclaration()
        follower = try TableFollower(format, of: RowKind(Row.self), from: producer, options)
    }

    /// Returns the row with a key, also from a stale copy.
    /// - Throws: ``StaleCopy`` before the first snapshot is whole, because nil would say that the table lacks the row.
    public subscript(id: Row.ID) -> Row? {
        get throws(StaleCopy) { try read { $0.rows[id] } }
    }

    /// Returns all rows at one revision. While you keep the result, the next change has to copy the rows.
    /// - Throws: ``StaleCopy`` before the first snapshot is whole.
    public func snapshot() throws(StaleCopy) -> Snapshot {
        try read { state in
            Snapshot(
                rows: state.rows, revision: state.position?.revision ?? 0,
                isCurrent: state.staleness(at: follower.now) == nil)
        }
    }

    private func read<Value: Sendable>(_ body: (borrowing CopyState<Row>) -> Value) throws(StaleCopy) -> Value {
        try follower.state.withLock { state throws(StaleCopy) in
            guard state.position != nil else { throw StaleCopy(reason: state.staleness(at: follower.now) ?? "") }
            return body(state)
        }
    }

    public var isCurrent: Bool { follower.state.withLock { $0.staleness(at: follower.now) == nil } }

    /// Returns the rows of the copy as `added`, and then each change. Each loop gets all changes.
    public func changes() -> TableChanges<Row> { follower.changes }

    /// Waits until the copy is current, and has at least a revision.
    /// - Throws: ``StaleCopy`` if that takes longer than `limit`, or the copy has stopped following.
    public func waitUntilCurrent(revision: Int = 0, within limit: Duration = .seconds(30)) async throws {
        let alarm = Alarm()
        let deadline = TimePoint.now + limit
        follower.subscribers.add(alarm)
        while true {
            let (staleness, reached) = follower.state.withLock {
                ($0.staleness(at: follower.now), $0.position?.revision ?? 0)
            }
            if staleness == nil, reached >= revision { return }
            guard .now < deadline, !follower.hasEnded.load(ordering: .acquiring) else {
                throw StaleCopy(reason: staleness ?? "it has only revision \(reached)")
            }
            try await alarm.wait(until: deadline)
        }
    }

    /// Follows the table until the task is cancelled, or a graceful shutdown begins. Both end it at once.
    /// - Throws: a `TransportError` if the certificates or the options cannot be used.
    public func run() async throws { try await cancelWhenGracefulShutdown { try await self.follower.run() } }

    /// Follows the table while `body` runs.
    @discardableResult
    public nonisolated(nonsending) func run<Value>(_ body: nonisolated(nonsending) () async throws -> Value)
        async throws
        -> Value
    {
        try await withThrowingTaskGroup { group in
            group.addTask { [follower] in try await follower.run() }
            let result: Result<Value, any Error>
            do { result = .success(try await body()) } catch { result = .failure(error) }
            group.cancelAll()
            // An error of the options is the cause of any error of `body`.
            try await group.waitForAll()
            return try result.get()
        }
    }
}

/// The error of a ``TableCopy`` that has no rows yet, or does not become current in time.
public struct StaleCopy: Error, Hashable, Sendable, CustomStringConvertible, LocalizedError {
    /// A sentence for people.
    public let reason: String

    public var description: String { "the copy of the table is not current: \(reason)" }
    public var errorDescription: String? { description }
}
