public import BINMessages
public import BINReplica
public import BINWire

// Jobs that concern all records of a node: comparing its contacts, reading its dialogs, and sending it everything.

extension Relay {
    enum Job: Sendable {
        case reading(Reading)
        /// A read of the follower, which replaces the records of the relay.
        case fetching(Subject, from: Int32, since: Int64)

        var node: Int32 {
            switch self {
            case .reading(let reading): reading.node
            case .fetching(_, let id, _): id
            }
        }

        var subject: Subject { if case .fetching(let subject, _, _) = self { subject } else { .contacts } }

        var since: Int64 {
            switch self {
            case .reading(let reading): reading.since
            case .fetching(_, _, let since): since
            }
        }
    }

    /// The comparison of the relay's contacts with those of a node.
    struct Reading: Sendable {
        let node: Int32
        /// When the last packet arrived, in monotonic nanoseconds.
        var since: Int64
        /// Whether contacts that only this node has are added to the relay.
        let imports: Bool
        /// The follower's number of gaps at the start. A later gap makes the result useless.
        let gaps: Int
        /// The serial numbers of the contacts that the node has, and of those that changed meanwhile.
        var seen: Set<UInt64> = []
        var repairs: [RelayedNode.Repair] = []
        var check = RelayCheck()
    }

    /// How long a node may wait for records before it gets them unasked: if it can ask only nodes that it cannot read,
    /// and otherwise.
    private static let patience: (short: Int64, long: Int64) = (2 * second, 20 * second)
    /// The pause for a node that stays unsynced after two pushes. Each push makes the node hold back all changes (CL-95).
    private static let stuckPause = 600 * second
    private static let jobTimeout = 60 * second

    /// Removes expired records, and begins the next job if one is due. Call this every 200 ms.
    public mutating func tick(at now: Instant) {
        follower.advance(to: now.replicaTime, uptime: .nanoseconds(now.nanoseconds))
        sendPipes(at: now)
        if let job, now.nanoseconds - job.since > Relay.jobTimeout {
            readingEnded(job.subject, isComplete: false, at: now)
        }
        if job == nil { recover(at: now) }
        guard gap == nil else { return }
        // A node that waits for records must not wait for the comparison of another one.
        while let (subject, id) = nextReceiver(at: now) {
            nodes[id]?.pushes[subject] = now.nanoseconds
            // The dropped packets are older than the sync. The node gets those about other records as repairs.
            if subject == .contacts, nodes[id]?.packets.count ?? 0 > 0 {
                nodes[id]?.packets.removeAll()
                nodes[id]?.lacksDialogs = true
            }
            actions.append(.push(subject, to: id))
        }
        guard job == nil else { return }
        if let (id, isImported) = nextDonor(at: now) {
            let gaps = follower.gapCount(of: .contact)
            job = .reading(Reading(node: id, since: now.nanoseconds, imports: isImported, gaps: gaps))
            actions.append(.read(.contacts, from: id))
        } else {
            updateCompleteness(at: now)
        }
    }

    /// The node whose records the relay is waiting for.
    package func donor(of subject: Subject) -> Int32? { job?.subject == subject ? job?.node : nil }

    /// Ends a request that its node will not answer.
    mutating func abandonJob(at now: Instant) {
        if case .fetching(let subject, let id, _)? = job { fetchEnded(subject, from: id, isComplete: false, at: now) }
        job = nil
    }

    // MARK: Sending all records

    /// Returns a node that needs all records, because it can read those of no other node or got none for a long time.
    private func nextReceiver(at now: Instant) -> (Subject, Int32)? {
        guard isActive, isComplete else { return nil }
        for node in nodes.values.sorted(by: { $0.id < $1.id }) where node.isReachable {
            for subject in Subject.allCases {
                guard let state = node.syncs[subject], !state.isSynced else { continue }
                if let start = node.pushes[subject], now.nanoseconds - start <= Relay.jobTimeout { continue }
                let donors = nodes.values.filter { $0.isSynced(subject) }
                let readsAll = donors.allSatisfy {
                    let reads = understanding(from: $0.release, to: node.release)
                    return subject == .contacts ? reads.readsContactSyncs : reads.readsDialogSyncs
                }
                let patience = donors.isEmpty || !readsAll ? Relay.patience.short : Relay.patience.long
                let pause = state.completePushes < 2 ? patience : Relay.stuckPause
                if now.nanoseconds - state.since >= pause { return (subject, node.id) }
            }
        }
        return nil
    }

    /// Returns the sync chunks with all records of a kind for a node; nil if its release has no syncs, or they may be stale.
    public func chunks(_ subject: Subject, for id: Int32, at now: Instant) -> ReplicaChunks? {
        guard let node = nodes[id], gap == nil else { return nil }
        let flags = flags
        return try? ReplicaChunks(of: subject, in: replica, for: node.release, at: now.replicaTime) {
            flags.complete(&$0.branchFlags)
        }
    }

    /// Call this when a node has received all records unasked, or when sending them failed.
    public mutating func pushEnded(_ subject: Subject, to id: Int32, isComplete: Bool, at now: Instant) {
        guard nodes[id]?.pushes.removeValue(forKey: subject) != nil else { return }
        // The node announces soon that it is synced. Otherwise it gets the records again.
        nodes[id]?.syncs[subject]?.since = now.nanoseconds
        guard isComplete else { return }
        nodes[id]?.syncs[subject]?.completePushes += 1
        actions.append(.event(.pushed(subject, to: id)))
    }

    // MARK: Comparing contacts

    /// Returns the next node whose contacts must be compared. Nodes that can read the packets of all others come first,
    /// because they have all contacts. Without such a node, the contacts of all nodes count.
    private func nextDonor(at now: Instant) -> (id: Int32, isImported: Bool)? {
        // A relay that does not translate only needs to read each node once.
        guard isActive || !isComplete else { return nil }
        let readers = nodes.values.filter { $0.isSynced(.contacts) }.map { node in
            (node: node, readsAll: readsAll(node))
        }
        let due = readers.filter { ($0.node.checkDueAt ?? .max) <= now.nanoseconds && $0.node.waiting == 0 }
        let next = due.min { ($0.readsAll ? 0 : 1, $0.node.id) < ($1.readsAll ? 0 : 1, $1.node.id) }
        return next.map { ($0.node.id, $0.readsAll || doubts.trustsAll || !readers.contains(where: \.readsAll)) }
    }

    func readsAll(_ node: RelayedNode) -> Bool {
        nodes.values.allSatisfy { understanding(from: $0.release, to: node.release).readsContacts }
    }

    /// Processes a sync packet that the caller requested from a node.
    /// - Returns: the number of chunks that are not empty; nil if the packet cannot be read.
    public mutating func readPart(_ bytes: RawSpan, _ header: PacketHeader, at now: Instant) -> Int? {
        if let job { detectRelease(of: job.node, bytes, header) }
        guard let job, let release = nodes[job.node]?.release else { return nil }
        guard case .reading(var reading) = job else {
            self.job = .fetching(job.subject, from: job.node, since: now.nanoseconds)
            follower.releases.stated[job.node] = release
            follower.read(bytes, header, of: job.subject == .contacts ? .contact : .dialog, from: job.node)
            // A read that a gap has made useless applies nothing, and is repeated in any case.
            return changes.appliedChunks(of: changes.changes.count)
        }
        guard let chunks = changes(in: bytes, header, from: release) else { return nil }
        guard reading.gaps == follower.gapCount(of: .contact) else { return chunks.count }
        var imported: [Contact] = []
        // Without this, changes of `reading` would copy its set.
        self.job = nil
        reading.since = now.nanoseconds
        for case .contactSynced(let contact) in chunks {
            guard contact.isValid(at: now.replicaTime.seconds) else { continue }
            reading.check.contacts += 1
            if let handle = find(contact) {
                reading.seen.insert(handle.serial)
                let age = compare(contact, handle)
                if age < 0 {
                    if isSettled(handle, at: now) { reading.check.outdated += 1 }
                    reading.repairs.append(.contact(handle))
                } else if age > 0 {
                    imported.append(contact)
                }
            } else if deletions.covers(contact) {
                reading.check.surplus += 1
                reading.repairs.append(.deletion(contact.key))
            } else if reading.imports {
                imported.append(contact)
            }
        }
        self.job = .reading(reading)
        for contact in imported { add(contact, from: reading.node, release, at: now) }
        if imported.contains(where: { doubts.trustsAll || Relay.isSettled($0.lastModified, at: now) }) {
            // Nodes that were compared before may lack these contacts, too.
            for id in nodes.keys where id != reading.node && nodes[id]?.check != nil {
                nodes[id]?.checkDueAt = now.nanoseconds + Relay.second
            }
        }
        return chunks.count
    }

    /// Returns whether the last change of a contact is so old that every server must have received it.
    private func isSettled(_ handle: ContactHandle, at now: Instant) -> Bool {
        Relay.isSettled(replica.contacts.contact(handle)?.lastModified ?? 0, at: now)
    }

    private static func isSettled(_ lastModified: UInt64, at now: Instant) -> Bool {
        // The time comes from a peer, so it takes part in no arithmetic.
        lastModified < max(now.replicaTime.seconds, 3) - 3
    }

    /// Returns the contact of the relay with the same AoR and URI, preferably with the same Call-ID.
    func find(_ contact: Contact) -> ContactHandle? {
        guard let aor = replica.contacts.addressOfRecord(contact.aor.name, domain: contact.aor.domain) else {
            return nil
        }
        let uri = contact.uri.wireBytes
        let callID = contact.callID.wireBytes
        var found: ContactHandle?
        for handle in replica.contacts.contacts(of: aor) {
            guard let view = replica.contacts.contact(handle), view.uri.isEqual(uri) else { continue }
            if view.callID.isEqual(callID) { return handle }
            found = handle
        }
        return found
    }

    /// Compares the age of a node's contact with that of the relay: below 0 if the node has an older state.
    private mutating func compare(_ contact: Contact, _ handle: ContactHandle) -> Int {
        guard let own = replica.contacts.exactCopy(of: handle) else { return 0 }
        guard own.callID == contact.callID else {
            // CSeqs of different calls cannot be compared.
            return contact.lastModified > own.lastModified ? 1 : contact.lastModified < own.lastModified ? -1 : 0
        }
        guard own.cseq == contact.cseq else { return contact.cseq < own.cseq ? -1 : 1 }
        learn(own.branchFlags, contact.branchFlags)
        return 0
    }

    /// Learns which bits and names belong together, if one node sent bits and the other one names.
    private mutating func learn(_ first: BranchFlags, _ second: BranchFlags) {
        let bits = first.bits != 0 ? first.bits : second.bits
        let names = first.names.isEmpty ? second.names : first.names
        guard first.names.isEmpty != second.names.isEmpty, bits != 0 else { return }
        let before = flags
        if !flags.learn(bits: bits, names: names), !before.isContradicted {
            actions.append(.event(.flagsDiffer(bits: bits, names: names)))
        }
        guard flags != before else { return }
        // Contacts that could not be translated before can now be sent. Those that still cannot are noted again.
        unknownFlags = []
        hasUnnamedFlags = false
        for id in nodes.keys where nodes[id]?.isSynced(.contacts) == true {
            nodes[id]?.refused = 0
            nodes[id]?.checkDueAt = 0
        }
    }

    /// Adds a contact of a node to the relay.
    private mutating func add(_ contact: Contact, from id: Int32, _ release: Release, at now: Instant) {
        let routing = Routing(cluster: configuration.cluster, source: id, destination: configuration.node)
        guard var producer = try? ReplicationProducer(for: release, routing: routing),
            let packet = try? producer.update(contact),
            let header = unsafe try? PacketHeader(datagram: packet.span.bytes, framing: release.framing)
        else { return }
        unsafe apply(packet.span.bytes, header, of: .contact, from: id, release, at: now)
    }

    /// Call this when a node has sent all records, or when reading them failed.
    public mutating func readingEnded(_ subject: Subject, isComplete: Bool, at now: Instant) {
        switch (subject, job) {
        case (_, .fetching(subject, let donor, _)):
            job = nil
            fetchEnded(subject, from: donor, isComplete: isComplete, at: now)
        case (.contacts, .reading(let reading)):
            job = nil
            // The comparison stays due.
            guard reading.gaps == follower.gapCount(of: .contact) else { return }
            if isComplete {
                finish(reading, at: now)
            } else {
                nodes[reading.node]?.failedReadings += 1
                nodes[reading.node]?.checkDueAt = now.nanoseconds + 2 * Relay.second
            }
        default: break
        }
        updateCompleteness(at: now)
    }

    private mutating func finish(_ reading: Reading, at now: Instant) {
        var reading = reading
        for handle in replica.contacts.registered(at: UInt64(clamping: now.unixSeconds))
        where !reading.seen.contains(handle.serial) {
            if isSettled(handle, at: now) { reading.check.missing += 1 }
            reading.repairs.append(.contact(handle))
        }
        nodes[reading.node]?.check = reading.check
        nodes[reading.node]?.failedReadings = 0
        failedDialogDonors.remove(reading.node)
        if reading.check.missing == 0 { doubts.restarted.remove(reading.node) }
        if nodes.values.allSatisfy({ !$0.isSynced(.contacts) || $0.check != nil }) { doubts.trustsAll = false }
        if let node = nodes[reading.node], node.lacksDialogs { repairDialogs(of: node) }
        actions.append(.event(.checked(reading.node, reading.check)))
        // After repairs, a second comparison shows whether they have arrived.
        nodes[reading.node]?.checkDueAt = reading.check.hasDifferences ? now.nanoseconds + 5 * Relay.second : nil
        if isActive, !reading.repairs.isEmpty {
            nodes[reading.node]?.repairs += reading.repairs
            deliver(to: reading.node)
        }
    }

    private mutating func updateCompleteness(at now: Instant) {
        let synced = nodes.values.filter { $0.isSynced(.contacts) || $0.isSynced(.dialogs) }
        // A server that does not answer the relay must not keep it from helping the others.
        let areRead = synced.allSatisfy { !$0.isSynced(.contacts) || $0.check != nil || $0.failedReadings > 1 }
        let hasContacts = synced.contains { $0.check != nil || !$0.isSynced(.contacts) }
        guard !isComplete, gap == nil, areRead, hasContacts, hasDialogs || nextDialogDonor == nil else { return }
        isComplete = true
        actions.append(.announce(isComplete: true))
        updateActivity(at: now)
    }
}
