import BINHealing
import BINSimulation
import Testing

struct RepetitionTests {
    private var pair = Pair()

    private mutating func nextPage() throws -> LedgerPage {
        let request = try #require(pair.agents[1]?.request(to: 1))
        let now = pair.now
        let page = pair.agents[0]?.page(for: request, at: now)
        return try #require(page)
    }

    @Test mutating func `only a page without news has a short form`() throws {
        pair.servers[0].tags = ["vip"]
        pair.run(10)
        let earlier = try nextPage()
        pair.run(1)
        let quiet = try nextPage()
        #expect(quiet != earlier && quiet.repetition(of: earlier).flatMap(earlier.repeated) == quiet)
        pair.servers[0].tags = []
        pair.run(0.4)
        let withoutTag = try nextPage()
        #expect(withoutTag.repetition(of: quiet) == nil)
        pair.register(Pair.contact("alice"), at: 0)
        let withEntry = try nextPage()
        #expect(withEntry.repetition(of: withoutTag) == nil)
    }

    @Test mutating func `the rounding of a reader's clock does not move the own one`() throws {
        let earlier = try nextPage()
        let now = pair.now
        var request = LedgerRequest(reader: 2)
        let steps = [1, 2].map { (lead: Int64) in
            request.now = earlier.now + lead
            return (pair.agents[0]?.page(for: request, at: now).now).map { $0 - earlier.now }
        }
        #expect(steps == [0, 2])
    }

    @Test(arguments: [Int64.min, 0, .max]) mutating func `an impossible time is refused`(time: Int64) throws {
        let page = try nextPage()
        #expect(page.repeated(.init(now: time, nextCount: 0, waited: 0)) == nil)
    }
}
