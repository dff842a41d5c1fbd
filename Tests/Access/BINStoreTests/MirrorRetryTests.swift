import BINMessages
import BINReplica
import LibC
import Synchronization
import Testing

@testable import BINStore

/// A sink whose first calls of `beginResync` fail.
private actor LateSink: RecordSink {
    private var failuresLeft: Int
    private var status: (@Sendable () -> Mirror.Status)?
    /// The failure that the status of the mirror showed at each call of `beginResync`.
    private(set) var told: [StoreFailure?] = []
    private(set) var written = 0

    init(failures: Int) { failuresLeft = failures }

    func watch(_ mirror: Mirror) { status = { mirror.currentStatus } }

    func beginResync() async throws(StoreFailure) {
        told.append(status?().failure)
        guard failuresLeft == 0 else {
            failuresLeft -= 1
            throw StoreFailure("it takes nothing")
        }
    }

    func write(_ changes: [RecordChange]) async throws(StoreFailure) { written += changes.count }

    func count(of kind: RecordKind, at time: UInt64) async throws(StoreFailure) -> Int { 0 }

    func contacts(at time: UInt64) async throws(StoreFailure) -> [Contact] { [] }

    func endResync(of kind: RecordKind, _ replica: Replica) async throws(StoreFailure) -> Int { 0 }
}

/// A sink whose writes block their thread until the test releases them.
private final class BlockingSink: RecordSink {
    let isReleased = Atomic(false)
    let blocked = Atomic(0)

    func write(_ changes: [RecordChange]) throws(StoreFailure) {
        blocked.wrappingAdd(1, ordering: .relaxed)
        let end = ContinuousClock.now + .seconds(20)
        while !isReleased.load(ordering: .relaxed) {
            guard ContinuousClock.now < end else { throw StoreFailure("never released", concernsRecord: true) }
            usleep(1000)
        }
    }

    func beginResync() {}
    func count(of kind: RecordKind, at time: UInt64) -> Int { 0 }
    func contacts(at time: UInt64) -> [Contact] { [] }
    func endResync(of kind: RecordKind, _ replica: Replica) -> Int { 0 }
}

/// A sink that is never reachable.
private struct BrokenSink: RecordSink {
    func write(_ changes: [RecordChange]) throws(StoreFailure) { throw StoreFailure("it takes nothing") }
    func beginResync() {}
    func count(of kind: RecordKind, at time: UInt64) -> Int { 0 }
    func contacts(at time: UInt64) -> [Contact] { [] }
    func endResync(of kind: RecordKind, _ replica: Replica) -> Int { 0 }
}

@Suite(.timeLimit(.minutes(10))) struct MirrorRetryTests {
    @available(*, deprecated)
    @Test func `changes that a stopped mirror could not write are reported as waiting`() async throws {
        let empty = Replica(ReplicaConfiguration(release: Release(4, 0, 1), seed: 1))
        let mirror = Mirror(to: BrokenSink(), of: empty)
        for serial in UInt64(0)..<20 {
            let contact = Contact(AddressOfRecord("user\(serial)"), uri: "sip:a@10.0.0.1", expires: 0)
            mirror.pending.append([.contact(serial: serial, contact)])
        }
        let running = Task { await mirror.run() }
        while mirror.currentStatus.failure == nil { try await Task.sleep(for: .milliseconds(5)) }
        running.cancel()
        await running.value
        #expect(mirror.currentStatus.written == 0)
        #expect(mirror.currentStatus.waiting == 20)
    }

    @Test func `a contact that grew while a write failed is written in its new state`() throws {
        let source = try ReplicatedSource()
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:a@10.0.0.1", expires: 2_000_000_000)
        try source.update(contact)
        let taken = source.pending.take()
        contact.cseq += 1
        contact.userAgent = String(repeating: "x", count: 500)
        try source.update(contact)
        source.pending.putBack(taken)
        let changes = source.takeChanges()
        #expect(changes.count == 1)
        for case .contact(_, let written) in changes { #expect(written.userAgent == contact.userAgent) }
    }

    @available(*, deprecated)
    @Test func `stores that block do not stop other tasks`() async throws {
        let empty = Replica(ReplicaConfiguration(release: Release(4, 0, 1), seed: 1))
        let sink = BlockingSink()
        let contact = Contact(AddressOfRecord("alice"), uri: "sip:a@10.0.0.1", expires: 0)
        // There are more mirrors than threads in Swift's concurrency pool.
        let mirrors = (0..<(sysconf(CInt(_SC_NPROCESSORS_ONLN)) + 2)).map { _ in
            let mirror = Mirror(to: sink, interval: .milliseconds(1), of: empty)
            mirror.pending.append([.contact(serial: 1, contact)])
            return mirror
        }
        let running = mirrors.map { mirror in Task { await mirror.run() } }
        while sink.blocked.load(ordering: .relaxed) < mirrors.count { try await Task.sleep(for: .milliseconds(5)) }
        sink.isReleased.store(true, ordering: .relaxed)
        while mirrors.contains(where: { $0.currentStatus.written + $0.currentStatus.refused == 0 }) {
            try await Task.sleep(for: .milliseconds(5))
        }
        #expect(mirrors.allSatisfy { $0.currentStatus.refused == 0 })
        for task in running { task.cancel() }
        for task in running { await task.value }
    }

    @available(*, deprecated)
    @Test func `a mirror reports a failing store and begins when the store works`() async throws {
        let sink = LateSink(failures: 2)
        let empty = Replica(ReplicaConfiguration(release: Release(4, 0, 1), seed: 1))
        let mirror = Mirror(to: sink, interval: .milliseconds(1), of: empty)
        await sink.watch(mirror)
        mirror.pending.append([
            .contact(serial: 1, Contact(AddressOfRecord("alice"), uri: "sip:a@10.0.0.1", expires: 0))
        ])
        let running = Task { await mirror.run() }
        // This has no time limit, because other tests may delay the mirror for a long time.
        while mirror.currentStatus.written == 0 { try await Task.sleep(for: .milliseconds(5)) }
        let failure = StoreFailure("it takes nothing")
        #expect(await sink.told == [nil, failure, failure])
        #expect(mirror.currentStatus.failure == nil)
        #expect(await sink.written == 1)
        running.cancel()
        await running.value
    }
}
