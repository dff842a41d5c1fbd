import BINReplica
import Testing

@Suite struct BacklogTests {
    private var backlog = Backlog()

    @Test mutating func `one pause or loss is not a backlog`() {
        for step in 0..<10 { backlog.note(delay: .seconds(5), at: .milliseconds(step * 100)) }
        #expect(!backlog.isBehind(at: .seconds(1)))
        backlog.noteLoss(at: .seconds(20))
        #expect(!backlog.isBehind(at: .seconds(25)))
    }

    @Test mutating func `a lasting delay counts until soon after its end`() {
        for second in 0...5 { backlog.note(delay: .seconds(3), at: .seconds(second)) }
        backlog.note(delay: .seconds(1), at: .seconds(6))
        #expect(backlog.isBehind(at: .seconds(7)) && !backlog.isBehind(at: .seconds(8)))
    }

    @Test mutating func `repeated losses count`() {
        for second in [0, 6] { backlog.noteLoss(at: .seconds(second)) }
        #expect(backlog.isBehind(at: .seconds(15)) && !backlog.isBehind(at: .seconds(16)))
    }
}
