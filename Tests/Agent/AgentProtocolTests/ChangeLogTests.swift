import Testing

@testable import AgentProtocol

@Suite struct ChangeLogTests {
    private var merge = PacketSequencer()
    private var logs: [Int32: ChangeLog] = [1: ChangeLog(run: 1), 2: ChangeLog(run: 2)]

    /// The agent of node 2 has run for an hour longer.
    private func clock(of node: Int32, _ time: Int) -> Duration { .milliseconds(time) + .seconds(node == 2 ? 3600 : 0) }

    private mutating func change(_ byte: UInt8, on node: Int32, at time: Int) {
        let now = clock(of: node, time)
        logs[node]?.append([byte], at: now)
    }

    /// The request takes no time, and its answer takes `delay`.
    @discardableResult
    private mutating func read(_ node: Int32, at time: Int, delay: Int = 0) throws -> Bool {
        let page = try #require(logs[node]).page(from: merge.next(of: node), at: clock(of: node, time))
        let message = try AgentMessage(decoding: AgentMessage(.changes(page), number: 1, node: node).encoded())
        #expect(message.content == .changes(page))
        return merge.take(page, of: node, askedAt: .milliseconds(time), at: .milliseconds(time + delay))
    }

    private mutating func release(at time: Int) -> [UInt8] { merge.release(at: .milliseconds(time)).flatMap(\.packet) }

    init() throws {
        merge.expect([1, 2])
        for node: Int32 in [1, 2] { try read(node, at: 0) }
    }

    @Test mutating func `a change waits for earlier ones, whatever the clocks and the delay of an answer`() throws {
        change(1, on: 2, at: 100)
        change(2, on: 1, at: 110)
        change(3, on: 2, at: 120)
        try read(1, at: 150)
        #expect(release(at: 150) == [])
        try read(2, at: 200, delay: 900)
        #expect(release(at: 1100) == [1, 2, 3] && merge.obstacle(at: .seconds(2)) == nil)
    }

    @Test mutating func `a skipped change is one gap`() throws {
        change(1, on: 1, at: 100)
        logs[1]?.skip()
        let areWhole = try [read(1, at: 200), read(1, at: 300)]
        #expect(areWhole == [false, true])
    }

    @Test mutating func `a silent log is an obstacle, and holds up no other`() throws {
        change(1, on: 1, at: 3400)
        try read(1, at: 3500)
        #expect(release(at: 3500) == [1] && merge.obstacle(at: .milliseconds(3500))?.node == 2)
        merge.noteFailure(.stopped, of: 1)
        #expect(merge.obstacle(at: .milliseconds(3500))?.reason == .stopped)
        let isWhole = try read(1, at: 3600)
        #expect(!isWhole)
    }

    @Test(arguments: ["interrupted", "forgotten", "too long"]) mutating func `a loss in the log is a gap`(cause: String)
        throws
    {
        change(1, on: 1, at: 10)
        if cause == "interrupted" { logs[1]?.interrupt() }
        if cause == "too long" { logs[1]?.append([UInt8](repeating: 0, count: 60_000), at: .milliseconds(20)) }
        if cause == "forgotten" { change(2, on: 1, at: 11_000) }
        let results = [try read(1, at: 11_000), try read(1, at: 11_100)]
        #expect(results == [false, true])
    }

    @Test mutating func `a burst arrives whole in pages that fit a message`() throws {
        merge.expect([1])
        for number in 0..<2000 {
            logs[1]?.append([UInt8](repeating: 1, count: 1 + number % 300), at: .milliseconds(10))
        }
        var count = 0
        for _ in 0..<20 {
            let isWhole = try read(1, at: 100)
            #expect(isWhole)
            count += merge.release(at: .milliseconds(100)).count
        }
        #expect(count == 2000)
    }
}
