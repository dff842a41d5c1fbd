public import BINMessages
import BINWire

/// A member of the gossip, as a state machine without sockets or clocks. It keeps track of the other members, shares
/// state with them, and decides with them who owns a flag (Spec/extensions/gossip.md).
public struct GossipMember: MemberStateMachine {
    public let configuration: GossipConfiguration
    /// The generation of this node: a number that rises with each restart.
    package private(set) var generation: Int32
    /// Whether this node has received the shared state of the cluster since it started.
    public internal(set) var hasJoined = false
    package internal(set) var hasLeft = false

    public var actions: [GossipAction] = []

    /// The time that was passed to the method now running.
    var now: Instant
    var table = MemberTable()
    var random: SeededRandom
    var health = LocalHealth()
    var startedAt: Int64
    var nextRound: Int64
    var latenessNotedUntil: Int64 = .min
    var sequence: Int32 = 0

    // The state of exchanges with other members:
    var exchangesLeft = 0
    /// The member with which this node began its last exchange; 0 for none.
    var partner: Int32 = 0
    /// While this node joins: the nodes whose next DELTA can complete the state of the cluster.
    var answering: Set<Int32> = []
    var forgotten: [Int32: Knowledge] = [:]
    /// Nodes to contact until they are members: those from before the restart, and those from ``suggest(_:at:)``.
    var rememberedPlaces: [(node: Int32, url: [UInt8])] = []

    // The state of pushes:
    var pushes: [Push] = []
    /// When the bytes of earlier pushes no longer count against ``GossipLimits/pushedBytes``.
    var pushedBytesUntil: Int64 = .min

    // The state of failure detection:
    var watches: [ArrivalWatch] = []
    var watchedVersion: UInt64 = .max
    var errands: [Errand] = []
    let silenceDeviations: Double
    let interval: Int64
    let intervalSeconds: Double

    var flags: [FlagState]
    var tables = KeyTables()
    /// The deletions of this node's keys: the version of each, and its time in nanoseconds.
    var ownTombstones: [(version: Int32, at: Int64)] = []

    // When ``Memory`` was last written to disk, and whether it must be written again:
    var storedAt: Int64 = .min
    var membersChanged = true
    var mustStore = true
    /// The flags whose votes and events must wait for the next ``GossipAction/store(_:)``; nil stands for everything. A caller
    /// that removes them here need not hold back other actions (``StoreGate``).
    package var unstored: Set<WireName?> = [nil]

    var conflicts = 0
    var roundsDone: UInt64 = 0

    /// An attempt to reach `node` for another member, `asker`.
    struct Errand: Sendable {
        let asker: Int32
        let askerSequence: Int32
        let node: Int32
        let sequence: Int32
        let until: Int64
    }

    /// Creates a member, which does nothing until ``start(at:)`` is called. Ignores flags beyond the first
    /// `GossipConfiguration.mostFlags`.
    /// - Parameters:
    ///   - memory: the bytes of the last ``GossipAction/store(_:)`` action before the restart; nil for none.
    ///   - seed: the seed of the random numbers. Use a different one for each start.
    public init(_ configuration: GossipConfiguration, memory: [UInt8]? = nil, seed: UInt64, at now: Instant) {
        self.configuration = configuration
        self.now = now
        random = SeededRandom(seed: seed)
        interval = Swift.max(1_000_000, configuration.timing.interval.wholeNanoseconds)
        intervalSeconds = Double(interval) / 1e9
        silenceDeviations = PhiScale.deviations(phi: configuration.timing.phi)
        startedAt = now.nanoseconds
        nextRound = now.nanoseconds
        let past = memory.flatMap { Memory(decoding: $0) }
        generation = now.generation
        // Ignores a stored generation that is too far in the future, because other nodes would refuse it (GS-7).
        if let past, Int64(past.generation) <= now.unixSeconds.adding(configuration.limits.generationAhead) {
            generation = Swift.max(generation, past.generation.addingClamped(1))
        }
        rememberedPlaces = past?.members ?? []
        let timing = LeaseTiming(configuration.timing)
        flags = []
        for flag in configuration.flags.prefix(GossipConfiguration.mostFlags) {
            let memory = past?.flags.first { $0.flag == flag.name }
            let quorums = past?.quorums.lazy.compactMap { $0.quorums(after: flag.name) }.first
            flags.append(
                FlagState(
                    flag, node: configuration.node, timing: timing, memory: memory, quorums: quorums ?? [],
                    startedAt: now.nanoseconds,
                    random: &random))
        }
        for index in flags.indices { flags[index].forgetImplausibleFence(at: now) }
        let description: [([UInt8], String)] = [
            (GossipKey.url, configuration.url.description), (GossipKey.site, configuration.site),
            (GossipKey.rack, configuration.rack), (GossipKey.groups, configuration.groups.joined(separator: " ")),
        ]
        var entries: [StateEntry] = []
        for (key, text) in description where !text.isEmpty {
            entries.append(
                StateEntry(key: key, version: Int32(entries.count + 1), value: Array(text.utf8.prefix(1024))))
        }
        table.insert(
            MemberRecord(
                node: configuration.node, generation: generation, version: Int32(entries.count), floor: 0,
                standing: Standing(.alive, incarnation: 0), since: now.nanoseconds, entries: entries))
    }

    /// The index of this node's own record in ``table``. It never changes.
    static let ownSlot = 0

    var own: MemberRecord { table.records[GossipMember.ownSlot] }

    /// Starts the member. It contacts its neighbours at the first tick.
    public mutating func start(at now: Instant) {
        self.now = now
        nextRound = now.nanoseconds.adding(Int64(random.below(Int(interval))))
        store()
    }

    public var nextTick: Int64? {
        guard !hasLeft else { return nil }
        var next = nextRound
        for watch in watches {
            if case .probing(let since, _, _) = watch.phase {
                // The time by which other members must have reported whether they reached the silent member.
                let look = since.adding(probeTimeout)
                if look > latestTick { next = Swift.min(next, look) }
            }
        }
        for errand in errands { next = Swift.min(next, errand.until) }
        for flag in flags { next = Swift.min(next, flag.nextTick) }
        return Swift.min(next, nextPush)
    }

    var latestTick: Int64 = .min
    var probeTimeout: Int64 { configuration.timing.probeTimeout.wholeNanoseconds }

    public mutating func tick(at now: Instant) {
        self.now = now
        guard !hasLeft else { return }
        noteLateness()
        latestTick = now.nanoseconds
        runErrands()
        tickLeases()
        judgeWatches(isRound: now.nanoseconds >= nextRound)
        if now.nanoseconds >= nextRound {
            // Varies the interval by up to a tenth, so that nodes do not act at the same time.
            let jitter = Int64(random.below(Int(interval / 5) + 1)) - interval / 10
            nextRound = now.nanoseconds.adding(interval + jitter)
            round()
        }
        finish()
    }

    /// Pushes changes, and requests that the caller write this node's data to disk, if that is due.
    mutating func finish() {
        pushChanges()
        pushTable()
        let isDue = membersChanged && (storedAt == .min || now.nanoseconds >= storedAt.adding(storeInterval))
        // A vote must be on disk before this node sends it.
        if mustStore || isDue { store() }
    }

    private var storeInterval: Int64 { configuration.timing.storeInterval.wholeNanoseconds }

    /// Detects that this process was paused for some time. The pause does not count as silence of other nodes.
    mutating func noteLateness() {
        guard nextRound != startedAt else { return }
        let since = Swift.max(nextRound, latenessNotedUntil)
        let late = now.nanoseconds.subtractingClamped(since)
        guard late > interval / 2 else { return }
        latenessNotedUntil = now.nanoseconds
        for index in watches.indices { watches[index].forgive(late) }
        health.worsen()
    }

    /// Begins a new generation that is higher than `other`.
    mutating func renewGeneration(above other: Int32) { beginGeneration(other.addingClamped(1)) }

    /// Begins a new generation if the clock was set back by over a year. Other nodes would refuse updates of the old
    /// generation (GS-7).
    mutating func followClock() {
        // Tolerates one more hour, because ``renewGeneration(above:)`` can exceed the limit a little.
        guard Int64(generation) > now.unixSeconds.adding(configuration.limits.generationAhead + 3600) else { return }
        beginGeneration(now.generation)
        if flags.contains(where: { !FlagState.isPlausible($0.highestFence, at: now) }) { giveUpFlags(.clockCorrected) }
        for index in flags.indices { flags[index].forgetImplausibleFence(at: now) }
    }

    private mutating func beginGeneration(_ generation: Int32) {
        self.generation = generation
        table.update(GossipMember.ownSlot) {
            $0.generation = generation
            $0.standing = Standing(.alive, incarnation: 0)
        }
        mustStore = true
        unstored.insert(nil)
    }

    mutating func takeSequence() -> Int32 {
        sequence = sequence == .max ? 1 : sequence + 1
        return sequence
    }
}

extension Instant {
    /// The generation of a process that starts at this time.
    fileprivate var generation: Int32 { Int32(clamping: Swift.max(1, unixSeconds)) }
}

extension Int32 {
    func addingClamped(_ other: Int32) -> Int32 {
        let (sum, overflow) = addingReportingOverflow(other)
        return overflow ? .max : sum
    }
}

extension Int64 {
    func subtractingClamped(_ other: Int64) -> Int64 {
        let (difference, overflow) = subtractingReportingOverflow(other)
        return overflow ? (other < 0 ? .max : .min) : difference
    }
}
