import BINCapture
import BINMessages
import BINReplica
import BINWire

// Packets about contacts, calls, counters and gateways.

extension ClusterObserver {
    /// Returns whether the packet goes to the node that it is for, not to one that forwards it.
    func isDelivered(_ routing: Routing, _ context: Context) -> Bool {
        context.destination == nil || context.destination == routing.destination
    }

    mutating func readContact(_ packet: OpenedPacket, _ kind: MessageKind, _ context: Context) {
        guard let routing = packet.routing else { return }
        var aor = Text()
        var contact = Text()
        var stored: ContactRecord?
        switch kind {
        case .aorInsert:
            guard let insert = decode(AoRInsert.self, packet, context) else { return }
            aor = insert.aor
            noteTable(insert.domain, packet, context)
        case .aorDelete: aor = decode(AoRDelete.self, packet, context)?.aor ?? Text()
        case .contactInsert:
            guard let record = decode(ContactInsert.self, packet, context)?.record else { return }
            (aor, contact, stored) = (record.aor, record.contact, record)
        case .contactUpdate:
            guard let record = decode(ContactUpdate.self, packet, context)?.record else { return }
            noteTable(record.domain, packet, context)
            (aor, contact, stored) = (record.aor, record.contact, record)
        default:
            guard let key = decode(ContactDelete.self, packet, context) else { return }
            (aor, contact) = (key.aor, key.contact)
        }
        guard !aor.isEmpty, aor.length <= 1024, let name = try? aor.bytes(in: packet.bytes) else { return }
        let subject = name.digest
        noteChange(of: CapabilityName.contacts, context)
        registrations?.note(kind, of: subject, by: context.node, at: context.time) { name.validatedString() ?? "?" }
        switch kind {
        case .aorInsert, .contactUpdate: noteFormat(of: name, context)
        case .aorDelete: return
        default: break
        }
        guard !contact.isEmpty, let uri = try? contact.bytes(in: packet.bytes), isDelivered(routing, context) else {
            return
        }
        let key = subject ^ uri.digest &* 31
        if let map = stored?.keyValues, !map.isEmpty, !KeyValues.isReadable(packet.bytes.extracting(map.range)) {
            unusual.note(.unreadableContact, key, named: name, at: context.time)
        }
        if owners.samples(key) { noteSample(key, stored, of: name, packet, context) }
        broadcasts.note(
            BroadcastTracker.Change(
                subject: key, capability: .contacts, isRemoval: kind == .contactDelete,
                kind: kind.rawValue, cluster: context.cluster, sender: routing.source),
            to: routing.destination, isNew: context.origin.isAcknowledged, at: context.time)
    }

    /// Notes who changes a contact, and what its fields tell about that node.
    /// - Parameter record: nil for a removal.
    private mutating func noteSample(
        _ key: UInt64, _ record: ContactRecord?, of aor: RawSpan, _ packet: OpenedPacket, _ context: Context
    ) {
        guard let record else {
            return owners.noteRemoval(of: key, by: context.node, at: context.time) { aor.validatedString() ?? "?" }
        }
        func digest(_ text: Text) -> UInt64 { (try? text.bytes(in: packet.bytes))?.digest ?? 0 }
        let form = ContactOwners.Form(cseq: record.cseq, route: digest(record.socket) &* 31 ^ digest(record.received))
        let isRegistration = owners.noteStore(
            of: key, form, expires: record.expires, by: context.node, at: context.time
        ) { aor.validatedString() ?? "?" }
        guard isRegistration else { return }
        update(context.node) { $0.noteClock(record.lastModified, at: context.time) }
        guard let socket = record.socket.name(in: packet.bytes), !socket.isEmpty else { return }
        let value = socket.contains(":") ? "no tag" : "the tag \(socket)"
        settings.note(value, of: .socket(cluster: context.cluster), on: context.node, at: context.time)
    }

    private mutating func noteTable(_ table: Text, _ packet: OpenedPacket, _ context: Context) {
        guard let name = table.name(in: packet.bytes) else { return }
        settings.note(name, of: .table(cluster: context.cluster), on: context.node, at: context.time)
    }

    private mutating func noteReport(of capability: String, hasCounts: Bool, _ packet: OpenedPacket, _ context: Context)
    {
        guard let routing = packet.routing, isDelivered(routing, context) else { return }
        settings.noteReport(
            of: capability, hasCounts: hasCounts, on: NodePair(context.node, routing.destination), at: context.time)
    }

    /// Notes that a node sends data of a capability which it has called not synced.
    private mutating func noteChange(of capability: String, _ context: Context) {
        guard hasUnsynced, nodes[context.node]?.capabilities[capability]?.wasWithdrawn == true else { return }
        nodes[context.node]?.lastChanges[capability] = context.time
    }

    /// Notes whether a node names its phones with or without a domain.
    private mutating func noteFormat(of aor: RawSpan, _ context: Context) {
        let hasDomain = (0..<aor.byteCount).contains { aor.uint8(uncheckedAt: $0) == UInt8(ascii: "@") }
        update(context.node) { node in
            let example = node.aors.exampleTime == nil ? aor.validatedString() : nil
            if hasDomain { node.aors.withDomain += 1 } else { node.aors.plain += 1 }
            if let example { (node.aors.example, node.aors.exampleTime) = (example, context.time) }
        }
    }

    mutating func readDialog(_ packet: OpenedPacket, _ kind: MessageKind, _ context: Context) {
        guard let routing = packet.routing else { return }
        var callID = Text()
        switch kind {
        case .dialogDeleted: callID = decode(DialogDeleted.self, packet, context)?.callID ?? Text()
        default:
            let created = kind == .dialogCreated ? decode(DialogCreated.self, packet, context)?.content : nil
            guard let dialog = created ?? decode(DialogUpdated.self, packet, context)?.content else { return }
            callID = dialog.callID
            if created != nil {
                update(context.node) { $0.noteClock(UInt64(UInt32(bitPattern: dialog.startTime)), at: context.time) }
            }
            if let call = call(dialog, packet.bytes, context) {
                if created != nil {
                    calls.noteCreation(of: call, on: context.node, at: context.time)
                } else if call.tag != nil {
                    calls.forget(call.id, hasEnded: false)
                }
            }
            for text in [dialog.caller.socket, dialog.callee.socket] {
                guard let socket = text.name(in: packet.bytes), !socket.isEmpty else { continue }
                update(context.node) { node in
                    if node.dialogSockets[socket] != nil {
                        node.dialogSockets[socket]?.count += 1
                    } else if node.dialogSockets.count < 64 {
                        node.dialogSockets[socket] = ObservedCluster.SocketUse(first: context.time)
                    }
                }
            }
        }
        guard !callID.isEmpty, let id = try? callID.bytes(in: packet.bytes), isDelivered(routing, context) else {
            return
        }
        noteChange(of: CapabilityName.dialogs, context)
        if kind == .dialogDeleted { calls.forget(id.digest, hasEnded: true) }
        broadcasts.note(
            BroadcastTracker.Change(
                subject: id.digest, capability: .dialogs, isRemoval: kind == .dialogDeleted, kind: kind.rawValue,
                cluster: context.cluster, sender: routing.source),
            to: routing.destination, isNew: context.origin.isAcknowledged, at: context.time)
    }

    mutating func readDialogValue(_ packet: OpenedPacket, _ context: Context) {
        guard let value = decode(DialogValue.self, packet, context),
            value.valueType == DialogText.Record.booleanType, let callID = try? value.callID.bytes(in: packet.bytes)
        else { return }
        unusual.note(.booleanVariable, callID.digest, named: callID, at: context.time)
    }

    /// Returns the tag and the profiles of a call, and notes unusual variables. Returns nil unless all can be read.
    private mutating func call(_ dialog: DialogState, _ bytes: RawSpan, _ context: Context) -> CallCounts.Call? {
        guard let callID = try? dialog.callID.bytes(in: bytes) else { return nil }
        func records(_ text: Text) -> [DialogText.Record]? {
            text.isEmpty ? [] : DialogText.records(inAnyForm: bytes.extracting(text.range).array)
        }
        guard let variables = records(dialog.variables), let profiles = records(dialog.profiles) else {
            unusual.note(.unreadableCall, callID.digest, named: callID, at: context.time)
            return nil
        }
        if variables.contains(where: \.isBoolean) {
            unusual.note(.booleanVariable, callID.digest, named: callID, at: context.time)
        }
        func name(_ bytes: [UInt8]) -> String { String(decoding: bytes.prefix(256), as: UTF8.self) }
        let tag = variables.first { $0.name.elementsEqual("dlgX_shtag".utf8) }
        let shared = profiles.map { DialogProfile.split($0.name) }.filter { $0.suffix == "/b" }
        return CallCounts.Call(
            id: callID.digest, tag: tag.map { "\(name($0.value))/\(context.cluster)" },
            profiles: shared.map { name($0.name) }, start: dialog.startTime)
    }

    mutating func readPipes(_ packet: OpenedPacket, _ context: Context) {
        guard let message = decode(PipeCounters.self, packet, context) else { return }
        noteReport(of: CapabilityName.pipes, hasCounts: message.pipes.contains { $0.counter > 0 }, packet, context)
        let link = NodePair(context.node, packet.routing?.destination ?? 0)
        for pipe in message.pipes {
            guard let name = pipe.name.name(in: packet.bytes) else { continue }
            pipes.note(pipe, named: name, link, at: context.time)
        }
    }

    mutating func readProfiles(_ packet: OpenedPacket, _ context: Context) {
        guard let counters = decode(ProfileCounters.self, packet, context)?.profiles else { return }
        noteReport(of: CapabilityName.profiles, hasCounts: counters.contains { $0.counter > 0 }, packet, context)
        for counter in counters {
            guard let name = counter.profile.name(in: packet.bytes),
                let value = try? counter.value.bytes(in: packet.bytes)
            else { continue }
            let kind = counter.hasValue == 0 ? "without values" : "with values"
            settings.note(kind, of: .profile(name), on: context.node, at: context.time)
            calls.note(counter.counter, of: name, value: value.digest, on: context.node, at: context.time)
        }
    }

    mutating func readSyncedCalls(_ packet: OpenedPacket, _ pair: NodePair, _ context: Context) {
        // Only syncs with a data version delete calls.
        guard let syncLayout = context.candidate.clustererLayout, syncLayout.syncVersion >= 2,
            let sync = decode(SyncPacket.self, packet, context),
            let layout = DialogLayout.allCases.last(where: { $0.version.map(Int32.init) == sync.dataVersion })
        else { return }
        for range in SyncChunks(of: sync, in: syncLayout, packet.bytes, holding: DialogSyncChunk.self, in: layout)
            .contents
        {
            var chunk = DialogSyncChunk()
            guard (try? chunk.decode(packet.bytes, range: range, in: layout)) != nil,
                let call = call(chunk.content, packet.bytes, context)
            else { continue }
            calls.noteSync(of: call, pair, at: context.time)
        }
    }

    mutating func readGateway(_ packet: OpenedPacket, _ context: Context) {
        guard let capability = packet.header.capability.name(in: packet.bytes) else { return }
        func text(_ text: Text) -> String { text.name(in: packet.bytes) ?? "?" }
        let report: (name: String, state: Int32)?
        if capability.hasPrefix("load_balancer") {
            report = decode(LoadBalancerStatusUpdate.self, packet, context).map {
                ("\(text($0.content.uri)) in group \($0.content.group)", $0.content.statusFlags)
            }
        } else if capability.hasPrefix("dispatcher") {
            report = decode(DispatcherStatusUpdate.self, packet, context).map {
                ("\(text($0.address)) in set \($0.set) of \(text($0.partition))", $0.state)
            }
        } else if capability.hasPrefix("drouting"), packet.header.type == 1 {
            report = decode(GatewayStatusUpdate.self, packet, context).map {
                ("the gateway \(text($0.gateway)) of \(text($0.partition))", $0.statusFlags)
            }
        } else {
            return
        }
        guard let report else { return }
        gateways.note(
            report.state, of: GatewayStates.Gateway(capability: capability, name: report.name), by: context.node,
            at: context.time)
    }
}

extension ClusterObserver {
    /// Forgets what the packets of a node have shown about its settings, because it has restarted and may have others.
    mutating func forgetSettings(of node: Int32) {
        nodes[node]?.aors = ObservedCluster.AoRFormats()
        nodes[node]?.dialogSockets = [:]
        settings.forget(node)
        pipes.forgetAlgorithms(of: node)
        calls.forgetUntagged(of: node)
    }
}
