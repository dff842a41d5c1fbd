import Testing

@testable import BINFailover

@Suite struct AgreementTests {
    @Test func `a file of waivers of version 1 opens, but only beside its server`() throws {
        let file = Array("opensips-bin failover waivers 1\n2 1800000000000 ended 1800000060000 open\n".utf8)
        let waivers = try #require(Waivers(file: file, beside: 2))
        #expect(waivers.given == .init(time: 1_800_000_000_000, isOpen: false))
        #expect(waivers.held == .init(time: 1_800_000_060_000, isOpen: true))
        #expect(waivers.file(beside: 2) == file && Waivers(file: file, beside: 4) == nil)
    }

    @Test func `a drained server gives no waiver to an agent that could not end it`() {
        var situation = Waivers.Situation()
        situation.drain = Order(.drain(2, true), at: 5)
        #expect(!Waivers().next(in: situation).given.isOpen)
        situation.partner = Waivers()
        #expect(Waivers().next(in: situation).given.isOpen)
    }

    @Test func `settings differ only among the nodes that have them`() {
        let name = "the address of the tag vip"
        let nodes: [Int32: CommonSettings] = [
            1: CommonSettings([name: "10.0.0.100/24", "a": "b"]), 2: CommonSettings([name: "10.0.0.101/24"]),
            3: CommonSettings(["a": "b"]),
        ]
        #expect(
            CommonSettings.differences(among: nodes.mapValues { CommonSettings(value: $0.value) }) == [
                "\(name) differs: 10.0.0.100/24 on node 1; 10.0.0.101/24 on node 2"
            ])
    }
}
