import BINCapture
import BINMessages
import BINWire
import Testing

@testable import BINAnalysis

@Suite struct LostUpdatesTests {
    /// Node 1 sends one phone only to node 3, as when a connection delivers late. The nodes are located afterwards.
    @Test(arguments: [false, true])
    func `a node misses a change only while its link pauses`(pauses: Bool) throws {
        var observer = ClusterObserver(release: .newest)
        for node in UInt8(2)...3 { try observer.register(from: node, to: 1) }
        for second in Int64(0)...30 {
            if second == 10 { try observer.register("bob", from: 1, to: 3, at: second) }
            if second == 20 { for node in UInt8(1)...3 { observer.located[IPAddress(192, 0, 2, node)] = Int32(node) } }
            if pauses, (5...15).contains(second) { continue }
            for node in UInt8(2)...3 { try observer.register(from: 1, to: node, at: second) }
        }
        #expect(observer.broadcasts.missedChanges.map(\.node) == (pauses ? [2] : []))
    }
}
