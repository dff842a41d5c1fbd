import BINMember
import Scheduling
import SimulatedHosts
import Testing

@testable import BINSources

@Suite(.timeLimit(.minutes(10))) struct SyncQueueTests {
    private let queue = SyncQueue()
    /// The number of callers that each sync has served.
    private let served = SharedValue<[Int]>([])

    /// Asks after a delay for a sync, which takes ten seconds.
    private func read(from donor: Int32, after delay: Int) async throws -> String? {
        try await Task.wait(for: .seconds(delay))
        return try await queue.read(from: donor, into: SyncBacklog { _, _ in }) { backlogs in
            served.act { $0.append(backlogs.count) }
            try? await Task.wait(for: .seconds(10))
            return "failure of node \(donor)"
        }
    }

    @Test func `callers that come during a sync share the next one, and its outcome`() async throws {
        try await SimulatedSite.run { _ in
            async let first = read(from: 1, after: 0)
            async let second = read(from: 1, after: 1)
            async let third = read(from: 1, after: 2)
            let outcomes = try await [first, second, third]
            #expect(outcomes == Array(repeating: "failure of node 1", count: 3))
        }
        #expect(served.act { $0 } == [1, 2])
    }

    @Test func `each donor gives its own sync`() async throws {
        try await SimulatedSite.run { _ in
            async let first = read(from: 1, after: 0)
            async let second = read(from: 1, after: 1)
            async let third = read(from: 2, after: 2)
            let outcomes = try await [first, second, third]
            #expect(outcomes == ["failure of node 1", "failure of node 1", "failure of node 2"])
        }
        #expect(served.act { $0 } == [1, 1, 1])
    }

    @Test func `a cancelled caller requests nothing, and takes no part later`() async throws {
        try await SimulatedSite.run { _ in
            async let first = read(from: 1, after: 0)
            await withTaskGroup { tasks in
                tasks.addTask { await #expect(throws: CancellationError.self) { try await read(from: 1, after: 1) } }
                try? await Task.wait(for: .seconds(2))
                tasks.cancelAll()
            }
            _ = try await (first, read(from: 1, after: 0))
        }
        #expect(served.act { $0 } == [1, 1])
    }
}
