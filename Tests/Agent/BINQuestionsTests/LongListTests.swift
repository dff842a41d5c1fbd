import BINMember
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import BINWire
import Testing

/// An agent beside a server whose records it must list.
@Suite struct LongListTests {
    private struct Server: ClusterSource {
        /// The numbers of contacts in the next answers. The last one stays.
        let counts: SharedValue<[Int]>
        var clusters: [Int32] { [1] }
        var servers: [Int32] { [1] }

        func add(_ observer: any SourceObserver) {}
        @Sendable func run() async throws {}
        func reach(unless down: (@Sendable () -> Set<Int32>)?) -> Bool { true }
        func namedNodes(for kind: ClusterRecord.Kind) -> [SourceNode] { donors(of: kind) }
        func read(_ question: RecordQuestion, on node: SourceNode, _ body: (Snapshot) -> Bool) {}

        func donors(of kind: ClusterRecord.Kind) -> [SourceNode] {
            var node = SourceNode(1)
            (node.cluster, node.isListed) = (1, true)
            return kind == .contact ? [node] : []
        }

        func listLength(of kind: ClusterRecord.Kind, on node: SourceNode) -> Int? {
            counts.act { $0.count > 1 ? $0.removeFirst() : $0[0] }
        }

        func sync(_ kind: ClusterRecord.Kind, from node: SourceNode, _ receive: @escaping SyncReceiver) {}
    }

    @Test(arguments: [
        ([0], true), ([20_000], true), ([20_001], false), ([9000, 9020, 27_000], true), ([2000, 5000, 8000], true),
        ([9000, 15_000, 27_000], false),
    ])
    func `a server is listed only if it stays small enough`(counts: [Int], isListed: Bool) async throws {
        let server = Server(counts: SharedValue(counts))
        let length = try await server.longList(of: .contact, on: server.donors(of: .contact), settles: true)
        #expect((length == nil) == isListed)
    }
}
