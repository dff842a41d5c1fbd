import BINMember
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import BINWire
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10))) struct DamagedSyncTests {
    /// Two servers with one contact. The sync of the first one also has a chunk that nobody can read.
    private struct Servers: ClusterSource {
        let observers = SharedValue<[any SourceObserver]>([])
        var isListed = false
        var clusters: [Int32] { [1] }
        var servers: [Int32] { [1, 2] }

        func add(_ observer: any SourceObserver) { observers.act { $0.append(observer) } }
        func reach(unless down: (@Sendable () -> Set<Int32>)?) -> Bool { true }
        func namedNodes(for kind: ClusterRecord.Kind) -> [SourceNode] { donors(of: kind) }
        func read(_ question: RecordQuestion, on node: SourceNode, _ body: (Snapshot) -> Bool) {}

        @Sendable func run() async throws {
            while true {
                for observer in observers.act({ $0 }) { observer.note(.tick) }
                try await Task.sleep(for: .milliseconds(100))
            }
        }

        func donors(of kind: ClusterRecord.Kind) -> [SourceNode] {
            (kind == .contact ? servers : []).map { id in
                var node = SourceNode(id)
                (node.cluster, node.isListed) = (1, isListed)
                return node
            }
        }

        func sync(_ kind: ClusterRecord.Kind, from node: SourceNode, _ receive: @escaping SyncReceiver) throws {
            var contents = try ChunkContents(for: .newest)
            var packer = try SyncPacker(
                kind.capability, dataVersion: contents.contactVersion ?? 0, for: .newest,
                routing: Routing(cluster: 1, source: node.id ?? 0, destination: 9))
            func pass(_ packet: RawSpan) {
                if let header = try? PacketHeader(datagram: packet, framing: .v2_3) { receive(packet, header) }
            }
            let contact = Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 0)
            try packer.add(try contents.content(of: AoRRecord(contact.aor, label: 0)), pass)
            let chunk = try contents.content(of: contact)
            try packer.add(chunk, pass)
            if node.id == 1 { try packer.add(Array(chunk.prefix(12)), pass) }
            try packer.end(pass)
        }
    }

    @Test func `a follower turns to the next donor`() async throws {
        let (source, follower) = (Servers(), LiveFollower(Follower(release: .newest, seed: 1)))
        follower.act { $0.follow([.contact]) }
        follower.attach(to: source)
        async let _ = source.run { await follower.recover(from: source) }
        #expect(await happens { follower.act { $0.gap(in: [.contact]) == nil && $0.replica.contacts.count == 1 } })
    }

    @Test func `the doctor says that it has not compared the contacts`() async throws {
        let doctor = ClusterDoctor(of: 1, in: Servers(isListed: true), release: .newest)
        try await doctor.compareData()
        let spots = doctor.blindSpots(of: doctor.cluster, beside: [])
        #expect(spots.contains { $0.hasPrefix("the contacts one by one: node 1: ") }, "\(spots)")
    }
}
