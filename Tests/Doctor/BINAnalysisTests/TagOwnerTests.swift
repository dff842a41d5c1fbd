import BINCapture
import BINMessages
import BINWire
import Testing

@testable import BINAnalysis

/// The nodes 1 and 2 have started during the capture, and have a call whose tag no node has announced.
@Suite struct TagOwnerTests {
    private var cluster: ObservedCluster
    private var lacksOwner: Bool { !cluster.findings(by: [.tagActiveNowhere]).isEmpty }

    init() throws {
        var observer = ClusterObserver(release: .newest)
        try observer.register(from: 3, to: 1)
        for second in stride(from: Int64(0), through: 60, by: 5) {
            for (from, to) in [(UInt8(1), UInt8(2)), (2, 1), (1, 3)] {
                try observer.register(from: from, to: to, at: second)
            }
        }
        cluster = try #require(observer.cluster())
        cluster.links[1]?[NodePair(1, 3)]?.hasReturnFrames = false
        let start = cluster.end.adding(seconds: -40)
        for node in Int32(1)...2 { cluster.nodes[node]?.starts = [start] }
        cluster.calls.noteCreation(of: CallCounts.Call(id: 1, tag: "vip/1", profiles: [], start: 0), on: 1, at: start)
    }

    @Test mutating func `a node that has only reloaded can own the tag`() {
        #expect(lacksOwner)
        let end = cluster.end
        cluster.nodes[2]?.runs.note(from: end.adding(seconds: -60), to: end)
        #expect(!lacksOwner)
    }

    @Test mutating func `a silent node that still takes packets can own the tag`() {
        #expect(lacksOwner)
        cluster.links[1]?[NodePair(1, 3)]?.hasReturnFrames = true
        #expect(!lacksOwner)
    }
}
