import BINHealing
import Testing

struct SyncSchedulerTests {
    private typealias Request = SyncScheduler.Request
    private var scheduler = SyncScheduler()

    /// Returns the time and the reason of the next sync of contacts. `requests` gets the time.
    private mutating func next(from start: Int64 = 0, _ requests: (Int64) -> [Request])
        -> (time: Int64, reason: SyncReason)?
    {
        for now in stride(from: start, to: start + 100_000, by: 100) {
            let due = scheduler.plan(requests(now), at: now).due
            if let reason = due[.contact] { return (now, reason) }
        }
        return nil
    }

    @Test mutating func `the signs of one fault share a sync, which has the most pressing reason`() throws {
        let sync = next { now in
            [Request(.contact, .link, settlesIn: 500 - now)]
                + (now < 300 ? [] : [Request(.contact, .staleReplica, settlesIn: 1300 - now)])
        }
        #expect(try #require(sync) == (1500, .staleReplica))
    }

    @Test(arguments: [true, false], [(SyncReason.repair, Int64(3000)), (.lateChanges, 2000)])
    mutating func `no reader holds up another for long`(isReady: Bool, wait: (reason: SyncReason, time: Int64)) throws {
        let other = Request(.contact, .link, settlesIn: 900, isReady: isReady)
        let sync = next { _ in [Request(.contact, wait.reason), other] }
        #expect(try #require(sync) == (wait.time, wait.reason))
    }

    @Test mutating func `no sync is made while no reader can take it`() {
        let sync = next { _ in [Request(.contact, .start, isReady: false), Request(.dialog, .start)] }
        #expect(sync == nil)
    }

    @Test(arguments: [(.synced, 6000), (.listed, 60_000), (.failedList, 60_000)] as [(SyncScheduler.Outcome, Int64)])
    mutating func `a server rests after a long reading`(outcome: SyncScheduler.Outcome, time: Int64) {
        scheduler.noteEnd(of: .contact, outcome, cost: 3000, at: 0)
        let sync = next { _ in [Request(.contact, .operator)] }
        #expect(sync?.time == time)
    }

    @Test mutating func `syncs in a row become rarer`() throws {
        var times: [Int64] = [0]
        for _ in 0..<4 {
            scheduler.noteEnd(of: .contact, .synced, cost: 0, at: times[times.count - 1])
            let sync = next(from: times[times.count - 1]) { _ in [Request(.contact, .difference)] }
            times.append(try #require(sync).time)
        }
        #expect(times == [0, 1000, 3000, 7000, 15_000])
    }
}
