package import BINMessages
package import BINWire

/// Keeps a copy of a cluster's state, knows whether it is current, and tells readers how it changes.
///
/// A source passes packets and gaps, calls ``advance(to:uptime:)`` several times a second, and reads the state of each
/// kind that is ``due``. The follower does no I/O and reads no clock. Each kind is in one of these states:
///
/// ```
///   follow ──► STALE ──── a second without a gap, ───► DUE ─── beginReading ──► READING ── endReading ──► CURRENT
///               ▲ ▲       and the donor has rested      │                        │                           │
///               │ └─────────────── gap ─────────────────┘                        │ gap or failure            │
///               │                                                                ▼                           │
///               ├──────────────────────────────── endReading ─────────────── SPOILED                         │
///               └──────────────────────────────────── gap ───────────────────────────────────────────────────┘
/// ```
///
/// Changes are applied to the copy in all states. Until it is current, a ``Recovery`` also holds them, and applies them
/// once more to the state that was read. A spoiled read runs to its end, and is discarded. ``keep(_:)`` leads to CURRENT.
///
/// Two doubts do not go this way. If changes of one contact may have overtaken each other (``ChangeOrder``), its AoR is in
/// doubt until a check: a read during which the copy stays current. And with ``setDoubt(_:of:)``, a copy is read as usual, but is not
/// called current. The same holds after a ``Suspension``.
package struct Follower: Sendable {
    package typealias Kind = ClusterRecord.Kind

    package private(set) var replica: Replica
    package var releases = SenderReleases()
    /// The memory of the changes that may wait for one reader, in bytes.
    package var queueLimit = 32 << 20
    /// The kinds that no server replicates, as far as the source knows. Their copy is empty.
    package var unshared: Set<Kind> = []
    /// Nil unless the caller publishes contacts.
    package var lapsed: LapsedContacts?
    /// Nil unless the caller looks phones up by their URIs.
    package var aorForms: AoRForms?
    /// The result of the latest packet.
    package private(set) var changes = ReplicaChanges()
    /// The number of hash buckets for dialogs on a server; nil until a read has shown it.
    package var dialogBuckets: UInt32?
    private var bucketOrder = BucketOrder()
    private var gapCounts: [Kind: Int] = [:]
    package private(set) var followed: [Kind] = []
    private var recoveries: [Kind: Recovery] = [:]
    /// The earliest times of the next reads, which keep a donor from being busy with this follower.
    private var rests: [Kind: Duration] = [:]
    private var doubts: [Kind: ClusterGap] = [:]
    private var doubted = DoubtedRecords()
    private var suspension = Suspension()
    private var isCatchingUp = false
    /// Whether the states come from lists, and not from syncs.
    private var hasLists = false
    private var queues: [Int: ChangeQueue] = [:]
    private var lastReader = 0
    private var uptime = Duration.zero
    private var clock = ChangeClock()

    package init(_ configuration: ReplicaConfiguration) {
        replica = Replica(following: configuration)
        changes.formers = [:]
    }

    /// Creates a follower of servers.
    /// - Parameters:
    ///   - release: their release; nil to detect that of each.
    ///   - matchesCallID: whether they tell contacts apart by their Call-IDs (`matching_mode` 1).
    ///   - seed: a random number for the hash tables.
    package init(release: Release?, matchesCallID: Bool = false, seed: UInt64) {
        var rules = ReplicaConfiguration(release: .newest, seed: seed)
        rules.matchingMode = matchesCallID ? .uriAndCallID : .uri
        self.init(rules)
        releases.common = release
    }

    /// Creates a follower that gets ``RelayedChanges`` instead of packets and reads.
    package init(relayedWithSeed seed: UInt64) {
        var rules = ReplicaConfiguration(release: .newest, seed: seed)
        rules.keepCountersForEver()
        self.init(rules)
        // The other copy may have begun with a list.
        hasLists = true
    }

    /// Lets reads show how the servers match contacts, unless the caller has stated it.
    ///
    /// Until one has two contacts with one URI, the copy matches by URI, as most servers do. The first contacts that this
    /// replaces are in doubt, so that a read follows.
    package mutating func findMatchingUnlessStated() {
        if replica.configuration.matchingMode == .uri { replica.guessMatching(checks: 3) }
    }

    /// Corrects a guessed matching mode by the contacts that a read has given.
    private mutating func learnMatching(from fresh: inout Replica) {
        guard let checks = replica.configuration.matchingChecks else { return }
        guard !fresh.contacts.hasReadTwins else {
            fresh.setMatchingMode(nil)
            return replica.setMatchingMode(nil)
        }
        let left = doubted.isEmpty ? checks : max(0, checks - 1)
        fresh.guessMatching(checks: left)
        replica.guessMatching(checks: left)
    }

    /// Takes the rules of the copied server. Those of its release apply from the next read on.
    /// - Parameter matching: nil if it is unknown.
    package mutating func adoptRules(of release: Release?, matching: ContactRules.MatchingMode?) {
        replica.configuration.release = release?.treatedAs ?? .newest
        replica.setMatchingMode(matching)
        recoveries[.contact]?.fresh?.setMatchingMode(matching)
    }

    // MARK: Currency

    /// Begins to keep the records of some kinds.
    package mutating func follow(_ kinds: [Kind]) {
        for kind in kinds where !followed.contains(kind) {
            followed.append(kind)
            replica.configuration.keptKinds = followed
            recoveries[kind] = Recovery(ClusterGap("the \(kind)s have not been read yet"))
        }
    }

    /// Returns why the copy of followed kinds may be wrong; nil if it is current.
    package func gap(in kinds: [Kind]) -> ClusterGap? {
        for kind in kinds { if let gap = recoveries[kind]?.gap { return gap } }
        for kind in kinds where followed.contains(kind) { if let doubt = doubts[kind] { return doubt } }
        guard isCatchingUp, kinds.contains(where: followed.contains) else { return nil }
        return ClusterGap("its process was paused, and is catching up")
    }

    /// Marks the copy as stale for a while if the ticks of its source have paused. A live source calls this before each use.
    /// - Parameter uptime: the time on a clock that is never set.
    package mutating func checkForPause(at uptime: Duration, isTick: Bool = false) {
        if isTick { suspension.tick(at: uptime) }
        guard isCatchingUp != suspension.isRecent(at: uptime) else { return }
        isCatchingUp.toggle()
        markQueues()
    }

    /// Returns why the contacts of an address of record may be wrong although the copy is current; nil if they are right.
    package func doubt(about aor: AddressOfRecord) -> ClusterGap? {
        doubted.contains(aor.name.wireBytes) ? ClusterGap("changes of two nodes may have overtaken each other") : nil
    }

    /// Returns whether the state of a followed kind was read since the latest gap.
    package func hasRead(_ kind: Kind) -> Bool { recoveries[kind]?.gap == nil }

    /// Marks a kind as stale without a new read, because its changes may not arrive. Passing nil removes the mark.
    package mutating func setDoubt(_ doubt: ClusterGap?, of kind: Kind) {
        guard doubts[kind] != doubt else { return }
        doubts[kind] = doubt
        markQueues()
    }

    package var order: ChangeOrder {
        get { replica.contacts.order }
        set { replica.contacts.order = newValue }
    }

    /// Sets how long the source may take to notice a gap.
    package mutating func expectGaps(withinMilliseconds patience: UInt64) { clock.patience = patience }

    /// Returns a number that grows with each gap.
    package func gapCount(of kind: Kind) -> Int { gapCounts[kind] ?? 0 }

    /// Notes that changes may be missing. While the cause lasts, the source repeats this before each tick.
    package mutating func note(_ gap: ClusterGap, in kinds: [Kind] = Kind.allCases) {
        for kind in kinds { gapCounts[kind, default: 0] += 1 }
        for kind in kinds where followed.contains(kind) { recoveries[kind, default: Recovery(gap)].restart(after: gap) }
        markQueues()
    }

    /// Notes that packets of a node arrive late. Doubtful changes have then probably overtaken each other, so they are a gap.
    package mutating func noteDelay(of node: Int32) {
        guard !doubted.isEmpty, hasRead(.contact) else { return }
        note(ClusterGap(overtakenChangesOf: node), in: [.contact])
    }

    /// Lets records expire.
    /// - Parameter uptime: the time on a clock that is never set.
    package mutating func advance(to now: ReplicaTime, uptime: Duration) {
        self.uptime = uptime
        clock.advance(to: now)
        if doubted.needsCheck(at: uptime) { check(.contact) }
        var index = recoveries.startIndex
        while index != recoveries.endIndex {
            recoveries.values[index].tick(at: uptime)
            recoveries.formIndex(after: &index)
        }
        var isDone = now.seconds == replica.time.seconds
        while !isDone {
            let pipes = replica.pipes
            changes.removeAll()
            isDone = replica.advance(to: now, limit: 4096, into: &changes)
            queueChanges(from: nil, formerPipes: pipes)
            lapsed?.note(changes, in: replica.contacts, at: uptime)
        }
    }

    // MARK: Changes

    /// Applies a packet with a change.
    /// - Parameters:
    ///   - kind: the kind of its records; nil if the source never reads a state, and need not know.
    ///   - known: the release of its layout; nil for that of the sender.
    package mutating func receive(
        _ bytes: RawSpan, _ header: PacketHeader, of kind: Kind?, from node: Int32, in known: Release? = nil
    ) {
        if let kind, !followed.contains(kind) {
            _ = releases.release(of: node, bytes, header, looksCloser: false)
            return
        }
        let release = apply(bytes, header, of: kind, from: node, in: known)
        queueChanges(from: node, formerPipes: nil)
        if known == nil { aorForms?.learn(from: changes, in: replica.contacts) }
        if let loss = changes.loss {
            releases.forget(node)
            note(ClusterGap("a packet of node \(node) is lost: \(loss)", node: node), in: kind.map { [$0] } ?? followed)
            return
        }
        if let name = changes.doubtedAoR, !doubted.insert(name, at: uptime) {
            return note(ClusterGap(overtakenChangesOf: node), in: [.contact])
        }
        guard let kind, !recoveries.isEmpty else { return }
        let packet = Recovery.Packet(
            bytes: bytes.array, header: header, sender: node, release: release, arrival: uptime)
        if recoveries[kind]?.hold(packet) == false {
            recoveries[kind]?.isProvisional = false
            note(ClusterGap("too much changed while the state was read"), in: [kind])
        }
    }

    /// Applies a change of another copy. Returns why its record is lost; nil if it is not.
    mutating func receive(_ change: ClusterChange) -> String? {
        guard let record = change.record else { return nil }
        if let loss = replica.set(record, isPresent: change.name == .added || change.name == .updated) { return loss }
        var index = queues.startIndex
        while index != queues.endIndex {
            queues.values[index].append(change, of: replica, limit: queueLimit, clock)
            queues.formIndex(after: &index)
        }
        return nil
    }

    /// Calls the copy current, because the other copy is. Readers get the records that it lacks as a difference.
    mutating func endGap(without missing: [ClusterRecord]) {
        var fresh = replica
        for record in missing { _ = fresh.set(record, isPresent: false) }
        for kind in Set(missing.map(\.kind)) { adopt(kind, of: fresh) }
        recoveries = [:]
        markQueues()
    }

    /// Returns the release in which the packet was read.
    private mutating func apply(
        _ bytes: RawSpan, _ header: PacketHeader, of kind: Kind?, from node: Int32, in known: Release?
    ) -> Release {
        // Only the variables in a dialog tell 3.3 from 3.4. In a long capture, further contacts tell nothing new.
        let isContact = kind == nil && Kind(capability: bytes.extracting(header.capability.range)) == .contact
        var looksCloser = kind ?? .dialog == .dialog && !(isContact && releases.isWellKnown(node))
        while true {
            let release = known ?? releases.release(of: node, bytes, header, looksCloser: looksCloser)
            changes.removeAll()
            replica.apply(bytes, header, from: node, release: release, at: replica.time, into: &changes)
            // The node may have been replaced.
            guard isContact, changes.loss != nil, !exchange(&looksCloser, with: true) else { return release }
        }
    }

    // MARK: Reading the state

    /// The kinds whose state the source must read now. Counters have none: their read ends at once.
    package var due: [Kind] {
        followed.filter { recoveries[$0]?.isDue(at: uptime) == true && uptime >= rests[$0] ?? .zero }
    }

    /// Returns whether a read that begins now would make the copy of a kind current, or check it.
    package func canRead(_ kind: Kind) -> Bool { recoveries[kind]?.isDue(at: uptime) == true }

    /// Whether changes of contacts may have overtaken each other, and it is time to check that.
    package var hasDoubtedRecords: Bool { doubted.needsCheck(at: uptime) }

    /// Lets the state of a followed kind be read again. The copy stays current meanwhile.
    package mutating func check(_ kind: Kind) {
        if followed.contains(kind), recoveries[kind] == nil { recoveries[kind] = Recovery(nil) }
    }

    package func isReading(_ kind: Kind) -> Bool { recoveries[kind]?.readingSince != nil }

    /// - Parameter isProvisional: whether to take the records although the gap lasts. The copy then stays stale.
    package mutating func beginReading(_ kind: Kind, isProvisional: Bool = false) {
        recoveries[kind]?.isProvisional = isProvisional
        recoveries[kind]?.readingSince = uptime
        if kind.subject != nil { recoveries[kind]?.dropSettled(at: uptime) }
        if kind == .dialog { bucketOrder = BucketOrder() }
        let fresh = Replica(following: replica.configuration, order: order)
        recoveries[kind]?.fresh = fresh
    }

    /// Applies a sync packet of the running read.
    /// - Returns: false if a record of the packet is lost.
    @discardableResult
    package mutating func read(_ bytes: RawSpan, _ header: PacketHeader, of kind: Kind, from node: Int32) -> Bool {
        guard var fresh = recoveries[kind]?.fresh.take() else { return true }
        let release = releases.release(of: node, bytes, header, looksCloser: fresh.contacts.count == 0)
        changes.removeAll()
        fresh.apply(bytes, header, from: node, release: release, at: replica.time, into: &changes)
        fresh.contacts.keepSockets(of: replica.contacts, after: changes)
        for change in changes.changes where change.action == .inserted {
            if case .dialog(let handle?) = change.subject, let dialog = fresh.dialogs.dialog(handle) {
                bucketOrder.append(dialog)
            }
        }
        return putBack(fresh, of: kind, from: node)
    }

    /// Adds a record of a list to the running read. The record keeps the fields of the copy that lists do not show.
    /// - Returns: false if the record is lost.
    @discardableResult
    package mutating func read(listed record: ClusterRecord, from node: Int32, release: Release?) -> Bool {
        hasLists = true
        if case .dialog(let dialog) = record { bucketOrder.append(dialog) }
        let record = replica.completing(record, of: release)
        guard var fresh = recoveries[record.kind]?.fresh.take() else { return true }
        changes.removeAll()
        fresh.insert(listed: record, from: node, keepsBucket: false, into: &changes)
        return putBack(fresh, of: record.kind, from: node)
    }

    private mutating func putBack(_ fresh: Replica, of kind: Kind, from node: Int32) -> Bool {
        recoveries[kind]?.fresh = fresh
        aorForms?.learn(from: changes, in: fresh.contacts)
        guard let loss = changes.loss else { return true }
        recoveries[kind]?.failures += 1
        recoveries[kind]?.isProvisional = false
        note(ClusterGap("\(kind)s of node \(node) are lost: \(loss)", node: node), in: [kind])
        return false
    }

    /// Ends a read. The copy is current unless the read failed, or a gap came after its beginning.
    package mutating func endReading(_ kind: Kind, failure: ClusterGap? = nil) {
        guard let start = recoveries[kind]?.readingSince.take() else { return }
        let isProvisional = recoveries[kind]?.isProvisional == true
        recoveries[kind]?.isProvisional = false
        if let failure {
            recoveries[kind]?.failures += 1
            note(failure, in: [kind])
        }
        guard var fresh = recoveries[kind]?.fresh.take() else {
            rests[kind] = uptime + .seconds(1 << min(recoveries[kind]?.failures ?? 0, 8)) / 2
            return
        }
        rests[kind] = uptime + (uptime - start) * 2
        if kind == .contact { learnMatching(from: &fresh) }
        for packet in recoveries[kind]?.held ?? [] {
            changes.removeAll()
            unsafe fresh.apply(
                packet.bytes.span.bytes, packet.header, from: packet.sender, release: packet.release, at: replica.time,
                into: &changes)
            if let loss = changes.loss { return note(ClusterGap("\(kind)s are lost: \(loss)"), in: [kind]) }
        }
        fresh.advance(to: replica.time, into: &changes)
        lapsed?.note(changes, in: fresh.contacts, at: uptime)
        adopt(kind, of: fresh)
        guard !isProvisional else { return }
        if kind == .dialog { dialogBuckets = bucketOrder.size ?? dialogBuckets }
        if kind == .contact { doubted.noteRead(from: start, to: uptime, isCheck: recoveries[kind]?.gap == nil) }
        recoveries[kind] = nil
        markQueues()
    }

    /// Gives the records of a read the fields that an earlier run has known, such as those in a store.
    package mutating func complete(_ kind: Kind, by known: [ClusterRecord]) {
        guard !known.isEmpty else { return }
        // A sync lacks nothing but sockets.
        let richer = hasLists ? replica.completed(kind, by: known, releases: releases) : replica.withSockets(of: known)
        if let richer { adopt(kind, of: richer) }
    }

    private mutating func adopt(_ kind: Kind, of other: Replica) {
        let old = replica
        replica.adopt(kind, of: other)
        for (reader, queue) in queues where queue.kinds.contains(kind) {
            queues[reader]?.replace(old, by: replica, clock)
        }
    }

    /// Calls the copy current without a read, because the source knows that no server has a better one.
    package mutating func keep(_ kind: Kind) {
        recoveries[kind] = nil
        if kind == .contact { doubted = DoubtedRecords() }
        markQueues()
    }

    // MARK: Readers

    /// Adds a reader that knows nothing yet, and returns its number.
    /// - Parameters:
    ///   - silence: how long the reader waits for a read to begin, before it learns why none does.
    ///   - isDetailed: whether it gets ``ChangeDetails``.
    package mutating func addReader(of kinds: [Kind], silence: Duration = .seconds(5), isDetailed: Bool = false) -> Int
    {
        follow(kinds)
        lastReader += 1
        queues[lastReader] = ChangeQueue(
            Kind.allCases.filter(kinds.contains), isDetailed: isDetailed, from: Replica(replica.configuration),
            quietUntil: uptime + silence)
        if isDetailed { changes.keepsAllFormers = true }
        return lastReader
    }

    package mutating func removeReader(_ reader: Int) {
        queues[reader] = nil
        changes.keepsAllFormers = queues.values.contains(where: \.isDetailed)
    }

    package func hasReaders(of kind: Kind) -> Bool { queues.values.contains { $0.kinds.contains(kind) } }

    /// Returns whether ``take(for:)`` has changes for a reader.
    package func hasChanges(for reader: Int) -> Bool { queues[reader]?.hasBatch == true && !isQuiet(reader) }

    /// Returns whether a new reader still waits in silence for its first state.
    private func isQuiet(_ reader: Int) -> Bool {
        guard let end = queues[reader]?.quietUntil, let kinds = queues[reader]?.kinds else { return false }
        return gap(in: kinds) != nil && (uptime < end || kinds.contains(where: isReading))
    }

    /// Returns the next changes of a reader; nil if there are none yet.
    package mutating func take(for reader: Int) -> ChangeQueue.Batch? {
        guard let kinds = queues[reader]?.kinds, !isQuiet(reader) else { return nil }
        let gap = gap(in: kinds)
        return queues[reader]?.take(towards: replica, gap: gap, clock)
    }

    /// Returns the batches that bring a reader up to the present.
    package mutating func takeAll(for reader: Int) -> [ChangeQueue.Batch] {
        var batches: [ChangeQueue.Batch] = []
        while let batch = take(for: reader) { batches.append(batch) }
        return batches
    }

    private mutating func markQueues() {
        for reader in Array(queues.keys) {
            let gap = gap(in: queues[reader]?.kinds ?? [])
            queues[reader]?.mark(gap, clock)
        }
    }

    private mutating func queueChanges(from node: Int32?, formerPipes: PipeStore?) {
        var index = queues.startIndex
        while index != queues.endIndex {
            queues.values[index].append(
                changes, of: replica, from: node, formerPipes: formerPipes, limit: queueLimit, clock)
            queues.formIndex(after: &index)
        }
    }
}

extension ClusterGap {
    fileprivate init(overtakenChangesOf node: Int32) {
        self.init("changes of node \(node) may have arrived after later ones", node: node)
    }
}
