import BINMember
import Testing

@testable import BINSources

@Suite(.timeLimit(.minutes(10))) struct SyncQueueTests {
    private let queue = SyncQueue()
    /// The number of callers that each sync has served.
    private let served = SharedValue<[Int]>([])

    private func read(from donor: Int32, gathering: Duration, meanwhile: () async -> Void = {}) async throws -> String?
    {
        try await queue.read(from: donor, into: SyncBacklog { _, _ in }, gathering: gathering) { backlogs in
            served.act { $0.append(backlogs.count) }
            await meanwhile()
            return "failure of node \(donor)"
        }
    }

    @Test func `two callers share one sync and its outcome, and wait no longer`() async throws {
        async let first = read(from: 1, gathering: .seconds(3600))
        async let second = read(from: 1, gathering: .seconds(3600))
        #expect(try await [first, second] == ["failure of node 1", "failure of node 1"])
        #expect(served.act { $0 } == [2])
    }

    @Test func `each donor gives its own sync`() async throws {
        async let first = read(from: 1, gathering: .milliseconds(100))
        async let second = read(from: 2, gathering: .milliseconds(100))
        #expect(try await [first, second] == ["failure of node 1", "failure of node 2"])
        #expect(served.act { $0 } == [1, 1])
    }

    @Test func `a caller never gets a sync that was requested before it came`() async throws {
        let (requests, signal) = AsyncStream.makeStream(of: Void.self)
        async let first = read(from: 1, gathering: .zero) {
            signal.finish()
            try? await Task.sleep(for: .milliseconds(100))
        }
        for await _ in requests {}
        _ = try await (read(from: 1, gathering: .zero), first)
        #expect(served.act { $0 } == [1, 1])
    }

    @Test func `a cancelled caller requests nothing, and takes no part later`() async throws {
        let task = Task { try await read(from: 1, gathering: .seconds(3600)) }
        task.cancel()
        await #expect(throws: CancellationError.self) { try await task.value }
        _ = try await read(from: 1, gathering: .zero)
        #expect(served.act { $0 } == [1])
    }
}
