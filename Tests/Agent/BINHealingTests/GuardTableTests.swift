import BINMessages
import BINReplica
import BINSimulation
import BINWire
import FoundationEssentials
import Testing

@testable import BINHealing

/// Plays the lines of guard-verdicts.txt.
@Suite struct GuardTableTests {
    private static let lines: [String] = {
        let path = #filePath.split(separator: "/").dropLast().map { "/\($0)" }.joined() + "/guard-verdicts.txt"
        let text = (try? String(contentsOfFile: path, encoding: .utf8)) ?? "unreadable"
        return text.split(separator: "\n").filter { !$0.hasPrefix("#") }.map(String.init)
    }()

    private let format = Pair.packets
    private let records: [Substring: RecordVersion]

    init() {
        var desk = Pair.contact("alice", callID: "desk")
        desk.uri = "sip:desk@192.0.2.2"
        func twin(at time: UInt64) -> Contact {
            var contact = Pair.contact("alice", callID: "\(time)")
            contact.lastModified = time
            return contact
        }
        let changes: [Substring: (inout ModelServer) -> [[UInt8]]] = [
            "phone": { $0.register(Pair.contact("alice")) },
            "refreshed": { $0.register(Pair.contact("alice", cseq: 2)) },
            "rebooted": { $0.register(Pair.contact("alice", callID: "new")) }, "desk": { $0.register(desk) },
            "at-5": { $0.register(twin(at: 5)) }, "at-9": { $0.register(twin(at: 9)) },
            "synced": { server in
                let version = server.register(twin(at: 9)).first.flatMap(Pair.packets.version)
                return [version.flatMap { Pair.packets.packet(storingContact: $0, by: .names) } ?? []]
            },
            "moved": { server in
                _ = server.register(Pair.contact("alice"))
                return server.register(Pair.contact("alice", callID: "new"))
            },
            "call": { $0.invite(ModelCall("call")) }, "call-a": { $0.invite(ModelCall("call", tag: "a")) },
            "odd-call": { $0.invite(ModelCall("call", tag: "a")).map(Pair.withUnknownType) },
            "on": { $0.set(gateway: "g", flags: 0) }, "off": { $0.set(gateway: "g", flags: 12) },
            "failed": { $0.set(gateway: "g", flags: 4) }, "key": { $0.set(key: "k", to: "v") },
        ]
        records = changes.compactMapValues { change in
            var server = ModelServer(2)
            return change(&server).first.flatMap(Pair.packets.version)
        }
    }

    @Test(arguments: lines) func `the guard gives the verdict of its table`(line: String) throws {
        let columns = line.split(separator: "|")
        try #require(columns.count == 3)
        let servers = columns[0].split(separator: "/").map { Set($0.split(separator: " ")) }
        func held(on node: Int32) -> [RecordVersion]? {
            let words = servers[Int(node) - 1]
            return words.contains("pending") ? nil : words.compactMap { records[$0] }
        }
        let sources = WriteGuard.Sources(
            answer: { question in
                held(on: question.node).map { question.claim.isTrue(of: $0.first { $0.key == question.claim.key }) }
            },
            ownRecords: { key in
                held(on: 1).map { all in
                    let siblings = all.map(\.key).filter { $0.group == key.group && $0 != key }
                    return OwnRecords(record: all.first { $0.key == key }, siblings: siblings)
                }
            })
        let verdict =
            switch WriteGuard(present: present(servers), format: format, sources: sources)
                .verdict(on: try proposal(columns[1]))
            {
            case .pass: "pass"
            case .refuse(let restraint): restraint.rawValue
            case .ask(let questions): "ask" + Set(questions.map(\.node)).sorted().map { " \($0)" }.joined()
            }
        #expect(verdict == columns[2].split(separator: " ").joined(separator: " "))
    }

    @Test func `a write without the guard takes no packet about a record`() {
        let packets = records.values.map(\.packet)
        #expect(OtherPackets.Purpose.allCases.allSatisfy { format.write($0, packets).packets.isEmpty })
    }

    private func present(_ servers: [Set<Substring>]) -> Present {
        var present = Present(node: 1, unixSeconds: 1000)
        present.hasFloatingAddress = servers.contains { $0.contains("floating") }
        for (node, words) in zip(Int32(1)..., servers) {
            present.servers[node] = Present.Server(
                tags: Set(words.intersection(["vip", "a", "b"]).map(String.init)),
                hasAddresses: words.contains("wildcard")
                    ? nil : words.contains("floating") || !present.hasFloatingAddress,
                answers: words.contains("silent") ? [] : Set(RecordVersion.Kind.allCases))
            if words.contains("disabled") { present.disabledLinks.now.insert(node) }
            if words.contains("was-disabled") { present.disabledLinks.add(0...10, for: node) }
        }
        let tags = present.servers.values.flatMap(\.tags) + (servers[0].contains("knows-b") ? ["b"] : [])
        present.tags = servers[0].contains("unlisted") ? nil : Set(tags)
        present.traits.registrar = servers[0].contains("limit") ? .limited : .plain
        present.traits.keepsTwins = servers[0].contains("unknown-mode") ? nil : false
        return present
    }

    private func proposal(_ text: Substring) throws -> Proposal {
        let words = text.split(separator: " ").filter { $0 != "+" }
        let pairs = stride(from: 0, to: words.count, by: 2).map { (verb: words[$0], object: words[$0 + 1]) }
        let parts = try pairs.filter { $0.verb != "from" && $0.verb != "as" }.map(part)
        let origin = pairs.first { $0.verb == "from" }.flatMap { Int32($0.object) }
        var proposal = Proposal(parts: parts, origin: origin ?? 2)
        proposal.exception = Proposal.Exception.allCases.first { exception in
            pairs.contains { $0 == ("as", "\(exception)") }
        }
        return proposal
    }

    private func part(_ verb: Substring, _ name: Substring) throws -> Proposal.Part {
        guard name != "garbage" else { return Proposal.Part(source: try #require(records["phone"]), packets: [[1]]) }
        let source = try #require(records[name])
        let packet: [UInt8]? =
            switch (verb, source.kind) {
            case ("store", _): source.packet
            case ("remove", .dialog): format.packet(removingDialog: source, by: .names)
            case ("remove", .cache): format.packet(settingKey: source, lifetime: nil)
            case ("remove", _): format.packet(removingContact: source, upTo: source.sequence, by: .names)
            case ("overrule", _): format.packet(removingContact: source, upTo: source.sequence + 1, by: .names)
            case ("expire", _): try ending(source)
            default: nil
            }
        return Proposal.Part(source: source, packets: [try #require(packet)])
    }

    private func ending(_ contact: RecordVersion) throws -> [UInt8]? {
        var throttled = Pair.contact("alice")
        throttled.keyValues["expO"] = 600
        var server = ModelServer(2)
        let sample = try #require(server.register(throttled).first.flatMap(format.version))
        return MidRegistrar(sample, format)?.packet(ending: contact, upTo: 1, isLast: true, by: .names, format)
    }
}
