import BINMessages
import BINReplica
import BINSimulation
import BINWire
import TestSupport
import Testing

@testable import BINHealing

@Suite struct LedgerTests {
    private var ledger = Ledger(Pair.packets, ids: RecordIDs(seed: 1))

    private static func entry(_ number: Int, cseq: Int32 = 1) throws -> LedgerEntry {
        var producer = try ReplicationProducer(for: ModelServer.release, routing: Pair.packets.routing)
        var contact = Pair.contact("user\(number)", callID: "\(number &* 2_654_435_761)@phone", cseq: cseq)
        (contact.userAgent, contact.socket, contact.lastModified) = ("Desk phone 1.0", "udp:192.0.2.9:5060", 1 << 30)
        let packet = try producer.insert(contact)
        return LedgerEntry(try #require(Pair.packets.version(in: packet)), origin: 2, time: Int64(number))
    }

    @Test(arguments: 1...UInt64(5))
    func `any bytes come back from their packed form`(seed: UInt64) {
        var (random, samples) = (SeededRandom(seed: seed), PacketSamples())
        var (packet, stored) = ([UInt8](), [(packet: [UInt8], packed: [UInt8])]())
        for _ in 0..<200 {
            let start = random.below(packet.count + 1)
            let new = (0..<random.below(150)).map { _ in UInt8(random.below(seed == 1 ? 2 : 256)) }
            packet.replaceSubrange(start..<min(start + random.below(150), packet.count), with: new)
            var packed: [UInt8] = []
            samples.pack(packet, into: &packed)
            stored.append((packet, packed))
        }
        #expect(stored.allSatisfy { samples.unpack($1.span.bytes, length: $0.count) == $0 })
    }

    @Test(arguments: ["4930555012", "0000000000"])
    func `a text that a packet repeats is stored once`(name: String) {
        var (samples, packed) = (PacketSamples(), [UInt8]())
        let packet = Array("\(name) sip:\(name)@192.0.2.1;line=\(name)".utf8)
        samples.pack(packet, into: &packed)
        #expect(packed.count <= packet.count - name.count)
        #expect(samples.unpack(packed.span.bytes, length: packet.count) == packet)
    }

    @Test mutating func `an entry keeps each of its values`() throws {
        var entry = try Self.entry(7, cseq: .max)
        (entry.state, entry.origin, entry.slack, entry.overruledAt) = (.abandoned, .min, 1 << 49, 3)
        (entry.highestSequence, entry.highestModified, entry.writtenAt) = (1 << 40, 5, -9)
        (entry.isMissing, entry.isOnTrial, entry.position) = (true, true, 1)
        for flag in [\LedgerEntry.isTimeout, \.isOrdered, \.isAbsent, \.isRewritten] { entry[keyPath: flag] = true }
        entry.attempts = 3
        entry.seenAt = 77
        let id = ledger.put(entry)
        #expect(ledger[id] == entry)
        ledger.mark(id) { ($0.isContested, $0.writtenAt) = (true, 1 << 60) }
        (entry.isContested, entry.writtenAt) = (true, 1 << 60)
        #expect(ledger[entry.key] == entry && ledger.count == 1)
    }

    @Test mutating func `a phone takes little memory, and the log has its latest change`() throws {
        for number in 0..<6000 { ledger.put(try Self.entry(number)) }
        #expect(ledger.bytes < 6000 * 160)
        for number in 0..<6000 { ledger.put(try Self.entry(number, cseq: 2)) }
        // Each record has outgrown its size class here, so its former place is a hole until the next sweep.
        ledger.removeAll { _ in false }
        #expect(ledger.count == 6000 && ledger.bytes < 6000 * 200)
        var sequences: [Int64] = []
        let end = ledger.read(from: 0) { entry in
            sequences.append(entry.version.sequence)
            return true
        }
        #expect(end == 12001 && sequences == Array(repeating: 2, count: 6000))
    }

    @Test mutating func `the file has each change, and stays near the size of the ledger`() throws {
        var (file, rounds) = ([LedgerBatch](), 0)
        let entries = try (0..<3000).map { try Self.entry($0) }
        for step in 0..<30 {
            for number in (step * 500..<step * 500 + 500).map({ $0 % 3000 }) {
                var entry = entries[number]
                entry.slack = Int64(step)
                let id = ledger.put(entry)
                if number % 50 == step { ledger.remove(id) }
            }
            let batch = ledger.takeUnsaved()
            file = (file + [batch]).suffix(batch.keeps ?? .max)
            rounds += batch.keeps == nil ? 0 : 1
            #expect(file.reduce(0) { $0 + $1.entries.count } < 4 * 3000 * (56 + entries[2999].version.packet.count))
        }
        var healer = Pair().agent(0)
        let isRestored = healer.restore(HealerMemory(), batches: file, downtime: 0)
        #expect(isRestored && rounds > 2 && healer.ledger.count == ledger.count)
        #expect(entries.allSatisfy { healer.ledger.outline(of: $0.key)?.slack == ledger.outline(of: $0.key)?.slack })
    }

    @Test mutating func `a file that begins anew is partial until it has all entries`() throws {
        for number in 0..<3000 { ledger.put(try Self.entry(number)) }
        #expect(ledger.takeUnsaved().keeps == 1 && ledger.saving.isPartial)
        #expect(ledger.takeUnsaved().keeps == 2 && !ledger.saving.isPartial)
        #expect(ledger.takeUnsaved().isEmpty)
    }
}

@Suite struct LargeServerTests {
    private var pair = Pair(slice: 3)

    init() {
        for number in 0..<20 { pair.register(Pair.contact("old\(number)"), at: 0) }
        pair.run(3)
        pair.link(false)
        pair.run(1)
        for number in 0..<10 { pair.register(Pair.contact("new\(number)"), at: 0) }
        pair.remove("old0", at: 0)
        pair.run(6)
    }

    @Test mutating func `new phones arrive without a sync, and a removal waits for one`() {
        pair.givesSyncs = false
        pair.link(true)
        pair.run(2)
        #expect(Set(pair.phones[1]).symmetricDifference(pair.phones[0]) == ["old0 c 1"])
        pair.givesSyncs = true
        pair.run(15)
        #expect(pair.phones[0] == pair.phones[1] && pair.agents.allSatisfy { $0?.isSettled == true })
    }

    @Test func `among many agents, a change arrives once, and a split heals`() {
        var (small, large) = (AgentScale(nodes: 2), AgentScale(nodes: 10))
        let (pair, many) = (small.run(), large.run())
        #expect(many.bytesPerChange <= pair.bytesPerChange && many.bytesPerChange > 250)
        #expect(many.healing ?? .infinity < 10)
    }

    @Test func `after a log fails, the others are read again from where that is proved`() {
        var heard = HeardLogs()
        func update(_ next: Int64, at time: Int64, third: Int64?) -> [Int32: Int64] {
            let readings: [Int32: HeardLogs.Reading] = [
                2: .init(run: 7, next: next, currentUntil: time - 50), 3: .init(run: 8, next: 1, currentUntil: third),
            ]
            return heard.update(readings, own: 1, at: time)
        }
        for step in 1...Int64(4) { #expect(update(step * 10, at: step * 100, third: step * 100 - 50).isEmpty) }
        #expect(update(50, at: 500, third: 350).isEmpty && heard.nodes == [1, 2, 3])
        #expect(update(60, at: 600, third: nil) == [2: 30, 3: 1] && heard.nodes == [1, 2])
    }

    @Test mutating func `no repair is proposed until the logs are read again`() throws {
        pair.link(true)
        pair.run(15)
        var agent = try #require(pair.agents[0])
        func step(reading nodes: [Int32]) throws {
            pair.skip(0.2)
            agent.tick(links: [2: ServerLink(.direct), 3: ServerLink(.none)], serverStart: "a", at: pair.now)
            _ = pair.agents[1]?.take(
                agent.page(for: LedgerRequest(reader: 2), at: pair.now), of: 1, askedAt: pair.now, at: pair.now)
            for node in nodes {
                let page = pair.agents[1]?.page(for: agent.request(to: node), at: pair.now)
                _ = agent.take(try #require(page), of: node, askedAt: pair.now, at: pair.now)
            }
        }
        for _ in 0..<5 { try step(reading: [2, 3]) }
        while agent.request(to: 2).heard.contains(3) { try step(reading: [2]) }
        for packet in pair.servers[0].register(Pair.contact("late")) { agent.log(packet, at: pair.now) }
        agent.note(.timedOut(chunks: 1), of: .contact)
        let early = agent.repairs(limit: 100, at: pair.now)
        #expect(agent.status.obstacle == nil && early.isEmpty && agent.leftAlone(limit: 1).isEmpty)
        try step(reading: [2])
        _ = agent.repairs(limit: 100, at: pair.now)
        let asked = agent.leftAlone(limit: 100) { $1 == .awaitsWitness }
        #expect(asked.contains { $0.repair.subject.aor == "late" })
    }

    @Test mutating func `a reader that is behind does not get its own entries back`() throws {
        pair.link(true)
        pair.run(10)
        pair.agentsAreLinked = false
        pair.register(Pair.contact("echo"), at: 0)
        var (reader, other) = (try #require(pair.agents[0]), try #require(pair.agents[1]))
        _ = other.take(reader.page(for: other.request(to: 1), at: pair.now), of: 1, askedAt: pair.now, at: pair.now)
        pair.agents[1] = other
        pair.run(4)
        (reader, other) = (try #require(pair.agents[0]), try #require(pair.agents[1]))
        var request = reader.request(to: 2)
        let page = other.page(for: request, at: pair.now)
        request.heard = []
        let whole = other.page(for: request, at: pair.now)
        #expect(reader.evidence.unheardPeer == 2 && page.entries.isEmpty && !whole.entries.isEmpty)
    }

    @Test func `a batch that ends with the last repair leaves nothing that puts off a sync`() {
        var queue = RepairQueue()
        let id = RecordID(group: 1, record: 1)
        queue.add(id, .init(.contact, .repeated), at: Uptime(milliseconds: 0))
        queue.add(id, .init(.contact, .carried), at: Uptime(milliseconds: 0))
        let first = queue.next(takesBulk: true, at: Uptime(milliseconds: 1000))
        #expect(first?.id == id && queue.count == 0 && !queue.hasBulk)
    }
}
