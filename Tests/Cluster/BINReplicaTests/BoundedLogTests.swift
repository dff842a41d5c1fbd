import BINReplica
import Testing

@Suite struct BoundedLogTests {
    private func log(of count: Int, byteLimit: Int = 1 << 20, lifetime: Int64? = nil) -> BoundedLog<Int> {
        var log = BoundedLog<Int>(byteLimit: byteLimit, lifetime: lifetime)
        for item in 0..<count { log.append(item, size: 36, at: Int64(item)) }
        return log
    }

    @Test func `a page ends at its limit of items or of bytes`() {
        let log = log(of: 10)
        #expect(log.page(from: 3, limit: 2, room: 1000).map(\.item) == [3, 4])
        #expect(log.page(from: 3, room: 108).map(\.item) == [3, 4, 5])
        #expect(log.page(from: 10, room: 1000).isEmpty)
    }

    @Test func `a full log forgets its older half, and keeps the positions`() {
        let log = log(of: 12, byteLimit: 1000)
        #expect(log.end == 12)
        #expect((0...13).filter { log.reaches($0) } == Array(5...12))
        #expect(log.page(from: 0, limit: 1, room: 1000).map(\.item) == [5])
    }

    @Test func `an item is kept for its lifetime, and for at most twice as long`() {
        let log = log(of: 100, lifetime: 10)
        #expect(log.reaches(89) && !log.reaches(78))
        #expect(log.firstRecent(from: 0, at: 102) == 92)
        #expect(log.firstRecent(from: 95, at: 102) == 95)
        #expect(log.firstRecent(from: 0, at: 200) == 100)
    }

    @Test func `a skipped item is a gap for each reader`() {
        var log = log(of: 3)
        log.skip()
        #expect((0...5).filter { log.reaches($0) } == [4])
    }

    @Test(arguments: [Int64.min, -1, 11, .max])
    func `any position can be asked for`(position: Int64) {
        #expect(log(of: 10).page(from: position, room: 1000).count == (position < 0 ? 10 : 0))
    }
}
