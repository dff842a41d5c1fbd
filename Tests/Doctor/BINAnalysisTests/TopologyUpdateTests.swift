import BINCapture
import BINMessages
import BINWire
import ManagementProtocol
import Testing

@testable import BINAnalysis

@Suite struct TopologyUpdateTests {
    private var observer = ClusterObserver(release: .newest)

    /// Returns an update of node 1.
    private func update(_ number: Int32, neighbours: [Int32] = [2], at second: Int64) throws -> [UInt8] {
        var (update, node) = (FullTopologyUpdate(), TopologyNode())
        (node.node, node.neighbours) = (1, neighbours)
        (update.origin.cluster, update.origin.source, update.path.nodes) = (1, 1, [1])
        (update.sequence, update.timestamp, update.nodes) = (number, 1_800_000_000 + Int32(second), [node])
        let layout = try #require(ReplicationLayouts(.newest).sync)
        let routing = Routing(cluster: 1, source: 1, destination: 2)
        return try #require(update.packet(in: layout, texts: [], routing: routing))
    }

    @Test(arguments: [false, true])
    mutating func `number 0 on an old connection is a reload`(reconnects: Bool) throws {
        for node in UInt8(1)...3 { try observer.register(from: node, to: node % 3 + 1) }
        try observer.register(from: 1, to: 3)
        for second in [Int64(20), 40, 60] {
            let port = 40000 + UInt16(reconnects ? second : 0)
            try observer.receive(update(0, at: second), hosts: (1, 2), port: port, at: second)
        }
        // A stalled connection of the first run delivers at last.
        try observer.receive(update(7, at: 10), hosts: (1, 3), at: 61)
        let cluster = try #require(observer.cluster())
        #expect(cluster.findings().contains { $0.rule == "restart-loop" } == reconnects)
        #expect(cluster.nodes[1]?.hasStarted(after: cluster.end.adding(seconds: -50)) == reconnects)
    }

    @Test(arguments: [(Int32(20), true), (3600, false)])
    mutating func `number 0 within the uptime is a reload`(uptime: Int32, isLoop: Bool) throws {
        for node in UInt8(1)...3 { try observer.register(from: node, to: node % 3 + 1) }
        for second in [Int64(20), 40, 60] {
            try observer.receive(update(0, at: second), hosts: (1, 2), port: 40000 + UInt16(second), at: second)
        }
        var (cluster, examination) = (try #require(observer.cluster()), ServerExamination())
        examination.age = uptime
        cluster.live.examined[1] = ExaminedServer(examination, at: cluster.end.adding(seconds: 20))
        #expect(cluster.findings().contains { $0.rule == "restart-loop" } == isLoop)
    }

    @Test mutating func `the announcement of an agent shows no clock`() throws {
        try observer.receive(self.update(0, at: 0), hosts: (1, 2), at: 0)
        var update = CapabilityUpdate()
        (update.origin.cluster, update.origin.source, update.path.nodes) = (1, 1, [1])
        update.timestamp = 1_800_000_006
        let layout = try #require(ReplicationLayouts(.newest).sync)
        let routing = Routing(cluster: 1, source: 1, destination: 2)
        let packet = try #require(update.packet(in: layout, texts: [], routing: routing))
        try observer.receive(packet, hosts: (0, 2), at: 0)
        #expect(observer.nodes[1]?.clockOffset == 0)
    }

    @Test(arguments: [[2], [2, 3]] as [[Int32]])
    mutating func `a detour ends when its sender reports the link`(neighbours: [Int32]) throws {
        observer.located[IPAddress(192, 0, 2, 2)] = 2
        try observer.register(from: 1, to: 3, hosts: (1, 2))
        try observer.receive(update(1, neighbours: neighbours, at: 1), hosts: (1, 2), at: 1)
        let detour = observer.detours[NodePair(1, 3)] ?? nil
        #expect((detour == nil) == neighbours.contains(3))
    }
}
