import BINHealing
import BINMessages
import BINReplica
import BINWire

extension FuzzProperty {
    /// No packets, pages, syncs or files make a healer trap. It can read what it has saved or served, and repairs only by
    /// packets that name one record.
    static let healing = FuzzProperty("healing", largestInput: 1500, inputs: PlainInputs(examples: healingExamples)) {
        input throws(Violation) in
        guard let packets = healingPackets else { return }
        var now = Instant(nanoseconds: 0, unixSeconds: 1000)
        var large = Healer.Settings(node: 2)
        large.slice = 1
        large.restore = .all
        var healers = [.init(node: 1), large].map { Healer($0, packets, run: $0.node, at: now) }
        var (sharers, wait) = (PingSharers(packets), DonorWait(packets))
        // Each step is a command, a length and that many bytes.
        var rest = input.array[...]
        while let command = rest.popFirst(), let length = rest.popFirst() {
            let (bytes, own) = (Array(rest.prefix(Int(length))), Int(command >> 7))
            let (other, amount) = (1 - own, Int(command >> 3 & 15))
            rest = rest.dropFirst(Int(length))
            now = now.advanced(by: .milliseconds(amount == 15 ? 4_000_000 : amount * 200))
            let link = ServerLink([.direct, .indirect, .stalled, .none][amount % 4])
            healers[own].tick(
                links: [Int32(other + 1): link], serverStart: amount == 14 ? nil : "\(amount / 13)", at: now)
            var page = healers[other].page(for: healers[own].request(to: Int32(other + 1)), at: now)
            switch command & 7 {
            case 0, 1:
                healers[own].log(bytes, at: now)
                sharers.note(bytes, at: now)
                let repairs = sharers.repairs(synced: [Int32(amount)], among: [1, 2], at: now)
                try require(repairs.allSatisfy { $0.origin == Int32(amount) }, "an unsynced peer is called synced")
                let name = String(decoding: bytes, as: UTF8.self)
                let told = wait.repairs(awaited: [name], synced: own == 0 ? [2: [name]] : [:], among: [2], at: now)
                try require(told.count <= 1 - own, "a server is told of a donor that it does not have")
                var notices = RepairNotices(packets)
                notices.note(
                    [Repair(.store, .init(.contact), Repair.Reason.allCases[Int(amount) % 7], origin: nil)], at: now)
                try require(notices.take(for: [8], at: now).isEmpty, "a reader is told of each single repair")
                let subject = RepairNotice(tag: Array("ext-repaired".utf8), message: bytes)
                try require(subject?.capability.isEmpty != true, "a notice names no capability")
            case 2:
                var request = healers[own].request(to: Int32(other + 1))
                request.claims = bytes
                page.answers = healers[other].page(for: request, at: now).answers
                (page.entries, page.announcements, page.counts) = (bytes, [bytes], [bytes])
            case 3 where !healers[own].beginReading(of: Healer.Kind.allCases, at: now).isEmpty:
                let records = ServerRecords([bytes], packets, healers[own].ids)
                try require(
                    (records == nil) == (packets.versions(inSync: bytes) == nil), "two readers of a sync disagree")
                healers[own].endReading(records, at: now)
                guard amount.isMultiple(of: 2), let records, let empty = ServerRecords([], packets, healers[own].ids)
                else { break }
                var plan = OperatorPlan(following: Int32(own + 1), amount < 8 ? records : empty, since: now)
                plan.compare(amount < 8 ? empty : records, of: Int32(other + 1)) { _ in true }
                healers[own].review(&plan, applies: true, at: now)
            case 4:
                let saved = healers[own].takeUnsaved()
                healers[own] = Healer(.init(node: Int32(own + 1)), packets, run: Int32(rest.count + 3), at: now)
                let memory = HealerMemory(saved.memory.values)
                try require(memory == saved.memory, "the saved values change")
                try require(healers[own].restore(saved.memory, batches: [saved.batch]), "a saved log is refused")
            case 5:
                var values = HealerMemory().values
                values["disabled-links"] = String(decoding: bytes, as: UTF8.self)
                let memory = HealerMemory(values)
                try require(memory.flatMap { HealerMemory($0.values) } == memory, "the disabled links change")
                var fresh = Healer(.init(node: 3), packets, run: 1, at: now)
                _ = fresh.restore(
                    HealerMemory(), batches: [LedgerBatch(entries: bytes), LedgerBatch(forgotten: bytes)])
            case 7:
                var traits = ServerTraits()
                traits.hasAddresses = [true, false, nil][Int(length) % 3]
                traits.registrar = amount.isMultiple(of: 2) ? .plain : .unknown
                healers[own].note(traits)
                healers[own].note(tags: ["\(amount % 3)"], among: amount < 8 ? [] : ["0", "1"])
                healers[own].note(ServerSync(report: String(wire: bytes)), of: amount < 8 ? .contact : .dialog)
                var servers = [RepairPlan.Server(packets), RepairPlan.Server(packets)]
                servers[0].records = packets.version(in: bytes).map { [$0] } ?? []
                (servers[0].earlier, servers[1].start) = (servers[0].records, 0)
                _ = RepairPlan(servers, split: amount == 0 ? nil : 500, at: now)
            default:
                healers[own].resume(at: now)
                healers[own].noteRunning(start: "0", age: Int32(length))
                if length == 1 { page.testimony = Testimony() }
                page.testimony.disabled = [Int64(amount)...Int64(amount) + Int64(length)]
                if length == 2 { _ = healers[own].forget(at: now) }
                page.testimony.gaps.latest += Int64(length) << 40
                _ = healers[own].leftAlone(limit: 10)
            }
            _ = healers[own].take(page, of: Int32(other + 1), askedAt: now, at: now)
            for repair in healers[own].repairs(limit: 50, at: now) where repair.subject.kind == .contact {
                try require(repair.packets.allSatisfy { packets.version(in: $0) != nil }, "a repair cannot be read")
            }
        }
    }

    private static let healingRouting = Routing(cluster: 1, source: 1, destination: 9)
    private static let healingPackets = RecordPackets(Release(3, 6, 8), routing: healingRouting)

    private static func sync(of contact: Contact) throws -> [UInt8]? {
        var contents = try ChunkContents(for: Release(3, 6, 8))
        var packer = try SyncPacker(
            CapabilityName.contacts, dataVersion: contents.contactVersion ?? 0, for: contents.release,
            routing: healingRouting)
        var packets: [[UInt8]] = []
        try packer.add(contents.content(of: contact)) { _ in }
        try packer.end { packets.append($0.array) }
        return packets.first
    }

    private static var healingExamples: [[UInt8]] {
        guard var producer = try? ReplicationProducer(for: Release(3, 6, 8), routing: healingRouting) else { return [] }
        var contact = Contact(AddressOfRecord("a"), uri: "sip:a", expires: 5000)
        contact.callID = "c"
        var dialog = DialogUpdated()
        (dialog.content.callID, dialog.content.state) = (Text(0..<1), 4)
        var gateway = GatewayStatusUpdate()
        (gateway.gateway, gateway.statusFlags) = (Text(0..<1), 4)
        var (announcement, node, state) = (CapabilityUpdate(), NodeCapabilities(), CapabilityState())
        state.capability = Text(0..<1)
        (node.node, node.capabilities) = (1, [state])
        (announcement.origin.source, announcement.nodes, announcement.path.nodes) = (1, [node], [1])
        let changes = [
            healingPackets.flatMap { ReplicationLayouts($0.release).sync }.flatMap {
                announcement.packet(in: $0, texts: [99], routing: healingRouting)
            },
            try? producer.insert(contact), try? producer.delete(contact.key), try? sync(of: contact),
            dialog.packet(in: .l, texts: [99], routing: healingRouting),
            gateway.packet(in: .b, texts: [99], routing: healingRouting),
        ].compactMap(\.self)
        let rounds: [UInt8] = [0x1E, 0, 0x9E, 0, 0x1E, 0, 0x9E, 0]
        return changes.map { packet in
            let entry = [UInt8](repeating: 0, count: 52) + [UInt8](littleEndian: Int32(packet.count)) + packet
            let steps: [(UInt8, [UInt8])] = [(0x18, packet), (0x9B, packet), (0x1A, entry), (0x1C, []), (0x1D, entry)]
            return steps.flatMap { rounds + [$0, UInt8(clamping: $1.count)] + $1 }
        }
    }
}
