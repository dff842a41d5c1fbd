import Testing

@testable import BINSources

@Suite struct PauseWatchTests {
    @Test func `all nodes are late for a second after a pause of the member`() {
        var watch = PauseWatch()
        let ticks = [9000, 9100, 9400, 14_400, 14_700, 15_000, 15_300, 15_400]
        #expect(ticks.filter { watch.isLate(atTick: .milliseconds($0)) } == [14_400, 14_700, 15_000, 15_300])
    }
}
