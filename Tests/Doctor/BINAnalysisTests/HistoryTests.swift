import BINCapture
import BINMessages
import BINReplica
import BINWire
import Testing

@testable import BINAnalysis

@Suite struct HistoryTests {
    private func capture(_ name: String) -> [String] { ["\(Corpus.captures)/\(name).pcap"] }

    @Test(arguments: ["4.0.1/usrloc", "4.0.1/fast-restart-nosync", "3.1/relay", "3.3.10/dialog-socktag"])
    func `the data at any time are those of a recording that ends then`(name: String) throws {
        let cluster = try CapturedCluster(capture(name))
        let data = CapturedData(of: cluster)
        let recording = try Recording(capture(name))
        let (first, last) = (cluster.period.lowerBound, cluster.period.upperBound)
        let length = last.nanosecondsSinceEpoch - first.nanosecondsSinceEpoch
        for part in [0, 3, 7, 10] as [Int64] {
            let time = CaptureTime(nanosecondsSinceEpoch: first.nanosecondsSinceEpoch + length / 10 * part)
            for node in data.data(at: time).nodes {
                let state = try recording.state(of: recording.node(named: node.name), at: time).replica
                #expect(node.contacts.count == state.contacts.count)
                #expect(node.dialogs.handles.map(\.serial) == state.dialogs.handles.map(\.serial))
            }
        }
    }

    @Test func `the picture of a recording has its fault when it began, and not before`() throws {
        let cluster = try CapturedCluster([FaultRecording(name: "node-down").capture])
        let end = cluster.picture(at: cluster.period.upperBound)
        let down = try #require(end.findings.first { $0.rule == "node-down" })
        #expect(end.nodes.filter { !$0.isRunning }.map(\.id) == [down.place.node])
        #expect(end.links.filter { $0.state == .up }.count == 1)
        let before = cluster.picture(at: try #require(down.since).adding(seconds: -0.5))
        #expect(before.findings.isEmpty && before.nodes.allSatisfy(\.isRunning))
        #expect(before.links.count == 3 && before.links.allSatisfy { $0.state == .up })
    }

    @Test func `the story of a call is its timeline`() throws {
        let cluster = try CapturedCluster(capture("4.0.1/mixed-3.4.18-and-4.0.1"))
        var times: [CaptureTime] = []
        _ = try Recording(capture("4.0.1/mixed-3.4.18-and-4.0.1")).timeline(of: .user("new1")) { times.append($0.time) }
        #expect(!times.isEmpty)
        #expect(cluster.story(of: .user("new1")).entries.map(\.time) == times)
        #expect(cluster.story(of: .user("nobody")).entries.isEmpty)
    }

    @Test func `pages have every contact once, with the nodes that have it`() throws {
        let cluster = try CapturedCluster(capture("4.0.1/usrloc-big"))
        let data = CapturedData(of: cluster).data(at: cluster.period.upperBound)
        let all = Set(
            data.nodes.flatMap { node in
                node.contacts.registered(at: ReplicaTime(data.time).seconds).compactMap {
                    node.contacts.copy(of: $0)?.uri
                }
            })
        var found: [String] = []
        var position: String?
        repeat {
            let page = data.contacts(containing: "", after: position, limit: 7)
            found += page.elements.map(\.contact.uri)
            position = page.next
            for contact in page.elements { #expect(contact.nodes.count + contact.missing.count == data.nodes.count) }
        } while position != nil
        #expect(found.count == Set(found).count && Set(found) == all && !all.isEmpty)
        let name = try #require(data.contacts(containing: "", after: nil, limit: 1).elements.first?.contact.aor.name)
        #expect(data.contacts(of: name).map(\.contact.aor.name).contains(name))
        let part = String(name.dropFirst().uppercased())
        #expect(
            data.contacts(containing: part, after: nil, limit: 1000).elements.contains { $0.contact.aor.name == name })
    }

    @Test func `rates count every packet, however long the recording is`() throws {
        let cluster = try CapturedCluster(capture("4.0.1/usrloc"))
        let packets = cluster.rates.packets.values.reduce(0) { $0 + $1.reduce(0, +) }
        var repeated = Repeated(sink: TrafficRates())
        for day in 0..<20 {
            repeated.shift = Int64(day) * 86_400_000_000_000
            cluster.log.replay(from: 0, to: cluster.period.upperBound, into: &repeated)
        }
        let counts = repeated.sink.packets
        #expect(packets > 0 && counts.values.allSatisfy { $0.count <= 256 })
        #expect(counts.values.reduce(0) { $0 + $1.reduce(0, +) } == 20 * packets)
    }

    @Test func `a long log gives the state at any time`() throws {
        let cluster = try CapturedCluster(capture("4.0.1/usrloc"))
        var repeated = Repeated(sink: LoggedCounter())
        for hour in 0..<1500 {
            repeated.shift = Int64(hour) * 3_600_000_000_000
            cluster.log.replay(from: 0, to: cluster.period.upperBound, into: &repeated)
        }
        let (log, history) = (repeated.sink.log, repeated.sink.history)
        #expect(log.segments.count > 4 && history.states.count == log.segments.count)
        let packets = repeated.sink.counter.packets / 1500
        for hour in [0, 1, 700, 1499] {
            let time = cluster.period.upperBound.adding(seconds: Double(hour) * 3600)
            #expect(history.state(at: time, in: log)?.packets == packets * (hour + 1))
        }
        #expect(history.state(at: cluster.period.lowerBound.adding(seconds: -1), in: log)?.packets == 0)
    }

    @Test func `there are never too many states`() {
        var history = SinkHistory<Counter>()
        for segment in 0..<1000 { history.append(Counter(packets: segment), before: segment, limit: 10) }
        #expect(history.states.first?.segment == 0 && (5...10).contains(history.states.count))
        #expect(history.states.allSatisfy { $0.segment == $0.sink.packets })
        #expect(1000 - (history.states.last?.segment ?? 0) < 200)
    }

    private struct Counter: PacketSink {
        var packets = 0

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) { packets += 1 }
    }

    private struct LoggedCounter: PacketSink {
        var log = PacketLog()
        var counter = Counter()
        var history = SinkHistory<Counter>()

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            log.receive(bytes, header, from: origin)
            if history.states.last?.segment != log.lastSegment { history.append(counter, before: log.lastSegment) }
            counter.receive(bytes, header, from: origin)
        }
    }

    @Test func `a live history forgets its beginning when its memory is full`() throws {
        let cluster = try CapturedCluster(capture("4.0.1/usrloc-big"))
        let history = MemberHistory(
            at: IPEndpoint(IPAddress(127, 0, 0, 9), port: 5555), memory: 4 << 20, since: cluster.period.lowerBound)
        var repeated = Repeated(sink: MemberSink(history: history))
        for round in 0..<80 {
            repeated.shift = Int64(round) * 1_000_000_000
            cluster.log.replay(from: 0, to: cluster.period.upperBound, into: &repeated)
        }
        #expect(repeated.sink.history.start > cluster.period.lowerBound)
        #expect(repeated.sink.history.memory < 6 << 20)
    }

    @Test func `data of an interrupted sync do not get into the next one`() throws {
        var history = MemberHistory(
            at: IPEndpoint(IPAddress(127, 0, 0, 9), port: 5555), since: CaptureTime(nanosecondsSinceEpoch: 0))
        for (time, packets) in [(0, try sync(of: ["alice", "bob"]).dropLast()), (60, try sync(of: ["bob"])[...])] {
            for packet in packets {
                let bytes = packet.span.bytes
                history.receive(
                    bytes, try PacketHeader(parsing: bytes, framing: .v2_3), from: IPAddress(127, 0, 0, 1),
                    at: CaptureTime(nanosecondsSinceEpoch: Int64(time) * 1_000_000_000))
            }
        }
        let data = history.data(at: nil, now: CaptureTime(nanosecondsSinceEpoch: 61_000_000_000))
        #expect(data.contacts(containing: "", after: nil, limit: 9).elements.map(\.contact.aor.name) == ["bob"])
    }

    @Test func `the syncs of the member are neither in a story nor in the rates`() throws {
        let start = CaptureTime(nanosecondsSinceEpoch: 0)
        var history = MemberHistory(at: IPEndpoint(IPAddress(127, 0, 0, 9), port: 5555), since: start)
        var producer = try ReplicationProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 1, destination: 9))
        let contact = Contact(AddressOfRecord("bob"), uri: "sip:bob@192.0.2.18", expires: 1_800_000_000)
        for packet in try sync(of: ["bob"]) + [producer.insert(contact)] + sync(of: ["bob"]) {
            let bytes = packet.span.bytes
            history.receive(
                bytes, try PacketHeader(parsing: bytes, framing: .v2_3), from: IPAddress(127, 0, 0, 1), at: start)
        }
        let messages = history.story(of: .user("bob")) { _ in }.entries.map { entry in
            if case .packet(let mention) = entry.event { mention.message } else { "other" }
        }
        #expect(messages == ["contact-insert"])
        #expect(history.rates.packets == ["usrloc-contact-repl": [1]])
    }

    @Test(arguments: [false, true])
    func `a story does not say that a server has ignored its own delete`(hasInsert: Bool) throws {
        let start = CaptureTime(nanosecondsSinceEpoch: 0)
        var history = MemberHistory(at: IPEndpoint(IPAddress(127, 0, 0, 9), port: 5555), since: start)
        var producer = try ReplicationProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 1, destination: 9))
        let contact = Contact(AddressOfRecord("bob"), uri: "sip:bob@192.0.2.18", expires: 1_800_000_000)
        let (insert, delete) = (try producer.insert(contact), try producer.delete(contact.key))
        for packet in hasInsert ? [insert, delete] : [delete] {
            let bytes = packet.span.bytes
            history.receive(
                bytes, try PacketHeader(parsing: bytes, framing: .v2_3), from: IPAddress(127, 0, 0, 1), at: start)
        }
        let entry = try #require(history.story(of: .user("bob")) { _ in }.entries.last)
        #expect(Set(entry.effects.map(\.change.action)) == (hasInsert ? [.deleted] : []))
    }

    @Test(arguments: [false, true])
    func `a story shows a change on both servers, whichever sends it`(hasInsert: Bool) throws {
        let start = CaptureTime(nanosecondsSinceEpoch: 0)
        var history = MemberHistory(at: IPEndpoint(IPAddress(127, 0, 0, 9), port: 5555), since: start)
        let senders: [(user: String, node: Int32)] = [("ann", 1), ("bob", 2), ("cy", 1)]
        for (user, node) in senders {
            var producer = try ReplicationProducer(
                for: Release(4, 0, 1), routing: Routing(cluster: 1, source: node, destination: 3 - node))
            var contact = Contact(AddressOfRecord(user), uri: "sip:\(user)@192.0.2.18", expires: 1_800_000_000)
            let insert = try producer.insert(contact)
            contact.cseq += 1
            for packet in (hasInsert ? [insert] : []) + [try producer.update(contact)] {
                let (bytes, source) = (packet.span.bytes, IPAddress(127, 0, 0, UInt8(node)))
                history.receive(bytes, try PacketHeader(parsing: bytes, framing: .v2_3), from: source, at: start)
            }
        }
        for (user, node) in senders {
            let effects = try #require(history.story(of: .user(user)) { _ in }.entries.last).effects
            #expect(effects.map(\.node.id) == [node, 3 - node])
            #expect(effects.map(\.change.action) == [.updated, .updated])
        }
    }

    /// Node 1 has sent an insert to node 2, and a capture has seen it.
    @Test(arguments: [
        (hasPhone: Bool?.some(true), repairedAt: Int64?.none, nodes: [Int32]([1, 2])), (false, nil, [1]),
        (nil, nil, [1]), (true, 9, [1]), (true, 1, [1, 2]),
    ])
    func `a story shows the effect on a receiver only if its records confirm it`(
        hasPhone: Bool?, repairedAt: Int64?, nodes: [Int32]
    ) throws {
        let time = CaptureTime(nanosecondsSinceEpoch: 5)
        var history = MemberHistory(at: IPEndpoint(IPAddress(127, 0, 0, 9), port: 5555), since: time)
        var producer = try ReplicationProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 1, destination: 2))
        let contact = Contact(AddressOfRecord("bob"), uri: "sip:bob@192.0.2.18", expires: 1_800_000_000)
        let packet = try producer.insert(contact)
        let bytes = packet.span.bytes
        history.receive(
            bytes, try PacketHeader(parsing: bytes, framing: .v2_3), from: IPAddress(127, 0, 0, 1), at: time)
        var story = history.story(of: .user("bob")) { _ in }
        var onSender = story
        let records = hasPhone.map { (contacts: $0 ? [contact] : [], dialogs: [Dialog]()) }
        let repair = repairedAt.map { CaptureTime(nanosecondsSinceEpoch: $0) }
        story.keepEffects(confirmedBy: ServerHoldings(of: 2, records: records, repairedAt: repair))
        #expect(Set(story.entries.flatMap(\.effects).map(\.node.id)) == Set(nodes))
        onSender.keepEffects(confirmedBy: ServerHoldings(of: 1, records: records, repairedAt: repair))
        #expect(Set(onSender.entries.flatMap(\.effects).map(\.node.id)) == [1])
    }

    /// Node 1 has sent a registration and two refreshes to node 2. A firewall may have dropped the refreshes.
    @Test(arguments: [1, 2, 3] as [Int32])
    func `a story shows only the refreshes that the receiver has`(cseq: Int32) throws {
        let time = CaptureTime(nanosecondsSinceEpoch: 5)
        var history = MemberHistory(at: IPEndpoint(IPAddress(127, 0, 0, 9), port: 5555), since: time)
        var producer = try ReplicationProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 1, destination: 2))
        var contact = Contact(AddressOfRecord("bob"), uri: "sip:bob@192.0.2.18", expires: 1_800_000_000)
        for number: Int32 in 1...3 {
            contact.cseq = number
            let packet = number == 1 ? try producer.insert(contact) : try producer.update(contact)
            let bytes = packet.span.bytes
            history.receive(
                bytes, try PacketHeader(parsing: bytes, framing: .v2_3), from: IPAddress(127, 0, 0, 1), at: time)
        }
        var story = history.story(of: .user("bob")) { _ in }
        contact.cseq = cseq
        story.keepEffects(confirmedBy: ServerHoldings(of: 2, records: ([contact], []), repairedAt: nil))
        let updates = story.entries.flatMap(\.effects).filter { $0.node.id == 2 && $0.change.action == .updated }
        #expect(updates.count == cseq - 1)
    }

    /// The records have 28 MB. They would fit into 32, but not together with the packets up to the next state.
    @Test(arguments: [4 << 20, 32 << 20])
    func `records that outgrow the memory leave no earlier state, and the packets keep to it`(memory: Int) throws {
        let start = CaptureTime(nanosecondsSinceEpoch: 0)
        var history = MemberHistory(at: IPEndpoint(IPAddress(127, 0, 0, 9), port: 5555), memory: memory, since: start)
        var producer = try ReplicationProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 1, destination: 9))
        func receive(_ packets: [[UInt8]], at second: Double) throws {
            for packet in packets {
                let bytes = packet.span.bytes
                history.receive(
                    bytes, try PacketHeader(parsing: bytes, framing: .v2_3), from: IPAddress(127, 0, 0, 1),
                    at: start.adding(seconds: second))
            }
        }
        func phones(_ names: [String]) throws -> [[UInt8]] {
            try names.map { name in
                var contact = Contact(AddressOfRecord(name), uri: "sip:\(name)@192.0.2.18", expires: 1_800_000_000)
                contact.attributes = String(repeating: "a", count: 50_000)
                return try producer.insert(contact)
            }
        }
        try receive(sync(of: []) + phones((0..<450).map { "user\($0)" }), at: 1)
        let time = start.adding(seconds: 1)
        #expect(history.memory < memory + 2 << 20 && !history.hasRecords(at: time))
        #expect(history.data(at: time, now: time).nodes.isEmpty)
        #expect(history.data(at: nil, now: time).nodes.first?.contacts.count == 450)
        #expect(history.story(of: .user("user449")) { _ in }.entries.count == 1)

        try receive(sync(of: []) + phones(Array(repeating: "bob", count: 30)), at: 2)
        #expect(!history.hasRecords(at: time))
        #expect(history.data(at: start.adding(seconds: 3), now: time).nodes.first?.contacts.count == 1)
    }

    /// Returns the packets with which node 1 sends its phones to node 9. The last one ends the sync.
    private func sync(of names: [String]) throws -> [[UInt8]] {
        var producer = try ContactSyncProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 1, destination: 9))
        var packets: [[UInt8]] = []
        for name in names {
            let aor = AddressOfRecord(name)
            try producer.add(AoRRecord(aor)) { packets.append($0.array) }
            try producer.add(Contact(aor, uri: "sip:\(name)@192.0.2.17", expires: 1_800_000_000)) {
                packets.append($0.array)
            }
        }
        try producer.end { packets.append($0.array) }
        return packets
    }

    @Test func `packets that have left the memory give the data of their time`() throws {
        let cluster = try CapturedCluster(capture("4.0.1/usrloc-big"))
        func record(memory: Int) -> MemberHistory {
            var history = MemberHistory(
                at: IPEndpoint(IPAddress(127, 0, 0, 9), port: 5555), memory: memory, since: cluster.period.lowerBound)
            history.keepsForgotten = true
            var repeated = Repeated(sink: MemberSink(history: history))
            for round in 0..<80 {
                repeated.shift = Int64(round) * 1_000_000_000
                cluster.log.replay(from: 0, to: cluster.period.upperBound, into: &repeated)
            }
            return repeated.sink.history
        }
        let whole = record(memory: 1 << 30)
        var short = record(memory: 4 << 20)
        let time = cluster.period.upperBound.adding(seconds: 9.5)
        #expect(time < short.start)
        var past = short.forgottenData()
        for packets in short.takeForgotten() { past.read(packets.bytes, to: time) }
        func counts(_ data: ClusterData) -> [[Int]] {
            data.nodes.map { [Int($0.id), $0.contacts.count, $0.dialogs.count] }
        }
        let expected = counts(whole.data(at: time, now: time))
        #expect(counts(past.data(at: time)) == expected && expected.contains { $0[1] > 0 })
        #expect(short.takeForgotten().isEmpty)
    }

    /// Passes on the packets of a capture as if they were sent later.
    private struct Repeated<Sink: PacketSink>: PacketSink {
        var sink: Sink
        var shift: Int64 = 0

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            var later = origin
            later.time.nanosecondsSinceEpoch += shift
            sink.receive(bytes, header, from: later)
        }
    }

    private struct MemberSink: PacketSink {
        var history: MemberHistory

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            history.receive(bytes, header, from: origin.source.address, at: origin.time)
        }
    }
}
