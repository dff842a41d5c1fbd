public import BINTables
import BINTransport
public import BINWire
public import ServiceLifecycle
public import Synchronization

/// A table in memory, of which other programs keep a ``TableCopy``.
///
/// ```swift
/// let table = try await ReplicatedTable(tariffs, on: "tcp:127.0.0.1:5600")
/// try await table.run {
///     for await tariff in updates { try table.set(tariff) }
/// }
/// ```
///
/// Each call that changes rows is one *revision*, which followers see all at once. No call waits for a follower, and any
/// task may make one. A call that throws has changed nothing.
public final class ReplicatedTable<Row: TableRow>: Service {
    @usableFromInline let writer: Mutex<TableWriter<Row>>
    @usableFromInline let server: TableServer

    /// Opens the address. Followers are served after ``run()`` is called.
    /// - Parameters:
    ///   - rows: the whole table, because followers replace their copies with it.
    ///   - address: a text such as `tcp:127.0.0.1:5600` or `tls:0.0.0.0:5600`.
    @inlinable
    public convenience init(_ rows: [Row], on address: String, options: TableOptions = TableOptions()) async throws {
        var writer = try Self.makeWriter()
        try writer.prepare(setting: rows, removing: EmptyCollection())
        self.init(writer, try await TableServer(of: Row.self, on: address, options))
    }

    /// Creates a table without a socket, for tests. Only ``TableCopy/init(of:options:)-(ReplicatedTable<Row>,_)`` reaches it.
    @inlinable
    public convenience init(inMemory rows: [Row], options: TableOptions = TableOptions()) throws {
        var writer = try Self.makeWriter()
        try writer.prepare(setting: rows, removing: EmptyCollection())
        self.init(writer, TableServer(inMemory: Row.self, options))
    }

    @usableFromInline
    static func makeWriter() throws -> TableWriter<Row> { try TableWriter() }

    @usableFromInline
    init(_ writer: consuming TableWriter<Row>, _ server: TableServer) {
        _ = server.commit(writer.batch)
        self.writer = Mutex(writer)
        self.server = server
    }

    /// The local address. If port 0 was requested, it has the port that the system chose.
    public var endpoint: BINEndpoint { server.listener.endpoint }

    /// The number of the latest change. It counts from 0 in each run of the program.
    public var revision: Int { server.read { $0.revision } }

    /// The number of rows.
    public var count: Int { server.read { $0.rowCount } }

    /// Returns the row with a key, as a follower would decode it.
    @inlinable
    public subscript(id: Row.ID) -> Row? {
        get throws { try writer.withLock { $0.slots[id].map(server.entry) }.map(TableWriter.row) }
    }

    /// Adds a row, or replaces the one with its key. Setting an equal row changes nothing.
    /// - Returns: the revision that has the row.
    @inlinable @discardableResult
    public func set(_ row: Row) throws -> Int { try commit(CollectionOfOne(row), EmptyCollection()) }

    /// Removes the row with a key, if there is one.
    @inlinable @discardableResult
    public func remove(_ id: Row.ID) throws -> Int { try commit(EmptyCollection(), CollectionOfOne(id)) }

    /// Removes and then sets rows, as one batch.
    @inlinable @discardableResult
    public func set(_ rows: [Row], removing ids: [Row.ID] = []) throws -> Int { try commit(rows, ids) }

    /// Replaces the whole table, as one batch. Followers get only the differences.
    @inlinable @discardableResult
    public func replaceAll(with rows: [Row]) throws -> Int {
        let kept = Set(rows.lazy.map(\.id))
        return try commit(rows) { $0.keys.filter { !kept.contains($0) } }
    }

    @inlinable
    func commit(_ rows: some Collection<Row>, _ ids: some Collection<Row.ID>) throws -> Int {
        try commit(rows) { _ in ids }
    }

    @inlinable
    func commit<IDs: Collection<Row.ID>>(_ rows: some Collection<Row>, removing ids: ([Row.ID: Int]) -> IDs) throws
        -> Int
    {
        try writer.withLock { writer in
            try server.checkOpen()
            let removed = ids(writer.slots)
            try writer.prepare(setting: rows, removing: removed)
            return server.commit(writer.batch)
        }
    }

    /// Serves followers until the task is cancelled, or a graceful shutdown begins. After that, changes are refused.
    ///
    /// A graceful shutdown sends the last changes, and takes at most five seconds.
    public func run() async {
        await withGracefulShutdownHandler(operation: server.run, onGracefulShutdown: server.close)
    }

    /// Serves followers while `body` runs, and then ends like a graceful shutdown.
    @discardableResult
    public nonisolated(nonsending) func run<Value>(_ body: nonisolated(nonsending) () async throws -> Value)
        async throws
        -> Value
    {
        async let serving: Void = server.run()
        let result: Result<Value, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        server.close()
        await serving
        return try result.get()
    }
}
