import BINReplica
import Testing

@Suite struct ContactShortfallTests {
    private func results(server: [Int], copy: [Int]) -> [Int?] {
        var shortfall = ContactShortfall()
        return zip(server, copy).map { shortfall.note(server: $0, copy: $1) }
    }

    @Test func `a server that lacks contacts in five counts has dropped them`() {
        #expect(results(server: [9, 9, 9, 9, 9, 12], copy: [11, 11, 12, 12, 12, 12]) == [nil, nil, nil, nil, 2, nil])
    }

    @Test(arguments: [
        ([0, 100, 200, 300, 400], [30, 130, 230, 330, 430]), ([400, 300, 200, 100, 0], [430, 330, 230, 130, 30]),
        ([9, 9, 9, 9, 9], [5, 5, 5, 5, 5]),
    ])
    func `contacts that come, go or have expired are no shortfall`(server: [Int], copy: [Int]) {
        #expect(results(server: server, copy: copy).allSatisfy { $0 == nil })
    }
}
