import Testing

@testable import BINHealing

@Suite struct WallOffsetTests {
    @Test(arguments: [(0, 3800...5000), (60, 1000...9000), (-60, 1000...9000)] as [(Int64, ClosedRange<Int64>)])
    func `a second narrows a period, unless the clock has been set`(jump: Int64, expected: ClosedRange<Int64>) {
        var clock = WallOffset()
        clock.note(5001, at: 1000)
        clock.note(5009 + jump, at: 9000)
        #expect(clock.uptimes(of: 5004 + jump, within: 1000...9000, since: (1000, 5001)) == expected)
    }
}
