public import BINMessages
import BINReplica
public import BINWire

// Live packets and their translation.

extension Relay {
    /// Processes a packet about contacts, dialogs or pipes that the server `source` created.
    public mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from source: Int32, at now: Instant) {
        detectRelease(of: source, bytes, header)
        guard let sender = nodes[source], let opened = try? OpenedPacket(bytes, header),
            let kind = messages[sender.release, default: ReleaseMessages(sender.release)].kind(of: opened)
        else { return }
        // An AoR delete has no CSeq, so a late one could delete a new registration. It adds nothing: servers delete each
        // contact first (UL-21).
        guard kind != .aorDelete else { return }
        let name = opened.capability.validatedString()
        guard let records = Relay.kinds.first(where: { $0.capability == name }) else { return }
        apply(bytes, header, of: records, from: source, sender.release, at: now)
        guard isActive else { return }
        let receivers = nodes.values.filter { $0.id != source && $0.isReachable }
            .map { (id: $0.id, reads: understanding(from: sender.release, to: $0.release)) }
        switch kind {
        case .aorInsert, .contactInsert, .contactUpdate, .contactDelete:
            let misled = receivers.filter { !$0.reads.readsContacts }
            guard !misled.isEmpty, let change = changes(in: bytes, header, from: sender.release)?.first else { return }
            for (id, reads) in misled { queue(change, for: id, replacing: reads.misreadsContacts, at: now) }
        case .dialogCreated, .dialogUpdated, .dialogValue:
            let hasBoolean = changedDialogs.contains(where: \.dialog.hasBooleanVariable)
            let misled = receivers.filter { _, reads in
                let readsLayout = kind == .dialogValue ? reads.readsDialogValues : reads.readsDialogs
                return !readsLayout || hasBoolean && !reads.readsBooleans
            }
            queueDialogs(for: misled.map(\.id), at: now)
        case .dialogCSeqUpdate: queueDialogs(for: receivers.filter { !$0.reads.readsDialogCSeqs }.map(\.id), at: now)
        case .dialogDeleted:
            queueDialogs(for: receivers.filter { !$0.reads.readsDialogDeletions }.map(\.id), at: now)
        default: break
        }
    }

    /// Decodes a packet of a release; nil if this fails.
    mutating func changes(in bytes: RawSpan, _ header: PacketHeader, from release: Release) -> [ReplicationChange]? {
        if consumers[release] == nil {
            consumers[release] = ReplicationConsumer(release: release)
            consumers[release]?.keepsAllBytes = true
        }
        let events = try? consumers[release]?.events(of: bytes, header)
        return events?.map(\.change).filter { $0 != .contactSyncBegan }
    }

    /// Applies a packet to the replica. ``changes`` then has the result.
    mutating func apply(
        _ bytes: RawSpan, _ header: PacketHeader, of kind: ClusterRecord.Kind, from source: Int32, _ release: Release,
        at now: Instant
    ) {
        if replica.time.seconds != now.replicaTime.seconds {
            follower.advance(to: now.replicaTime, uptime: .nanoseconds(now.nanoseconds))
        }
        let gaps = follower.gapCount(of: kind)
        follower.receive(bytes, header, of: kind, from: source, in: release)
        if let subject = kind.subject, follower.gapCount(of: kind) != gaps {
            doubts.unheard[subject, default: []].insert(source)
        }
        for change in changes.changes {
            guard case .contact(let handle?, _) = change.subject else { continue }
            if change.action == .deleted {
                guard let contact = replica.contacts.exactCopy(of: handle) else { continue }
                deletions.insert(contact.key, at: now.nanoseconds)
            } else if case .reading(var reading)? = job {
                // Without this, the assignment below would copy the set.
                job = nil
                reading.seen.insert(handle.serial)
                job = .reading(reading)
            }
        }
    }

    // MARK: Queues

    private mutating func append(_ packet: [UInt8], for id: Int32, at now: Instant) {
        nodes[id]?.packets.append(packet)
        if let node = nodes[id], node.packets.count > configuration.queueLimit {
            nodes[id]?.packets.removeAll()
            nodes[id]?.lacksDialogs = true
            nodes[id]?.checkDueAt = now.nanoseconds + 5 * Relay.second
        }
        deliver(to: id)
    }

    /// Tells the caller that packets wait for a node, unless it is already sending some.
    mutating func deliver(to id: Int32) {
        guard nodes[id]?.isDelivering == false else { return }
        nodes[id]?.isDelivering = true
        actions.append(.deliver(to: id))
    }

    /// Returns the next packet for a node, without a trailer; nil if none waits.
    public mutating func nextPacket(for id: Int32, at now: Instant) -> [UInt8]? {
        if let packet = nodes[id]?.packets.popFirst() { return packet }
        if gap != nil, nodes[id]?.repairs.isEmpty == false { deliveryFailed(to: id, at: now) }
        while let repair = nodes[id]?.repairs.popLast() {
            let packet: [UInt8]?
            switch repair {
            case .deletion(let key): packet = translation(of: .contactDeleted(key), for: id, at: now)
            case .dialog(let handle):
                packet = replica.dialogs.dialog(handle).flatMap { translation(of: $0, isDeleted: false, for: id) }
            case .contact(let handle):
                let isValid = replica.contacts.contact(handle)?.isValid(at: UInt64(clamping: now.unixSeconds)) ?? false
                guard isValid, let contact = replica.contacts.exactCopy(of: handle) else { continue }
                // Unlike an insert, an update also replaces a contact with the same CSeq (UL-34).
                packet = translation(of: .contactUpdated(contact), for: id, at: now)
            }
            if let packet { return packet }
        }
        nodes[id]?.isDelivering = false
        return nil
    }

    /// Call this if packets could not be sent to a node.
    public mutating func deliveryFailed(to id: Int32, at now: Instant) {
        nodes[id]?.packets.removeAll()
        nodes[id]?.repairs = []
        nodes[id]?.lacksDialogs = true
        if nodes[id]?.isSynced(.contacts) == true { nodes[id]?.checkDueAt = now.nanoseconds + Relay.second }
    }

    // MARK: Contacts

    /// - Parameter replaces: whether the node has already stored wrong values with the same CSeq.
    private mutating func queue(_ change: ReplicationChange, for id: Int32, replacing replaces: Bool, at now: Instant) {
        var change = change
        if replaces, case .contactInserted(let contact) = change { change = .contactUpdated(contact) }
        if let packet = translation(of: change, for: id, at: now) { append(packet, for: id, at: now) }
    }

    /// Returns a packet in the layout of a node; nil if its release cannot represent the change.
    private mutating func translation(of change: ReplicationChange, for id: Int32, at now: Instant) -> [UInt8]? {
        produce(for: id) { relay, producer throws(ProductionFailure) in
            switch change {
            case .aorInserted(let record): try producer.insert(record)
            case .contactDeleted(let key): try producer.delete(key)
            case .contactInserted(var contact):
                relay.translate(&contact.branchFlags, at: now) ? try producer.insert(contact) : nil
            case .contactUpdated(var contact):
                relay.translate(&contact.branchFlags, at: now) ? try producer.update(contact) : nil
            default: nil
            }
        }
    }

    /// Returns a packet for a node without its trailer; nil if `body` returns nil or fails. Both are counted.
    private mutating func produce(
        for id: Int32, _ body: (inout Relay, inout ReplicationProducer) throws(ProductionFailure) -> [UInt8]?
    ) -> [UInt8]? {
        guard let node = nodes[id] else { return nil }
        let routing = Routing(cluster: configuration.cluster, source: configuration.node, destination: id)
        do throws(ProductionFailure) {
            var producer = try ReplicationProducer(for: node.release, routing: routing)
            if let packet = try body(&self, &producer) { return try? Routing.removed(from: packet) }
        } catch {}
        nodes[id]?.refused += 1
        return nil
    }

    /// Adds the missing form of branch flags. Returns false if their order is unknown.
    private mutating func translate(_ flags: inout BranchFlags, at now: Instant) -> Bool {
        if self.flags.complete(&flags) { return true }
        if flags.names.isEmpty { hasUnnamedFlags = true }
        unknownFlags.formUnion(flags.names.filter { self.flags.bits[$0] == nil })
        // Another comparison can show which flags belong together.
        guard !self.flags.isGiven else { return false }
        for id in nodes.keys where nodes[id]?.isSynced(.contacts) == true && nodes[id]?.checkDueAt == nil {
            nodes[id]?.checkDueAt = now.nanoseconds + 10 * Relay.second
        }
        return false
    }

    // MARK: Dialogs

    /// The dialogs that the last packet changed.
    private var changedDialogs: [(dialog: Dialog, isDeleted: Bool)] {
        changes.changes.compactMap { change in
            guard case .dialog(let handle?) = change.subject, let dialog = replica.dialogs.dialog(handle) else {
                return nil
            }
            if case .ignored = change.action { return nil }
            return (dialog, change.action == .deleted)
        }
    }

    /// Sends the dialog that the last packet changed to nodes that could not read the packet.
    private mutating func queueDialogs(for ids: [Int32], at now: Instant) {
        guard !ids.isEmpty else { return }
        for (dialog, isDeleted) in changedDialogs {
            for id in ids {
                guard let packet = translation(of: dialog, isDeleted: isDeleted, for: id) else { continue }
                append(packet, for: id, at: now)
            }
        }
    }

    private mutating func translation(of dialog: Dialog, isDeleted: Bool, for id: Int32) -> [UInt8]? {
        produce(for: id) { _, producer throws(ProductionFailure) in
            isDeleted
                ? try producer.delete(dialog.state, texts: dialog.texts)
                : try producer.update(
                    dialog.state, texts: dialog.texts, variables: dialog.variables, profiles: dialog.profileRecords)
        }
    }

    /// Sends all dialogs to a node that has just synced them, if it may lack some of them, or their variables
    /// and profiles.
    mutating func repairDialogs(of node: RelayedNode) {
        let isLossy =
            node.lacksDialogs
            || nodes.values.contains { !understanding(from: $0.release, to: node.release).readsDialogs }
            || lacksBooleans(node)
        guard isActive, isLossy, replica.dialogs.count > 0 else { return }
        guard gap == nil else {
            nodes[node.id]?.lacksDialogs = true
            return
        }
        nodes[node.id]?.lacksDialogs = false
        let handles = replica.dialogs.handles
        nodes[node.id]?.repairs += handles.map { .dialog($0) }
        deliver(to: node.id)
    }

    /// Returns whether a sync from another server may have had Boolean variables that a node cannot read.
    private func lacksBooleans(_ node: RelayedNode) -> Bool {
        nodes.values.contains { !understanding(from: $0.release, to: node.release).readsBooleans }
            && replica.dialogs.handles.contains { replica.dialogs.dialog($0)?.hasBooleanVariable == true }
    }

    // MARK: Pipes

    /// Sends the counts of rate-limit pipes to nodes that misread those of other servers (RL-18).
    mutating func sendPipes(at now: Instant) {
        guard isActive, replica.pipes.count > 0 else { return }
        for node in nodes.values where node.isReachable {
            let misread = Set(
                nodes.values.filter { !understanding(from: $0.release, to: node.release).readsPipes }.map(\.id))
            guard !misread.isEmpty else { continue }
            let counts = replica.pipes.records(at: now.replicaTime).compactMap { pipe -> PipeCount? in
                let count = pipe.nodes.reduce(0) { misread.contains($1.key) ? $0 + $1.value : $0 }
                guard pipe.nodes.keys.contains(where: misread.contains) else { return nil }
                return PipeCount(
                    name: pipe.name, algorithm: pipe.algorithm, limit: pipe.limit, count: Int32(clamping: count))
            }
            let routing = Routing(cluster: configuration.cluster, source: configuration.node, destination: node.id)
            if !counts.isEmpty, pipeVictims.insert(node.id).inserted {
                actions.append(.event(.pipesMisread(by: node.id)))
            }
            guard !counts.isEmpty, var producer = try? ReplicationProducer(for: node.release, routing: routing),
                let packets = try? producer.pipeCounts(counts)
            else { continue }
            for packet in packets {
                if let packet = try? Routing.removed(from: packet) { append(packet, for: node.id, at: now) }
            }
        }
    }
}
