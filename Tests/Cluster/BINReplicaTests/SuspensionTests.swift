import BINReplica
import Testing

@Suite struct SuspensionTests {
    @Test(arguments: [2, 4, 600]) func `a long pause counts before and after the next tick`(pause: Int) {
        var suspension = Suspension()
        #expect(!suspension.isRecent(at: .seconds(100)))
        suspension.tick(at: .seconds(100))
        for second in 0..<6 {
            let now = Duration.seconds(100 + pause + second)
            #expect(suspension.isRecent(at: now) == (pause > 2 && second < 3))
            suspension.tick(at: now)
        }
    }

    @Test func `a follower is stale after a pause, and becomes current without a read`() {
        var follower = Follower(release: nil, seed: 1)
        follower.follow([.contact])
        follower.keep(.contact)
        let stale = [0, 1, 5, 6, 7, 8].filter {
            follower.checkForPause(at: .seconds($0), isTick: true)
            return follower.gap(in: [.contact]) != nil
        }
        #expect(stale == [5, 6, 7] && follower.hasRead(.contact))
    }

    @Test func `a backlog shows before the time for catching up ends`() {
        var (suspension, backlog) = (Suspension(), Backlog())
        suspension.tick(at: .zero)
        for now in (200..<300).map({ Duration.milliseconds($0 * 100) }) {
            suspension.tick(at: now)
            backlog.note(delay: .seconds(5), at: now)
            #expect(suspension.isRecent(at: now) || backlog.isBehind(at: now))
        }
    }
}
