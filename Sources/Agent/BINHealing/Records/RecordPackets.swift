package import BINMessages
import BINReplica
package import BINWire

/// Reads the packets of a server as versions of records, and writes the packets that repair it.
///
/// It reads the layouts of all releases that can be healed, because each packet shows its own (HE-44).
package struct RecordPackets: Sendable {
    package let release: Release
    let messages: ReleaseMessages
    let contacts: ContactLayout
    let dialogs: DialogLayout
    let sync: ClustererLayout
    package let routing: Routing

    /// The key under which `mid_registrar` keeps the expiry at the main registrar if it throttles.
    private static let midRegistrarKey = Array(#""expO":"#.utf8)

    /// Returns nil for a release that cannot be healed.
    /// - Parameter routing: leads from the agent's member to its server.
    package init?(_ release: Release, routing: Routing) {
        messages = ReleaseMessages(release)
        guard Self.canHeal(release), let contacts = messages.layouts.contact, let dialogs = messages.layouts.dialog,
            let sync = messages.layouts.sync
        else { return nil }
        self.release = release
        self.contacts = contacts
        self.dialogs = dialogs
        self.sync = sync
        self.routing = routing
    }

    /// Returns the packets of the newest release that can have sent a sync; nil if none can be healed.
    package init?(reading sync: [[UInt8]], routing: Routing) {
        let candidates = ReleaseSet.all.releases.filter { $0 <= .newest }.reversed().lazy
        let found = candidates.compactMap { RecordPackets($0, routing: routing) }.first { packets in
            packets.versions(inSync: sync)?.allSatisfy(packets.hasOwnLayout) == true
        }
        guard let found else { return nil }
        self = found
    }

    /// Before 3.2.4, the end of a dialog lacks its number, or updates of capabilities have no order.
    package static func canHeal(_ release: Release) -> Bool {
        release >= Release(3, 2, 4) && release < Release(4, 1, 0)
    }

    /// Returns whether the servers of a release send the same contacts and dialogs.
    package func hasLayouts(of other: Release) -> Bool {
        let layouts = ReplicationLayouts(other)
        return layouts.contact == contacts && layouts.dialog == dialogs
    }

    // MARK: Reading

    func message(in packet: [UInt8]) -> (kind: MessageKind, body: Range<Int>, header: PacketHeader)? {
        let bytes = packet.span.bytes
        guard let header = try? PacketHeader(datagram: bytes, framing: .v2_3), header.length == packet.count,
            let opened = try? OpenedPacket(bytes, header)
        else { return nil }
        return messages.kind(of: opened).map { ($0, opened.body, header) }
    }

    func decode<M: Message>(_: M.Type, _ packet: [UInt8], _ body: Range<Int>, _ layout: M.Layout) -> M? {
        try? M(decoding: packet.span.bytes, range: body, in: layout)
    }

    func contact(in packet: [UInt8]) -> (record: ContactRecord, kind: MessageKind, layout: ContactLayout)? {
        guard let (kind, body, header) = message(in: packet),
            let layout = ReplicationLayouts.contact(ofVersion: Int32(header.version))
        else { return nil }
        switch kind {
        case .contactInsert: return decode(ContactInsert.self, packet, body, layout).map { ($0.record, kind, layout) }
        case .contactUpdate: return decode(ContactUpdate.self, packet, body, layout).map { ($0.record, kind, layout) }
        case .contactDelete:
            guard let delete = decode(ContactDelete.self, packet, body, layout) else { return nil }
            var record = ContactRecord()
            (record.domain, record.aor, record.contact) = (delete.domain, delete.aor, delete.contact)
            (record.callID, record.cseq, record.match) = (delete.callID, delete.cseq, delete.match)
            return (record, kind, layout)
        default: return nil
        }
    }

    /// - Parameter layout: nil for that of the release.
    func dialog(in packet: [UInt8], as layout: DialogLayout? = nil) -> DialogState? {
        guard let (kind, body, _) = message(in: packet) else { return nil }
        let dialogs = layout ?? dialogs
        switch kind {
        case .dialogCreated: return decode(DialogCreated.self, packet, body, dialogs)?.content
        case .dialogUpdated: return decode(DialogUpdated.self, packet, body, dialogs)?.content
        case .dialogDeleted:
            guard let delete = decode(DialogDeleted.self, packet, body, dialogs) else { return nil }
            var state = DialogState()
            (state.callID, state.fromTag, state.toTag) = (delete.callID, delete.fromTag, delete.toTag)
            (state.hashID, state.state) = (delete.hashID, 5)
            return state
        default: return nil
        }
    }

    /// Returns the state of a record that a packet sets; nil for other packets.
    package func version(in packet: [UInt8]) -> RecordVersion? { read(packet, dialogs: dialogs) }

    /// The same for a packet of a repair, which names a dialog without its number in version 3 (HE-14).
    func result(ofWritten packet: [UInt8]) -> RecordVersion? {
        read(packet, dialogs: dialogLayout(for: message(in: packet)?.header.version == 3 ? .names : .asSent))
    }

    private func read(_ packet: [UInt8], dialogs: DialogLayout) -> RecordVersion? {
        func text(_ text: Text) -> [UInt8] { Array(packet[text.range]) }
        if let (record, kind, _) = contact(in: packet) {
            guard Self.isUsable(record, in: packet) else { return nil }
            let group = Self.group(record.domain, record.aor, in: packet)
            var version = RecordVersion(
                .init(group: group, name: text(record.contact), instance: text(record.callID)), packet: packet)
            (version.isRemoval, version.sequence) = (kind == .contactDelete, Int64(record.sequence))
            (version.modified, version.expires) = (record.modified, Int64(min(record.expires, 1 << 40)))
            version.matching =
                switch record.match.mode {
                case -1: kind == .contactInsert ? .inserted : .updated
                case 0: .replaces
                case 1: .keeps
                default: .parameters
                }
            version.isOfMidRegistrar = Self.isOfMidRegistrar(record, in: packet)
            return version
        }
        if let gateway = Gateway.set(by: packet) {
            var version = RecordVersion(gateway.key, packet: packet)
            version.sequence = gateway.state.rawValue
            return version
        }
        if let version = cacheVersion(in: packet) { return version }
        // An empty Call-ID would crash the server (DL-37).
        guard let state = dialog(in: packet, as: dialogs), !state.callID.isEmpty, (3...5).contains(state.state) else {
            return nil
        }
        let tags = text(state.fromTag) + [0] + text(state.toTag)
        var version = RecordVersion(
            .init(group: Self.group(ofDialog: state.hashID), name: text(state.callID), instance: tags), packet: packet)
        let requests = [state.caller.cseq, state.callee.cseq].map { UInt32(String(wire: text($0))) ?? 0 }
        version.sequence = (Int64(requests[0]) + Int64(requests[1])) * 8 + Int64(state.state)
        (version.isRemoval, version.expires) = (state.state == 5, Int64(UInt32(bitPattern: state.timeout)))
        let variables = Self.records(state.variables, in: packet)
        version.variables = variables?.reduce(0) { $0 &+ Self.hash($1.name, $1.value) } ?? 0
        version.hasBoolean = variables?.contains(where: \.isBoolean) == true
        version.isUnreadable = variables == nil || Self.records(state.profiles, in: packet) == nil
        if !state.caller.cseq.isEmpty {
            version.passage = Self.hash(text(state.caller.routeSet), text(state.callee.routeSet)) | 1
        }
        return version
    }

    private static func hash(_ first: [UInt8], _ second: [UInt8]) -> UInt64 {
        SeededRandom.mix(first.span.bytes.digest &+ 31 &* second.span.bytes.digest)
    }

    /// Returns whether a contact has its names, and no key/values that would harm a server.
    static func isUsable(_ record: ContactRecord, in packet: [UInt8]) -> Bool {
        !record.aor.isEmpty && !record.contact.isEmpty
            && (try? KeyValues.checkHarm(packet.span.bytes.extracting(record.keyValues.range))) != nil
    }

    static func isOfMidRegistrar(_ record: ContactRecord, in packet: [UInt8]) -> Bool {
        record.keyValues.length > 2 && packet[record.keyValues.range].firstRange(of: midRegistrarKey) != nil
    }

    /// Returns the address of record that a packet removes with all its contacts; nil for other packets.
    func group(removedBy packet: [UInt8]) -> RecordVersion.Group? {
        guard let (kind, body, _) = message(in: packet), kind == .aorDelete else { return nil }
        return decode(AoRDelete.self, packet, body, contacts).map { Self.group($0.domain, $0.aor, in: packet) }
    }

    static func group(_ table: Text, _ aor: Text, in packet: [UInt8]) -> RecordVersion.Group {
        var name: [UInt8] = []
        writeGroup(table, aor, in: packet, to: &name)
        return RecordVersion.Group(kind: .contact, name: name)
    }

    /// Replaces `name` by that of the group of a contact.
    static func writeGroup(_ table: Text, _ aor: Text, in packet: [UInt8], to name: inout [UInt8]) {
        name.removeAll(keepingCapacity: true)
        name.reserveCapacity(table.range.count + 1 + aor.range.count)
        name += packet[table.range]
        name.append(0)
        name += packet[aor.range]
    }

    private static func group(ofDialog number: Int32) -> RecordVersion.Group {
        RecordVersion.Group(kind: .dialog, name: [UInt8](littleEndian: number))
    }

    /// Returns the variables or the profiles of a dialog; nil if they cannot be read.
    static func records(_ text: Text, in packet: [UInt8]) -> [DialogText.Record]? {
        DialogText.records(inAnyForm: Array(packet[text.range]))
    }

    /// Returns a dialog with the variable or the CSeq that a packet changes; nil if it changes none.
    /// - Parameter candidates: returns the known dialogs of a group.
    func dialog(
        amendedBy packet: [UInt8], among candidates: (RecordVersion.Group) -> [RecordVersion]
    ) -> RecordVersion? {
        guard let (kind, body, _) = message(in: packet) else { return nil }
        let value = kind == .dialogValue ? decode(DialogValue.self, packet, body, dialogs) : nil
        let cseq = kind == .dialogCSeqUpdate ? decode(DialogCSeqUpdate.self, packet, body, dialogs) : nil
        guard let number = value?.hashID ?? cseq?.hashID, let callID = value?.callID ?? cseq?.callID,
            case let name = Array(packet[callID.range]),
            let known = candidates(Self.group(ofDialog: number)).first(where: { $0.key.name == name }),
            let former = dialog(in: known.packet), let old = Self.records(former.variables, in: known.packet)
        else { return nil }
        var (message, texts) = (DialogUpdated(), known.packet)
        message.content = former
        if let value {
            let name = Array(packet[value.variable.range])
            let content = value.valueType == 1 ? Array(packet[value.text.range]) : Array("\(value.integer)".utf8)
            // The type 0 deletes a variable. An unknown type makes the text unreadable, and so the call unknown.
            let type = UInt8(clamping: min(value.valueType.magnitude, 9))
            let new =
                old.filter { $0.name != name } + (type == 0 ? [] : [.init(name: name, type: type, value: content)])
            // A donor repeats values during each sync (DL-38).
            guard Set(new) != Set(old) else { return nil }
            texts += DialogText.write(new, for: release)
            message.content.variables = Text(known.packet.count..<texts.count)
        } else if let cseq, texts[former.fromTag.range] == packet[cseq.legTag.range] {
            message.content.caller.generatedCSeq = cseq.generatedCSeq
        } else if let cseq {
            message.content.callee.generatedCSeq = cseq.generatedCSeq
        }
        return encode(message, dialogs, texts).flatMap(version)
    }

    /// Returns the records in all packets of syncs; nil if one cannot be read.
    package func versions(inSync packets: [[UInt8]]) -> [RecordVersion]? {
        var all: [RecordVersion] = []
        for packet in packets {
            guard let versions = versions(inSync: packet) else { return nil }
            all += versions
        }
        return all
    }

    /// Returns the records in a packet of a sync; nil if it is damaged, or of a release that cannot be healed.
    package func versions(inSync packet: [UInt8]) -> [RecordVersion]? {
        guard let content = SyncContent(packet, sentWith: messages) else { return nil }
        let capability = content.capability
        var versions: [RecordVersion] = []
        for chunk in content.chunks.lazy.map({ Array(packet[$0]) }) {
            let single: [UInt8]?
            switch capability {
            case CapabilityName.contacts:
                guard let layout = ReplicationLayouts.contact(ofVersion: content.dataVersion),
                    let message = decode(ContactSyncChunk.self, chunk, chunk.indices, layout)
                else { return nil }
                single = self.packet(of: message, in: chunk, layout)
            case CapabilityName.dialogs:
                guard let message = decode(DialogCreated.self, chunk, chunk.indices, dialogs) else { return nil }
                single = encode(message, dialogs, chunk)
            case Self.cacheCapability:
                guard let packet = self.packet(ofCacheChunk: chunk) else { return nil }
                single = packet
            default:
                guard let gateway = Gateway.listed(in: chunk, of: capability) else { return nil }
                single = packets(setting: gateway).last
            }
            if let version = single.flatMap(version), !version.isRemoval { versions.append(version) }
        }
        return versions
    }

    /// Returns the packet that inserts the contact of a chunk; nil for the chunk of an address of record.
    func packet(of chunk: ContactSyncChunk, in bytes: [UInt8], _ layout: ContactLayout) -> [UInt8]? {
        chunk.kind == 0 ? nil : encode(chunk.contact, layout, bytes)
    }

    /// Returns a CAP_UPDATE that a node has made itself; nil for other packets.
    /// - Parameter node: nil for any node.
    func update(in packet: [UInt8], by node: Int32?) -> CapabilityUpdate? {
        guard let (kind, body, _) = message(in: packet), kind == .capabilityUpdate,
            let update = decode(CapabilityUpdate.self, packet, body, sync),
            node == nil || update.origin.source == node
        else { return nil }
        return update
    }

    /// Returns whether a packet has the counts of profiles or pipes of a node.
    func hasCounts(_ packet: [UInt8], of node: Int32) -> Bool {
        guard let (kind, _, header) = message(in: packet), kind == .profileCounters || kind == .pipeCounters,
            let trailer = try? Routing(trailerOf: packet.span.bytes, header: header)
        else { return false }
        return (trailer.cluster, trailer.source, trailer.destinationCluster) == (routing.cluster, node, nil)
    }

    // MARK: Writing

    /// Returns the counts of a node as that node would send them to the own server (HE-20); nil for other packets.
    func packet(passingCounts packet: [UInt8], of node: Int32) -> [UInt8]? {
        hasCounts(packet, of: node) ? packet.dropLast(4) + [UInt8](littleEndian: routing.destination) : nil
    }

    /// Reads a SYNC_END of contacts or dialogs that goes to a node.
    func endOfSync(in packet: [UInt8], for node: Int32) -> (kind: RecordVersion.Kind, donor: Int32, chunks: Int32)? {
        let bytes = packet.span.bytes
        guard let (message, _, header) = message(in: packet), message == .syncEnd,
            let opened = try? OpenedPacket(bytes, header), let path = opened.routing, path.destination == node,
            path.cluster == routing.cluster, let end = try? SyncEnd(decoding: opened, in: sync), end.chunkCount > 0
        else { return nil }
        let kinds: [String?: RecordVersion.Kind] = [CapabilityName.contacts: .contact, CapabilityName.dialogs: .dialog]
        return kinds[end.capability.string(in: bytes)].map { ($0, path.source, end.chunkCount) }
    }

    /// Returns the packet that completes a failed sync (HE-23).
    /// - Parameter chunks: the number of chunks that the server has received.
    func packet(endingSyncOf capability: String, chunks: Int32) -> [UInt8]? {
        var end = SyncEnd()
        (end.capability, end.chunkCount) = (Text(0..<capability.utf8.count), chunks)
        return encode(end, sync, Array(capability.utf8))
    }

    func encode<M: Message>(_ message: M, _ layout: M.Layout, _ texts: [UInt8]) -> [UInt8]? {
        message.packet(in: layout, texts: texts, routing: routing)
    }
}

extension ContactRecord {
    /// The values of ``RecordVersion/sequence`` and ``RecordVersion/modified``.
    var sequence: Int32 { max(cseq, 0) }
    var modified: Int64 { Int64(min(lastModified, 1 << 40)) }
}
