import BINMessages
import BINMirror
import BINReplica
import LibC
import OpenSIPSBIN
import StandIns
import Synchronization
import TestSupport
import Testing

@testable import BINStore

/// A sink whose `beginResync` fails until the test opens it.
private actor LateSink: RecordSink {
    private var isOpen = false
    private(set) var written = 0

    func open() { isOpen = true }

    func beginResync() async throws(StoreFailure) {
        guard isOpen else { throw StoreFailure("it takes nothing") }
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
        let end = ContinuousClock.now + .seconds(120)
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

@Suite(.timeLimit(.minutes(10))) struct MirrorRetryTests {
    @Test func `changes that a stopped mirror could not write stay pending`() async throws {
        let (writer, pending) = (BatchWriter(batchLimit: 8), PendingRecords())
        pending.append((0..<20).map { .contact(serial: UInt64($0), phone($0)) })
        let running = Task {
            await writer.write(pending) { _ throws(StoreFailure) in throw StoreFailure("it takes nothing") }
        }
        try #require(await happens { writer.status.failure != nil })
        running.cancel()
        await running.value
        #expect(writer.status.written == 0)
        #expect(pending.count == 20)
    }

    @Test func `a contact that grew while a write failed is written in its new state`() throws {
        let source = try ReplicatedSource()
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:a@10.0.0.1", expires: 2_000_000_000)
        try source.update(contact)
        let taken = source.pending.take()
        contact.cseq += 1
        contact.userAgent = String(repeating: "x", count: 500)
        try source.update(contact)
        source.pending.putBack(taken[...])
        let changes = source.takeChanges()
        #expect(changes.count == 1)
        for case .contact(_, let written) in changes { #expect(written.userAgent == contact.userAgent) }
    }

    @Test func `stores that block do not stop other tasks`() async throws {
        let sink = BlockingSink()
        // There are more mirrors than threads in Swift's concurrency pool.
        let count = sysconf(CInt(_SC_NPROCESSORS_ONLN)) + 2
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<count {
                group.addTask {
                    try await TestCluster.run { servers in
                        try await servers.register(phone(1))
                        try await servers.mirror(to: sink) { mirror in
                            try #require(await happens { mirror.status.written + mirror.status.refused > 0 })
                            #expect(mirror.status.refused == 0)
                        }
                    }
                }
            }
            try #require(await happens { sink.blocked.load(ordering: .relaxed) >= count })
            sink.isReleased.store(true, ordering: .relaxed)
        }
    }

    @Test func `a mirror reports a failing store and begins when the store works`() async throws {
        let sink = LateSink()
        try await TestCluster.run { servers in
            try await servers.register(phone(1))
            try await servers.mirror(to: sink) { mirror in
                try #require(await happens { mirror.status.failure == StoreFailure("it takes nothing") })
                #expect(await sink.written == 0)
                await sink.open()
                try #require(await happens { mirror.problem == nil })
                #expect(await sink.written == 1)
            }
        }
    }
}
