package import BINHealing
package import BINMessages
import BINReplica
import BINWire

/// The records of a server, for simulations. It matches packets as OpenSIPS does, and makes changes of its own.
package struct ModelServer: Sendable {
    private(set) var replica: Replica
    package var dialogs: [ModelCall] = []
    /// The flags of each gateway of `drouting`: 0 if it works, 4 after failed probes, and 12 if it is switched off.
    package var gateways: [String: Int32] = [:]
    package var tags: Set<String> = []
    /// The values of `cachedb_local`.
    package var cache: [String: String] = [:]
    package let release: Release
    private let routing: Routing
    /// The highest number of a dialog in each bucket. A partition can give two dialogs of a bucket the same number (DL-40).
    private var lastNumbers: [Int32: Int32] = [:]

    package static let release = Release(3, 6, 8)
    /// A release that drops the contacts of ``release``.
    package static let oldRelease = Release(3, 4, 18)
    /// The branch flags in the order of their bits.
    package static let flags = ["NAT", ModelCluster.pingFlag]
    private static let messages = ReleaseMessages(release)
    private static let clusterer = ReplicationLayouts(release).sync ?? .a
    private static let bucketSize: Int32 = 1 << 16

    /// - Parameter keepsTwins: whether the server has `matching_mode` 1.
    package init(_ node: Int32, keepsTwins: Bool = false, release: Release = Self.release) {
        self.release = release
        var rules = ReplicaConfiguration(release: release, seed: 1)
        rules.matchingMode = keepsTwins ? .uriAndCallID : .uri
        replica = Replica(rules)
        routing = Routing(cluster: 1, source: node, destination: 99)
    }

    package var contacts: [Contact] {
        var all: [Contact] = []
        replica.contacts.forEachAoR { all += replica.contacts.values(of: $0) }
        return all.filter { !$0.isDeleted }
    }

    /// Returns the stored contacts with the URI of one.
    func contacts(like contact: Contact) -> [Contact] {
        replica.contacts.siblings(of: contact).filter { $0.uri == contact.uri && !$0.isDeleted }
    }

    /// Returns the stored contacts that a REGISTER of a phone would match.
    func contacts(matching contact: Contact) -> [Contact] {
        let keepsTwins = replica.configuration.matchingMode == .uriAndCallID
        return contacts(like: contact).filter { !keepsTwins || $0.callID == contact.callID }
    }

    // MARK: Packets of other nodes

    package mutating func apply(_ packet: [UInt8]) {
        guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3),
            let (kind, body) = Self.message(packet, header)
        else { return }
        func read<M: Message>(_: M.Type, _ layout: M.Layout) -> M? {
            try? M(decoding: packet.span.bytes, range: body, in: layout)
        }
        func text(_ text: Text) -> String { String(decoding: packet[text.range], as: UTF8.self) }
        // Version 3 means the first dialog with the Call-ID and the tags, and version 4 the first with the number (DL-18).
        let layout: DialogLayout = header.version == 3 ? .jTyped : .l
        func find(_ callID: Text, _ number: Int32) -> Int? {
            dialogs.firstIndex { layout == .l ? $0.number == number : $0.callID == text(callID) }
        }
        switch kind {
        case .dialogCreated, .dialogUpdated:
            guard let state = read(DialogUpdated.self, layout)?.content else { return }
            let call = ModelCall(state, in: packet)
            guard let index = find(state.callID, state.hashID) else { return add(call) }
            guard kind == .dialogUpdated else { return }
            dialogs[index].cseq = call.cseq
            dialogs[index].timeout = call.timeout
            dialogs[index].variables.merge(call.variables.filter { $0.value != call.tag }) { $1 }
        case .dialogDeleted:
            if let index = read(DialogDeleted.self, layout).flatMap({ find($0.callID, $0.hashID) }) {
                dialogs.remove(at: index)
            }
        case .dialogValue:
            guard let value = read(DialogValue.self, layout), let index = find(value.callID, value.hashID) else {
                return
            }
            dialogs[index].variables[text(value.variable)] = text(value.text)
        case .sharingTagActive:
            if let message = read(SharingTagActive.self, Self.clusterer) { tags.remove(text(message.tag)) }
        case .other where packet[header.capability.range].elementsEqual(RecordPackets.cacheCapability.utf8):
            if let insert = read(CacheInsert.self, .b) { cache[text(insert.key)] = text(insert.value) }
            if header.type == 2, let removal = read(CacheRemove.self, .b) { cache[text(removal.key)] = nil }
        case .other:
            if let update = read(GatewayStatusUpdate.self, .b) { gateways[text(update.gateway)]? = update.statusFlags }
        default:
            var changes = ReplicaChanges()
            let sender = header.version == 3 ? Self.oldRelease : Self.release
            guard sender <= release else { return }
            replica.apply(
                packet.span.bytes, header, from: 1, release: sender, at: ReplicaTime(seconds: 0), into: &changes)
        }
    }

    private static func message(_ packet: [UInt8], _ header: PacketHeader) -> (MessageKind, Range<Int>)? {
        let bytes = packet.span.bytes
        guard let opened = try? OpenedPacket(bytes, header), let kind = messages.kind(of: opened) else { return nil }
        return (kind, opened.body)
    }

    private mutating func add(_ call: ModelCall) {
        dialogs.append(call)
        let bucket = call.number / Self.bucketSize
        lastNumbers[bucket] = max(lastNumbers[bucket] ?? 0, call.number)
    }

    // MARK: Syncs

    /// Adds the records in one packet of a sync.
    package mutating func apply(sync packet: [UInt8]) {
        for version in RecordPackets(release, routing: routing)?.versions(inSync: packet) ?? [] {
            apply(version.packet)
        }
    }

    /// Returns the chunks in which a sync has the contacts or the dialogs.
    package func chunks(of capability: String) -> (version: Int16, chunks: [[UInt8]]) {
        do throws(ProductionFailure) {
            var contents = try ChunkContents(for: release)
            guard capability == CapabilityName.dialogs else {
                var chunks: [[UInt8]] = []
                for var contact in contacts {
                    contact.branchFlags = Self.flags(named: contact.flagNames)
                    chunks.append(try contents.content(of: contact))
                }
                return (contents.contactVersion ?? 0, chunks)
            }
            let chunks = dialogs.map { $0.packet(routing: routing) }.compactMap { packet in
                (try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3)).flatMap { Self.message(packet, $0) }
                    .map { Array(packet[$1]) }
            }
            return (contents.dialogVersion ?? 0, chunks)
        } catch {
            preconditionFailure("a record of the model cannot be synced: \(error)")
        }
    }

    /// Adds the contacts of a donor (UL-46).
    package mutating func syncContacts(from donor: ModelServer) {
        for var contact in donor.contacts where donor.release <= release {
            contact.branchFlags = Self.flags(named: contact.flagNames)
            contact.matching = .uriAndCallID
            _ = perform { [try $0.insert(contact)] }
        }
    }

    /// Replaces the wanted dialogs by those of a donor (DL-25).
    package mutating func syncDialogs(from donor: ModelServer, where isWanted: (ModelCall) -> Bool = { _ in true }) {
        dialogs.removeAll { call in isWanted(call) && !donor.dialogs.contains { $0.number == call.number } }
        for call in donor.dialogs where isWanted(call) && !dialogs.contains(where: { $0.number == call.number }) {
            add(call)
        }
    }

    /// Returns the records as the agent of this server gets them.
    package func snapshot(of kinds: [RecordVersion.Kind], for agent: Healer) -> ServerRecords? {
        var records = ServerRecords(kinds.contains(.contact) ? SyncPackets(contactSync) : [], agent.packets, agent.ids)
        var others = kinds.contains(.dialog) ? dialogs.map { $0.packet(routing: routing) } : []
        if kinds.contains(.gateway) { others += gateways.keys.sorted().flatMap(packets(ofGateway:)) }
        if kinds.contains(.cache) { others += cache.keys.sorted().flatMap(packets(ofKey:)) }
        for version in others.compactMap(agent.packets.version) { records?.add(version) }
        return records
    }

    /// Returns the contacts and dialogs as a member reads them.
    package func versions(_ packets: RecordPackets) -> [RecordVersion] {
        (packets.versions(inSync: contactSync) ?? [])
            + dialogs.compactMap { packets.version(in: $0.packet(routing: routing)) }
    }

    /// The packets of a sync of the contacts, without its end.
    private var contactSync: [[UInt8]] {
        var packets: [[UInt8]] = []
        let (version, chunks) = chunks(of: CapabilityName.contacts)
        do throws(ProductionFailure) {
            var packer = try SyncPacker(
                CapabilityName.contacts, dataVersion: version, for: release, routing: routing)
            for chunk in chunks { try packer.add(chunk) { packets.append($0.array) } }
            try packer.end { packets.append($0.array) }
        } catch {
            preconditionFailure("a record of the model cannot be synced: \(error)")
        }
        return packets.dropLast()
    }

    // MARK: Own changes. Each returns the packets for the other nodes.

    private mutating func perform(_ change: (inout ReplicationProducer) throws -> [[UInt8]]) -> [[UInt8]] {
        guard var producer = try? ReplicationProducer(for: release, routing: routing),
            let packets = try? change(&producer)
        else { return [] }
        for packet in packets { apply(packet) }
        return packets
    }

    package mutating func register(_ contact: Contact) -> [[UInt8]] {
        let isKnown = !contacts(matching: contact).isEmpty
        return perform { [isKnown ? try $0.update(contact) : try $0.insert(contact)] }
    }

    /// Registers a contact under `max_contacts`.
    /// - Parameter evicts: whether the oldest contacts of a full address of record make room. Otherwise the phone is refused.
    mutating func register(_ contact: Contact, limit: Int?, evicts: Bool) -> [[UInt8]] {
        guard let limit, contacts(matching: contact).isEmpty else { return register(contact) }
        let others = replica.contacts.siblings(of: contact).filter { !$0.isDeleted }
        let surplus = others.sorted { $0.lastModified < $1.lastModified }.dropLast(limit - 1)
        guard evicts || surplus.isEmpty else { return [] }
        return surplus.flatMap { remove($0, withAoR: false) } + register(contact)
    }

    /// Removes the stored form of a contact.
    /// - Parameter withAoR: whether an empty address of record goes, too. It stays after a timeout, and with SQL.
    package mutating func remove(_ stored: Contact, withAoR: Bool = true) -> [[UInt8]] {
        let isLast = withAoR && replica.contacts.siblings(of: stored).count == 1
        var key = stored.key
        key.matching = .uriAndCallID
        _ = perform { [try $0.delete(key)] }
        key.matching = .receiverDefault
        var empty = ModelServer(routing.source, release: release)
        return empty.perform { [try $0.delete(key)] + (isLast ? [try $0.delete(stored.aor)] : []) }
    }

    /// Begins a call, or gives it the CSeq and the timeout of a re-INVITE.
    package mutating func invite(_ call: ModelCall, bucket: Int32 = 0) -> [[UInt8]] {
        guard let index = dialogs.firstIndex(where: { ($0.callID, $0.passage) == (call.callID, call.passage) }) else {
            var call = call
            call.number = (lastNumbers[bucket] ?? bucket * Self.bucketSize) + 1
            add(call)
            return [call.packet(routing: routing)]
        }
        dialogs[index].cseq = call.cseq
        dialogs[index].timeout = call.timeout
        return [dialogs[index].packet(routing: routing)]
    }

    package mutating func end(_ call: ModelCall) -> [[UInt8]] {
        dialogs.removeAll { $0 == call }
        return [call.packet(ends: true, routing: routing)]
    }

    package mutating func set(gateway: String, flags: Int32) -> [[UInt8]] {
        gateways[gateway] = flags
        return packets(ofGateway: gateway)
    }

    private func packets(ofGateway name: String) -> [[UInt8]] {
        var update = GatewayStatusUpdate()
        update.gateway = Text(0..<name.utf8.count)
        update.statusFlags = gateways[name] ?? 0
        return update.packet(in: .b, texts: Array(name.utf8), routing: routing).map { [$0] } ?? []
    }

    /// - Parameter value: nil to remove the key.
    package mutating func set(key: String, to value: String?) -> [[UInt8]] {
        cache[key] = value
        return packets(ofKey: key)
    }

    private func packets(ofKey key: String) -> [[UInt8]] {
        var texts = TextArena()
        var (insert, removal) = (CacheInsert(), CacheRemove())
        (insert.collection, insert.key) = (texts.add("default"), texts.add(key))
        (removal.collection, removal.key) = (insert.collection, insert.key)
        insert.value = texts.add(cache[key] ?? "")
        let packet =
            cache[key] == nil
            ? removal.packet(in: .b, texts: texts.bytes, routing: routing)
            : insert.packet(in: .b, texts: texts.bytes, routing: routing)
        return packet.map { [$0] } ?? []
    }

    /// Returns flags in the forms of both releases.
    package static func flags(named names: [String]) -> BranchFlags {
        BranchFlags(bits: names.compactMap(flags.firstIndex(of:)).reduce(0) { $0 | 1 << Int32($1) }, names: names)
    }

    /// Returns whether a packet deletes a contact, which makes `mid_registrar` send a request.
    package static func unregisters(_ packet: [UInt8]) -> Bool {
        let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        return header.flatMap { message(packet, $0) }.map { $0.0 == .contactDelete || $0.0 == .aorDelete } == true
    }

    package mutating func activate(_ tag: String) -> [[UInt8]] {
        tags.insert(tag)
        var message = SharingTagActive()
        message.tag = Text(0..<tag.utf8.count)
        return message.packet(in: Self.clusterer, texts: Array(tag.utf8), routing: routing).map { [$0] } ?? []
    }
}

extension Contact {
    /// Whether a server no longer uses the contact, and only its timer has yet to free it.
    fileprivate var isDeleted: Bool { expires == 10 }

    /// The names of its branch flags, whichever form they came in.
    package var flagNames: [String] {
        ModelServer.flags.enumerated().filter { branchFlags.bits >> $0 & 1 == 1 || branchFlags.names.contains($1) }.map(
            \.1)
    }
}
