import BINFormats
import BINReplica
import OpenSIPSBIN
import Synchronization

/// The state behind an `osbin_cluster`. It holds a cluster open, which Swift programs do with a closure.
final class Session: Sendable {
    enum Subject: Sendable {
        case cluster(Cluster)
        case servers(TestCluster)
    }

    private struct State {
        var subject: Result<Subject, Failure>?
        var waiting: [CheckedContinuation<Result<Subject, Failure>, Never>] = []
    }

    private let state = Mutex(State())
    /// Ends after the cluster was left.
    private let life = Mutex<Job?>(nil)
    private let leaving = AsyncStream<Never>.makeStream()
    let log: LogQueue

    /// - Parameter open: opens the cluster, and calls its argument, which returns when the cluster must be left.
    init(
        log: LogQueue = LogQueue(), _ open: @escaping @Sendable (@Sendable (Subject) async -> Void) async throws -> Void
    ) {
        self.log = log
        let job = Job(starting: { [self] _ in
            defer { log.records.continuation.finish() }
            await withTaskGroup(of: Void.self) { group in
                group.addTask { [self] in
                    do {
                        try await open { subject in
                            self.settle(.success(subject))
                            while (try? await Task.sleep(for: .seconds(3600))) != nil {}
                        }
                    } catch { settle(.failure(Failure(error))) }
                }
                for await _ in leaving.stream {}
                let subject = state.withLock { $0.subject }
                settle(.failure(.left))
                if case .success(.cluster(let cluster))? = subject { await cluster.releaseContacts() }
                group.cancelAll()
            }
        })
        life.withLock { $0 = job }
    }

    private func settle(_ result: Result<Subject, Failure>) {
        let waiting = state.withLock {
            $0.subject = result
            return exchange(&$0.waiting, with: [])
        }
        for continuation in waiting { continuation.resume(returning: result) }
    }

    /// Waits until the cluster is open.
    func subject() async throws -> Subject {
        let result = await withCheckedContinuation { continuation in
            state.withLock {
                if let subject = $0.subject {
                    continuation.resume(returning: subject)
                } else {
                    $0.waiting.append(continuation)
                }
            }
        }
        try Task.checkCancellation()
        return try result.get()
    }

    /// Leaves the cluster, and blocks until that is done.
    func close() {
        guard let job = life.withLock({ $0 }), !job.isOrphan else { return }
        leaving.continuation.finish()
        while true {
            do { if try job.next(timeout: -1) == nil { return } } catch { if error.code != .again { return } }
        }
    }
}

extension Session.Subject {
    var cluster: Cluster {
        get throws {
            guard case .cluster(let cluster) = self else {
                throw Failure(.invalid, "test servers cannot do this: join them first")
            }
            return cluster
        }
    }

    var servers: TestCluster {
        get throws {
            guard case .servers(let servers) = self else { throw Failure(.invalid, "only test servers can do this") }
            return servers
        }
    }

    func records(of kind: ClusterRecord.Kind) async throws -> [ClusterRecord] {
        if case .servers(let servers) = self { servers.records(of: kind) } else { try await cluster.records(of: kind) }
    }

    func send(_ contacts: [Contact], removing: Bool) async throws {
        guard case .servers(let servers) = self else {
            return removing ? try await cluster.remove(contacts) : try await cluster.publish(contacts)
        }
        for contact in contacts {
            removing ? try await servers.unregister(contact) : try await servers.register(contact)
        }
    }
}

extension Job {
    func put(_ changes: ClusterChanges, after cursor: ChangeCursor? = nil) async throws {
        var (iterator, waiting) = (changes.resuming(after: cursor).makeAsyncIterator(), [JSONValue]())
        while let change = try await iterator.next() {
            waiting.append(change.json)
            if iterator.isDrained || waiting.count == Self.batchLength {
                try await put(Batch(exchange(&waiting, with: [])))
            }
        }
    }

    func put(_ records: [ClusterRecord]) async throws {
        for start in stride(from: 0, to: records.count, by: Self.batchLength) {
            try await put(
                Batch(
                    records[start...].prefix(Self.batchLength).map { JSONValue.object(ClusterChange.added($0).members) }
                ))
        }
    }

    func put(count: Int) async throws { try await put(Batch([.object([("count", .of(count))])])) }

    private static let batchLength = 512
}
