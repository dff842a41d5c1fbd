package import BINTables
package import BINTransport
import BINWire
import Logging
import Metrics
import Scheduling
import Synchronization

/// Runs a ``CopyState`` with one connection after the other. The command `watch` uses it for rows without a Swift type.
@usableFromInline
package final class TableFollower<Row: Identifiable & Sendable>: Sendable where Row.ID: Sendable {
    /// The time without a byte after which a connection is replaced. A producer answers each probe.
    private static var silence: Duration { .seconds(5) }

    let state: Mutex<CopyState<Row>>
    /// The tasks that wait for a change of the copy.
    let subscribers = Subscribers()
    let hasEnded = Atomic(false)
    private let sender: PacketSender
    private let logger: Logger
    private let start = TimePoint.now
    /// The reason in the last line of the log; nil if the copy was current.
    private let logged = Mutex<String?>(nil)

    package init(_ format: RowFormat<Row>, of kind: RowKind?, from producer: PacketSender, _ options: TableOptions)
        throws
    {
        try producer.target.checkForTable()
        var sender = producer
        options.apply(to: &sender)
        sender.singleConnection = Self.silence
        self.sender = sender
        logger = options.logger
        state = Mutex(CopyState(format, wanted: kind, maximumRows: options.maximumRows))
    }

    var now: Duration { .now - start }

    package var changes: TableChanges<Row> { TableChanges(follower: self) }

    /// Follows until the task is cancelled.
    /// - Throws: an error of the options, unless they have worked before. Certificates are read for each connection.
    package func run() async throws {
        defer {
            state.withLock { $0.disconnect(because: "the copy no longer follows its table", needsSnapshot: false) }
            hasEnded.store(true, ordering: .releasing)
            subscribers.ring()
        }
        async let _ = recordGauges()
        var random = SystemRandomNumberGenerator()
        var afterBreak = Backoff(maximum: .seconds(1))
        // Each attempt after a fault costs the producer a snapshot.
        var afterFault = Backoff(initial: .seconds(1), maximum: .seconds(10))
        while !Task.isCancelled {
            let confirmedBefore = state.withLock { $0.confirmed }
            let failure = await followOnce()
            guard !Task.isCancelled else { return }
            let isFault = failure is TableFault
            let (hasCopy, hasWorked) = state.withLock { ($0.position != nil, $0.confirmed != confirmedBefore) }
            let code = (failure as? TransportError)?.code
            if !hasCopy, code == .invalidConfiguration || code == .badCertificate { throw failure }
            update { $0.disconnect(because: "\(failure)", needsSnapshot: isFault) }
            if hasWorked {
                afterBreak.reset()
                afterFault.reset()
            }
            try? await Task.wait(for: isFault ? afterFault.next(using: &random) : afterBreak.next(using: &random))
        }
    }

    /// Returns why the connection has ended.
    private func followOnce() async -> any Error {
        do {
            try await sender.withConnection(follow)
        } catch SendError.failed(let reason) {
            return reason
        } catch {
            return error
        }
        return TransportError(.closed, "the connection to \(sender.target) has ended")
    }

    private func follow(on connection: PacketSender.Connection) async throws {
        let inbox = connection.inbox
        var follower = state.withLock { $0.follower() }
        try await connection.send(follower.follow(at: now))
        async let _ = probe(on: connection)
        for await batch in inbox {
            for index in 0..<batch.count {
                if let step = try follower.receive(batch.bytes(at: index)) { try take(consume step) }
            }
        }
    }

    private func take(_ step: consuming FollowerState<Row>.Step) throws(TableFault) {
        // Freeing the rows that a snapshot replaces must not delay look-ups.
        var former: [Row.ID: Row]?
        if case .current(.some, _, _, _, _) = step { former = state.withLock { $0.rows } }
        defer { extendLifetime(former) }
        var unused = Optional(consume step)
        try update { state throws(TableFault) in
            if let step = unused.take() { try state.take(step, at: now) }
        }
    }

    private func probe(on connection: PacketSender.Connection) async throws {
        while true {
            try await Task.wait(for: CopyState<Row>.probePeriod)
            try await connection.send(update { $0.probe(at: now) })
        }
    }

    /// Changes the copy, wakes its readers, and logs a change of its status.
    private func update<Value: Sendable, Failure>(_ change: (inout CopyState<Row>) throws(Failure) -> Value)
        throws(Failure)
        -> Value
    {
        defer { subscribers.ring() }
        let (value, reason) = try state.withLock { state throws(Failure) in (try change(&state), state.staleReason) }
        guard logged.withLock({ exchange(&$0, with: reason) }) != reason else { return value }
        if let reason {
            logger.warning("the copy is stale", metadata: ["producer": "\(sender.target)", "reason": "\(reason)"])
        } else {
            logger.notice("the copy is current", metadata: ["producer": "\(sender.target)"])
        }
        return value
    }

    private func recordGauges() async throws {
        let peer = sender.target.hostAndPort
        let backlog = BacklogGauges(.copy, peer: peer)
        let current = Gauge(label: "bin_table_current", dimensions: [("peer", peer)])
        defer { current.destroy() }
        while true {
            let time = now
            let (isCurrent, confirmed, waiting) = state.withLock {
                ($0.staleness(at: time) == nil, $0.confirmed, $0.waitingChanges)
            }
            current.record(isCurrent ? 1 : 0)
            backlog.record(length: UInt64(waiting), lag: time - (confirmed ?? .zero))
            try await Task.wait(for: .seconds(1))
        }
    }
}
