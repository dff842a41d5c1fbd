import Testing

@testable import BINAgent

@Suite struct NodeTableStateTests {
    @Test func `a row in a shared database counts for all its servers, and the backups reload first`() {
        var hosts = (1...4).map { NodeTableState(node: $0) }
        (hosts[0].isPrepared, hosts[0].serves, hosts[0].database) = (true, true, "db/sip/clusterer")
        hosts[1].database = "db/sip/clusterer"
        hosts[3].hasRow = true
        #expect(hosts.unprepared == [3] && hosts.reloadOrder == [2, 3, 1])
        #expect(hosts.compactMap { NodeTableState(json: $0.json) } == hosts)
    }
}
