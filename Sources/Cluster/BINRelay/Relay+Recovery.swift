import BINMessages
public import BINReplica

// The way from a gap back to a current replica.

/// What a ``Relay`` knows about its gaps.
struct RelayDoubts: Sendable {
    /// The nodes whose changes of contacts or dialogs the relay may have missed.
    var unheard: [RelayAction.Subject: Set<Int32>] = [:]
    /// The nodes that may have restarted since they last had all contacts. A contact that they lack need not have left.
    var restarted: Set<Int32> = []
    /// The nodes that the running read of contacts has still to ask.
    var witnesses: [Int32] = []
    /// The nodes that did not answer since the latest complete read.
    var silent: Set<Int32> = []
    /// Whether the contacts of all nodes count, because those that read all others have lost theirs.
    var trustsAll = false
}

extension Relay {
    /// Why the contacts or dialogs of the relay may be stale. It sends none of them to a server meanwhile.
    package var gap: ClusterGap? { follower.gap(in: [.contact, .dialog]) }

    /// Call this when packets of a server may be lost, and before each tick while the cause lasts.
    /// - Parameter id: the server; nil for all.
    public mutating func packetsMissed(of id: Int32?, _ gap: ClusterGap) {
        let ids = nodes.keys.filter { id ?? $0 == $0 }
        guard !ids.isEmpty else { return }
        for subject in Subject.allCases {
            doubts.unheard[subject, default: []].formUnion(ids)
            // The server may have restarted.
            for id in ids { nodes[id]?.syncs[subject]?.completePushes = 0 }
        }
        for id in nodes.keys where nodes[id]?.repairs.isEmpty == false {
            nodes[id]?.repairs = []
            nodes[id]?.lacksDialogs = true
            nodes[id]?.checkDueAt = 0
        }
        follower.note(gap)
    }

    /// The next server to ask for its dialogs; nil if each one has failed to send them.
    var nextDialogDonor: Int32? {
        nodes.values.filter { $0.isSynced(.dialogs) && !failedDialogDonors.contains($0.id) }.map(\.id)
            .min { (doubts.restarted.contains($0) ? 1 : 0, $0) < (doubts.restarted.contains($1) ? 1 : 0, $1) }
    }

    /// Begins the read that the follower needs. If no server knows more than the relay, keeps the replica.
    mutating func recover(at now: Instant) {
        if !hasDialogs, nextDialogDonor != nil, follower.gap(in: [.dialog]) == nil {
            follower.note(ClusterGap("the dialogs have not been read yet"), in: [.dialog])
        }
        guard nodes.values.contains(where: \.isReachable) else { return }
        for kind in follower.due where job == nil {
            guard let subject = kind.subject else {
                follower.keep(kind)
                continue
            }
            // A node that no other one reaches has passed its changes to no server.
            doubts.restarted.formUnion(nodes.values.filter { !$0.isReachable }.map(\.id))
            let hasMissed = doubts.unheard[subject]?.isSubset(of: doubts.restarted) == false
            let donors = subject == .contacts ? witnesses : [nextDialogDonor].compactMap(\.self)
            guard let donor = donors.first, subject == .contacts ? hasMissed && isComplete : hasMissed || !hasDialogs
            else {
                doubts.unheard[subject] = nil
                follower.keep(kind)
                if subject == .contacts, hasMissed { checkAll(at: now) }
                continue
            }
            doubts.witnesses = Array(donors.dropFirst())
            follower.beginReading(kind)
            fetch(subject, from: donor, at: now)
        }
    }

    /// The servers that must have every contact: they read all others, and have not restarted.
    private var witnesses: [Int32] {
        nodes.values.filter { $0.isSynced(.contacts) && readsAll($0) }.map(\.id)
            .filter { !doubts.restarted.contains($0) && !doubts.silent.contains($0) }.sorted()
    }

    private mutating func fetch(_ subject: Subject, from id: Int32, at now: Instant) {
        job = .fetching(subject, from: id, since: now.nanoseconds)
        actions.append(.read(subject, from: id))
    }

    mutating func fetchEnded(_ subject: Subject, from donor: Int32, isComplete: Bool, at now: Instant) {
        let kind: ClusterRecord.Kind = subject == .contacts ? .contact : .dialog
        guard isComplete else {
            if subject == .dialogs { failedDialogDonors.insert(donor) }
            // The last witness is asked again, because only a witness can end the doubt.
            if subject == .contacts, witnesses.count > 1 { doubts.silent.insert(donor) }
            return follower.endReading(
                kind, failure: ClusterGap("node \(donor) did not send its \(kind)s", node: donor))
        }
        if subject == .contacts, let next = doubts.witnesses.popLast() { return fetch(subject, from: next, at: now) }
        let former = replica
        follower.endReading(kind)
        guard follower.gap(in: [kind]) == nil else { return }
        doubts.unheard[subject] = nil
        // Repairs refer to the former replica.
        for id in nodes.keys { nodes[id]?.repairs = [] }
        if subject == .contacts {
            doubts.silent = []
            noteDepartures(from: former.contacts, at: now)
        } else {
            hasDialogs = true
        }
        if self.isComplete { checkAll(at: now) }
    }

    /// Notes the contacts that have left during the gap, so that servers which could not read their removal lose them too.
    private mutating func noteDepartures(from former: ContactStore, at now: Instant) {
        let before = former.registered(at: now.replicaTime.seconds)
        let gone = before.compactMap(former.exactCopy).filter { find($0) == nil }
        // So many phones do not leave. The witnesses have lost them, and other servers may still have them.
        doubts.trustsAll = !gone.isEmpty && (gone.count == before.count || gone.count > max(10, before.count / 2))
        guard !doubts.trustsAll else { return }
        for contact in gone { deletions.insert(contact.key, at: now.nanoseconds) }
    }

    private mutating func checkAll(at now: Instant) {
        for id in nodes.keys where nodes[id]?.isSynced(.contacts) == true {
            nodes[id]?.check = nil
            nodes[id]?.checkDueAt = now.nanoseconds
        }
    }
}
