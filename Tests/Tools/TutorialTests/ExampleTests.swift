import BINAnalysis
import BINCapture
import BINCluster
import BINFailover
import BINGossip
import BINMessages
import BINReplica
import BINWire
import Testing

/// Runs the examples that need no sockets.
@Suite struct ExampleTests {
    private static let release = Release(4, 0, 1)
    private static let capture = "Tests/Corpus/captures/4.0.1/usrloc.pcap"

    /// Returns the time after some hundredths of a second.
    private func time(_ hundredths: Int64) -> Instant {
        Instant(nanoseconds: hundredths * 10_000_000, unixSeconds: 1_800_000_000 + hundredths / 100)
    }

    @Test func `PacketCounter counts packets that arrive in pieces`() throws {
        var counter = PacketCounter()
        let packets = try registration(of: "alice", Self.release) + registration(of: "bob", Self.release)
        for byte in packets.joined() { try counter.receive([byte]) }
        #expect(counter.counts == ["usrloc-contact-repl": 4])
        #expect(throws: WireError.self) { try counter.receive(Array("GET / HTTP/1.1\r\n\r\n".utf8)) }
    }

    @Test func `Registrations knows a user until the registration expires`() throws {
        var registrations = Registrations(release: Self.release)
        let now = ReplicaTime(seconds: 1_800_000_000)
        for packet in try registration(of: "alice", Self.release) {
            let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            registrations.receive(packet.span.bytes, header, from: 1, at: now)
        }
        #expect(registrations.addresses(of: "alice", at: now) == ["sip:alice@192.0.2.7"])
        #expect(registrations.addresses(of: "bob", at: now) == [])
        #expect(registrations.addresses(of: "alice", at: ReplicaTime(seconds: 2_000_000_001)) == [])
    }

    @Test func `CaptureFilter leaves only packets of one capability`() throws {
        struct Names: PacketSink {
            var names: Set<String?> = []

            mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
                names.insert(header.capability.string(in: bytes))
            }
        }
        var names = Names()
        try PacketAssembler.read(Self.capture, into: &names)
        #expect(names.names.count > 1)
        names.names = []
        var assembler = PacketAssembler()
        let bytes = try CaptureFilter.packets(of: "usrloc-contact-repl", in: Self.capture)
        var reader = try CaptureFileReader(ByteInput(bytes: bytes))
        try assembler.receive(contentsOf: &reader, into: &names)
        #expect(names.names == ["usrloc-contact-repl"])
    }

    @Test func `the history of a user says what each node did`() throws {
        let lines = try history(of: "new1", in: "Tests/Corpus/captures/4.0.1/mixed-3.4.18-and-4.0.1.pcap")
        #expect(
            lines.prefix(3) == [
                "2 sent aor-insert to 1", "  node 2: inserted", "  node 1: ignored, this release drops version 5",
            ])
        #expect(try history(of: "nobody", in: Self.capture) == ["No packet is about nobody."])
    }

    @Test func `the steps of an upgrade are numbered`() {
        let steps = upgradeSteps(from: Release(3, 4, 18), to: Self.release)
        #expect(
            steps.hasPrefix("1. ") && steps.contains("\n2. ")
                && steps.contains("\nUntil all servers run 4.0.1:\n- "))
    }

    @Test func `LockedTag makes the tag active with the lock, and takes it away without`() {
        var log: [String] = []
        var tag = LockedTag(
            activate: { log.append("activate") }, deactivate: { log.append("deactivate") },
            compete: { log.append($0 ? "compete" : "wait") }, releaseLock: { log.append("release") })
        let report = TagKeeper.Report(tags: ["vip": false])
        tag.update(at: time(1)) { $0.serverAnswered(report, askedAt: time(0), at: time(1)) }
        tag.update(at: time(2)) { $0.acquired("vip", fence: 7, at: time(2)) }
        tag.update(at: time(3)) { $0.lost("vip", at: time(3)) }
        #expect(log == ["wait", "compete", "activate", "deactivate"])
    }

    /// The packets and events of two members, which have the nodes 1 and 2.
    private final class Network<Event> {
        var packets: [(bytes: [UInt8], to: Int32)] = []
        var events: [Event] = []

        func url(_ node: Int32) -> BINEndpoint { BINEndpoint(host: "10.0.0.\(node)", port: 5555) }

        /// Passes each packet to `receive`, with its receiver and its source.
        func deliver(_ receive: (Int, [UInt8], PacketHeader, PacketSource) -> Void) throws {
            let arrived = packets
            packets = []
            for (bytes, node) in arrived {
                let header = try PacketHeader(datagram: bytes.span.bytes, framing: .v2_3)
                let address = try #require(url(3 - node).address)
                receive(Int(node) - 1, bytes, header, PacketSource(address: address, connection: 1))
            }
        }
    }

    @Test func `two cluster members find each other`() throws {
        let network = Network<ClusterEvent>()
        var runners = try [Int32(1), 2].map { node in
            var configuration = MemberConfiguration(
                cluster: 1, node: node, url: network.url(node), release: Self.release)
            configuration.becomeFullMember()
            configuration.nodes = [NodeConfiguration(node: 3 - node, url: network.url(3 - node))]
            return ClusterRunner(
                member: try ClusterMember(configuration),
                send: { packet, _ in
                    network.packets.append((packet, 3 - node))
                    return true
                },
                answer: { packet, _ in network.packets.append((packet, 3 - node)) },
                deliver: { _ in }, report: { network.events.append($0) })
        }
        for index in runners.indices { runners[index].update(at: time(0)) { $0.start(at: time(0)) } }
        for step in Int64(1)..<1000 {
            let now = time(step)
            try network.deliver { index, bytes, header, source in
                runners[index].update(at: now) { $0.receive(bytes.span.bytes, header, from: source, at: now) }
            }
            for index in runners.indices { runners[index].update(at: now) { $0.tick(at: now) } }
        }
        #expect(network.events.contains(.nodeUp(1)) && network.events.contains(.nodeUp(2)))
    }

    @Test func `two gossip members agree on the owner of a task`() throws {
        let network = Network<GossipEvent>()
        var runners = [Int32(1), 2].map { node in
            var configuration = GossipConfiguration(cluster: 1, node: node, url: network.url(node))
            configuration.neighbours = [network.url(3 - node)]
            configuration.flags = [FlagConfiguration("billing", preferred: [1, 2])]
            return GossipRunner(
                member: GossipMember(configuration, seed: UInt64(node), at: time(0)),
                send: { bytes, _ in network.packets.append((bytes, 3 - node)) },
                save: { _ in }, report: { network.events.append($0) })
        }
        for index in runners.indices { runners[index].update { $0.start(at: time(0)) } }
        for step in Int64(1)..<6000 {
            let now = time(step)
            try network.deliver { index, bytes, header, source in
                runners[index].update { $0.receive(bytes.span.bytes, header, from: source, at: now) }
            }
            for index in runners.indices { runners[index].update { $0.tick(at: now) } }
        }
        #expect(runners.map { $0.member.owner(of: "billing")?.node } == [1, 1])
    }
}

/// Returns the packets by which node 1 announces the registration of a user to node 9.
func registration(of user: String, _ release: Release) throws -> [[UInt8]] {
    var producer = try ReplicationProducer(for: release, routing: Routing(cluster: 1, source: 1, destination: 9))
    let contact = Contact(AddressOfRecord(user), uri: "sip:\(user)@192.0.2.7", expires: 2_000_000_000)
    return [try producer.insert(AoRRecord(contact.aor)), try producer.insert(contact)]
}
