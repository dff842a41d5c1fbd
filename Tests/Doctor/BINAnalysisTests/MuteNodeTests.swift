import BINCapture
import BINMessages
import BINWire
import Testing

@testable import BINAnalysis

@Suite struct MuteNodeTests {
    private var observer = ClusterObserver(release: .newest)

    @Test mutating func `unanswered pings in several clusters are one finding`() throws {
        for second in Int64(0)...9 {
            for cluster in Int32(1)...8 {
                let fields = [0, cluster, 9, 1].flatMap { [UInt8](littleEndian: $0) }
                let ping = Array("P4CK".utf8) + [46, 0, 0, 0, 1, 0, 18, 0] + Array("clusterer-internal".utf8) + fields
                try observer.receive(ping, hosts: (9, 1), at: second)
            }
            try observer.register(from: 1, to: 2, at: second)
            try observer.register(from: 2, to: 1, at: second)
        }
        #expect(try #require(observer.cluster()).unansweredRoutes.map(\.source) == [IPAddress(192, 0, 2, 9)])
    }

    /// Both nodes pause, and then only node 1 sends again.
    @Test(arguments: [1, 15, 120] as [Int64], [(0, false), (15, false), (25, true)] as [(Int64, Bool)])
    mutating func `a pause of both directions is no silence`(pause: Int64, flow: (seconds: Int64, isMute: Bool)) throws
    {
        for second in Int64(-30)...0 {
            try observer.register(from: 1, to: 2, at: second)
            try observer.register(from: 2, to: 1, at: second)
        }
        for second in pause...pause + flow.seconds { try observer.register(from: 1, to: 2, at: second) }
        let cluster = try #require(observer.cluster())
        #expect(cluster.findings().filter { $0.rule == "mute-node" }.map(\.place.node) == (flow.isMute ? [2] : []))
        // The direction still counts as unchecked.
        #expect(cluster.silentDirections.map(\.pair) == (pause + flow.seconds > 20 ? [NodePair(2, 1)] : []))
    }
}
