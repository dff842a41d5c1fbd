import BINMessages
import BINWire
import Testing

/// Consumers and producers reuse their memory, which must never show in a value.
@Suite struct ReceivedValueTests {
    private static let release = Release(4, 0, 1)
    private static let routing = ReplicationContactTests.routing

    private static func pipes(_ prefix: String) -> [PipeCount] {
        (1...40).map { PipeCount(name: "\(prefix)-é-\($0)", algorithm: .tailDrop, limit: 30, count: $0) }
    }

    @Test func `later packets change neither kept packets nor kept events`() throws {
        var producer = try ReplicationProducer(for: Self.release, routing: Self.routing)
        var consumer = ReplicationConsumer(release: Self.release)
        let names = ["a", "a much longer name of a pipe", "b"]
        let packets = try names.map { try producer.pipeCounts(Self.pipes($0)) }
        let events = try packets.map { try $0.flatMap { try consumer.events(of: $0) } }
        for (name, events) in zip(names, events) {
            let read = events.flatMap { event -> [PipeCount] in
                if case .pipeCounts(let pipes) = event.change { Array(pipes) } else { [] }
            }
            #expect(read == Self.pipes(name))
        }
    }

    @Test func `a kept contact changes neither with later packets nor with its copies`() throws {
        var producer = try ReplicationProducer(for: Self.release, routing: Self.routing)
        var consumer = ReplicationConsumer(release: Self.release)
        var kept: [Contact] = []
        for agent in ["first", "the second, which is longer", "third"] {
            var contact = ReplicationContactTests.contact
            contact.userAgent = agent
            for event in try consumer.events(of: try producer.insert(contact)) {
                if case .contactInserted(let read) = event.change { kept.append(read) }
            }
        }
        var copy = try #require(kept.first)
        copy.userAgent = "changed"
        copy.cseq = 99
        #expect(kept.map(\.userAgent) == ["first", "the second, which is longer", "third"])
        #expect(kept.map(\.cseq) == [7, 7, 7])
        #expect(copy.uri == kept[0].uri && copy != kept[0])
    }

    @Test(arguments: [Release(2, 2, 8), Release(2, 4, 11), Release(3, 2, 19), Release(4, 0, 1)])
    func `borrowed events have the fields that were written`(release: Release) throws {
        var producer = try ReplicationProducer(for: release, routing: Self.routing)
        var consumer = ReplicationConsumer(release: release)
        let contact = ReplicationContactTests.contact
        var packets = [try producer.insert(contact), try producer.update(contact), try producer.delete(contact.aor)]
        packets += try producer.profileCounts([ProfileCount(profile: "tenant", value: "acme", count: 12)])
        packets += try producer.pipeCounts([PipeCount(name: "gw1", algorithm: .tailDrop, limit: 30, count: 7)])
        var seen: [String] = []
        for packet in packets {
            try consumer.forEach(in: packet) { event in
                switch event.change {
                case .contactInserted(let read): seen.append("+\(read.aor.string) \(read.expires)")
                case .contactUpdated(let read): seen.append("=\(read.uri.string) \(read.callID == contact.callID)")
                case .profileCount(let count): seen.append("\(count.value.string) \(count.count)")
                case .pipeCount(let pipe): seen.append("\(pipe.name.string) \(pipe.count)/\(pipe.limit)")
                case .other(let change): seen.append("\(change.value == .aorDeleted(contact.aor))")
                }
            }
        }
        #expect(seen == ["+alice 1700003600", "=sip:a@10.0.0.9:5062 true", "true", "acme 12", "gw1 7/30"])
    }
}
