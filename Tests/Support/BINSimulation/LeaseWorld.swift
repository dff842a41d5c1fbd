import BINGossip
import BINMessages
import BINWire

/// The nodes and the network of a ``LeaseScenario``.
struct LeaseWorld {
    struct Node {
        var state: FlagState?
        /// The data that survive a restart; nil until the first store, and after the loss of the disk.
        var disk: (flag: WireName, highestFence: UInt64, holder: Int32)?
        var storedQuorums: [Quorum] = []
        /// The voters in the node's own configuration; nil for those of all nodes.
        var voters: [Int32]?
        /// Whether the node is not in use: it was not added yet, or was removed.
        var isAbsent = false
        var runs: Int32 = 0
        var pausedUntil: Int64 = 0
        var scheduledTick: Int64 = .max
        /// The speed of the node's clock, relative to simulated time.
        var clockRate = 1.0
        /// The duration of a write to the disk, and the additional delay of each packet from or to the node.
        var writeTime: Int64 = 0
        var distance: Int64 = 0
        var gate = StoreGate<Held>()
        /// The lease whose work has begun.
        var working: UInt64?

        /// Passes the state to `body` in place; returns nil while the node is down. Reading ``state`` copies it, which is slow.
        mutating func access<Result>(_ body: (inout FlagState) -> Result?) -> Result? { state?.lend(to: body) }
    }

    /// An action that waits for the disk.
    enum Held: Sendable {
        case answer(Event, to: Int)
        case acquired(fence: UInt64)
    }

    indirect enum Event: Sendable {
        case tick(Int, runs: Int32)
        case written(Int, runs: Int32, (flag: WireName, highestFence: UInt64, holder: Int32)?, [Quorum])
        /// An event that waited for a paused node. It is lost if the node restarted in the meantime.
        case postponed(Event, Int, runs: Int32)
        case request(GossipMessage.LeasePurpose, sequence: Int32, fence: UInt64, from: Int, to: Int)
        case answer(GossipMessage.LeaseOutcome, highestFence: UInt64, [Quorum]?, sequence: Int32, from: Int, to: Int)
    }

    static let second: Int64 = 1_000_000_000
    static let flag: WireName = "tag"

    var nodes: [Node] = []
    var configuration: FlagConfiguration
    private let timing: LeaseTiming
    var network = SimulatedNetwork()
    var random: SeededRandom
    var queue = EventQueue<Event>()
    var time: Int64 = 0
    /// Until when messages can arrive that the network delayed by seconds.
    private var lateMessagesEnd: Int64 = 0
    private var fences: [UInt64] = []
    /// Whether a voter has lost its disk. A later owner can then have a lower number than an earlier one (GS-35).
    var hasLostDisk = false
    /// When a node last owned the flag, and then lost it.
    var lostAt: Int64 = 0
    /// Whether no node has a disk.
    var isForgetful = false
    /// Whether nodes that a list has lost go on running, as when a plan gets sites.
    var keepsFormerVoters = false
    var violations: [String] = []
    let isSlow: Bool

    init(seed: UInt64, isSlow: Bool) {
        self.isSlow = isSlow
        random = SeededRandom(seed: seed)
        let count = 3 + random.below(3)
        let all = (1...Int32(count)).shuffled(using: &random)
        // With five voters, one or two of them may be witnesses, which never own the flag.
        configuration = FlagConfiguration(
            Self.flag, preferred: Array(all.prefix(Swift.max(2, count - random.below(3)))), policy: .quorum)
        configuration.voters = all
        var gossip = GossipTiming()
        gossip.lease = .nanoseconds(LeaseScenario.lease)
        timing = LeaseTiming(gossip)
        nodes = Array(repeating: Node(), count: count)
        for index in nodes.indices { nodes[index].clockRate = 0.95 + 0.1 * Double(random.below(1001)) / 1000 }
    }

    mutating func run() -> [String] {
        slowDown()
        for index in nodes.indices { start(index) }
        for _ in 0..<8 {
            let phase = random.below(2) == 0 ? ownershipBound : Int64(random.below(3_000_000_000))
            run(until: time + phase)
            guard violations.isEmpty else { return violations }
            if phase == ownershipBound { checkOwnership() }
            disturb()
        }
        endFaults()
        return violations
    }

    // MARK: Faults

    mutating func disturb() {
        if network.straggling > 0 { lateMessagesEnd = time + SimulatedNetwork.longestDelay }
        network.loss = [0, 0, 0.02, 0.3][random.below(4)]
        network.duplication = [0, 0, 0.3][random.below(3)]
        network.straggling = [0, 0, 0.1][random.below(3)]
        network.delay = 100_000...Int64([1_000_000, 20_000_000, 60_000_000][random.below(3)])
        let index = random.below(nodes.count)
        switch random.below(10) {
        case 0, 1, 2: nodes[index].state = nil
        case 3:
            // Restarts everything at once, as after a power failure.
            for index in nodes.indices { start(index) }
        case 4: nodes[index].pausedUntil = time + Int64(random.below(6_000_000_000))
        case 5, 6: network.sides = nodes.indices.map { _ in UInt8(random.below(2)) }
        case 7:
            network.sides = nodes.indices.map { _ in UInt8(random.below(2)) }
            network.isOneWay = true
        case 8:
            let successor = random.below(2) == 0 ? configuration.preferred.randomElement(using: &random) : nil
            for index in nodes.indices where owner(index) != nil {
                act(index) { $0.giveUp(.handedOver, for: successor, at: $1, random: &$2) }
            }
        default: break
        }
        if random.below(3) == 0 { (network.sides, network.isOneWay) = ([], false) }
        for index in nodes.indices where nodes[index].state == nil && random.below(3) > 0 {
            // Only one voter at a time may lose its disk, because the others must know the highest fencing number.
            let isLost =
                random.below(4) == 0 && !configuration.followsVoters
                && nodes.allSatisfy { $0.state?.isReady != false && $0.disk != nil }
            if isLost { (nodes[index].disk, hasLostDisk) = (nil, true) }
            start(index)
        }
    }

    /// Checks that the flag gets an owner once all faults have ended, and keeps it. Disks and distances stay as they are.
    private mutating func endFaults() {
        network = SimulatedNetwork()
        for index in nodes.indices where nodes[index].state == nil { start(index) }
        let end = Swift.max(time + SimulatedNetwork.longestDelay, nodes.map(\.pausedUntil).max() ?? 0)
        run(until: end + ownershipBound)
        let owners = nodes.indices.compactMap(owner)
        run(until: time + LeaseScenario.lease)
        if violations.isEmpty, owners.isEmpty || owners != nodes.indices.compactMap(owner) {
            violations.append("no lasting owner after the faults, at \(time)")
        }
    }

    private mutating func checkOwnership() {
        // An owner can lose its lease by chance, if several messages in a row are lost. Another one follows soon.
        guard max(lostAt, lateMessagesEnd) <= time - ownershipBound else { return }
        guard network.loss < 0.1, network.straggling == 0, !network.isOneWay else { return }
        let working = nodes.indices.filter {
            nodes[$0].state != nil && nodes[$0].pausedUntil <= time - ownershipBound
        }
        for side in UInt8(0)...1 {
            let group = working.filter { network.sides.isEmpty ? side == 0 : network.sides[$0] == side }
            let hasCandidate = group.contains { configuration.preferred.contains(Int32($0 + 1)) }
            guard group.count >= configuration.majority, hasCandidate else { continue }
            if !nodes.indices.contains(where: { owner($0) != nil }) {
                violations.append("the nodes \(group.map { $0 + 1 }) have no owner at \(time)")
            }
        }
    }

    // MARK: Nodes

    private func now(_ index: Int) -> Instant {
        Instant(
            nanoseconds: Int64(Double(time) * nodes[index].clockRate),
            unixSeconds: 1_790_000_000 + time / Self.second)
    }

    /// Returns the fencing number of the lease that a node has.
    private mutating func lease(of index: Int) -> UInt64? {
        let now = now(index)
        return nodes[index].access { $0.owned(at: now) }
    }

    func owner(_ index: Int) -> UInt64? {
        nodes[index].state?.owned(at: now(index)).flatMap { $0 == nodes[index].working ? $0 : nil }
    }

    mutating func start(_ index: Int) {
        guard !nodes[index].isAbsent else { return }
        var configuration = configuration
        configuration.voters = nodes[index].voters ?? configuration.voters
        nodes[index].runs += 1
        nodes[index].pausedUntil = 0
        nodes[index].scheduledTick = .max
        nodes[index].gate = StoreGate()
        nodes[index].state = FlagState(
            configuration, node: Int32(index + 1), timing: timing, memory: nodes[index].disk,
            quorums: nodes[index].storedQuorums,
            startedAt: now(index).nanoseconds, random: &random)
        let isCandidate = configuration.voters.contains(Int32(index + 1))
        act(index) { $0.setCandidate(isCandidate, at: $1, random: &$2) }
    }

    private mutating func act(_ index: Int, _ body: (inout FlagState, Instant, inout SeededRandom) -> Void) {
        let now = now(index)
        var random = random
        let effects = nodes[index].access { state in
            body(&state, now, &random)
            return exchange(&state.effects, with: [])
        }
        guard let effects else { return }
        self.random = random
        if !effects.isEmpty { perform(effects, of: index) }
        schedule(index)
        checkOwner(index)
    }

    private mutating func perform(_ effects: [LeaseEffect], of index: Int) {
        if !isForgetful, effects.contains(.store) || effects.contains(.storeLater) {
            store(index, isBinding: effects.contains(.store))
        }
        for effect in effects {
            switch effect {
            case .store, .storeLater: break
            case .lost: lostAt = time
            case .ask(let purpose, let sequence, let fence):
                for voter in (nodes[index].access({ $0.addressees }) ?? []).map({ Int($0) - 1 }).sorted()
                where voter != index {
                    send(
                        .request(purpose, sequence: sequence, fence: fence, from: index, to: voter), from: index,
                        to: voter)
                }
            case .offer(let node, let fence):
                let to = Int(node) - 1
                if to != index {
                    send(.request(.offer, sequence: 0, fence: fence, from: index, to: to), from: index, to: to)
                }
            case .acquired(let fence): pass(.acquired(fence: fence), of: index)
            }
        }
    }

    mutating func perform(_ action: Held, of index: Int) {
        switch action {
        case .answer(let event, let destination): send(event, from: index, to: destination)
        case .acquired(let fence):
            guard lease(of: index) == fence else { return }
            if hasLostDisk ? fences.contains(fence) : fence <= fences.last ?? 0 {
                violations.append("node \(index + 1) has fencing number \(fence), after \(fences.last ?? 0)")
            }
            fences.append(fence)
            nodes[index].working = fence
        }
    }

    private mutating func checkOwner(_ index: Int) {
        guard let fence = lease(of: index), fence == nodes[index].working else { return }
        if fence != fences.last {
            violations.append("node \(index + 1) owns the flag again with \(fence), at \(time)")
        }
        for other in nodes.indices where other != index {
            if let second = lease(of: other) {
                violations.append(
                    "nodes \(index + 1) and \(other + 1) own the flag, \(fence) and \(second), at \(time)")
            }
        }
    }

    private mutating func send(_ event: Event, from source: Int, to destination: Int) {
        for delay in network.datagram(from: source, to: destination, using: &random) {
            queue.add(event, at: time + delay + Swift.max(nodes[source].distance, nodes[destination].distance))
        }
    }

    private mutating func schedule(_ index: Int) {
        guard let next = nodes[index].access({ $0.nextTick }), next < .max else { return }
        // Adds a nanosecond, so that rounding never wakes a node too early.
        let due = Swift.max(time, Int64((Double(next) / nodes[index].clockRate).rounded(.up)) + 1)
        guard due < nodes[index].scheduledTick else { return }
        nodes[index].scheduledTick = due
        queue.add(.tick(index, runs: nodes[index].runs), at: due)
    }

    mutating func run(until end: Int64) {
        while let next = queue.nextTime, next <= end, violations.isEmpty, let (time, first) = queue.removeFirst() {
            self.time = time
            var event = first
            if case .postponed(let original, let index, let runs) = first {
                guard nodes[index].runs == runs else { continue }
                event = original
            }
            switch event {
            case .postponed: break
            case .written(let index, let runs, let memory, let quorums):
                guard nodes[index].runs == runs, nodes[index].state != nil, !waits(event, index) else { continue }
                (nodes[index].disk, nodes[index].storedQuorums) = (memory, quorums)
                endWrite(index)
            case .tick(let index, let runs):
                guard nodes[index].runs == runs, nodes[index].scheduledTick == time else { continue }
                if waits(event, index) {
                    nodes[index].scheduledTick = nodes[index].pausedUntil
                    continue
                }
                nodes[index].scheduledTick = .max
                let generation = Int32(index) << 8 + nodes[index].runs
                act(index) { $0.tick(at: $1, generation: generation, random: &$2) }
            case .request(let purpose, let sequence, let fence, let from, let to):
                if waits(event, to) { continue }
                var outcome: GossipMessage.LeaseOutcome?
                act(to) {
                    outcome = $0.takeRequest(
                        purpose, fence, sequence: sequence, from: Int32(from + 1), at: $1, random: &$2)
                }
                guard let outcome, let (highest, quorums) = nodes[to].access({ ($0.highestFence, $0.electorate?.all) })
                else { continue }
                let answer = Event.answer(
                    outcome, highestFence: highest, quorums, sequence: sequence, from: to, to: from)
                pass(.answer(answer, to: from), of: to)
            case .answer(let outcome, let highestFence, let quorums, let sequence, let from, let to):
                if waits(event, to) { continue }
                act(to) {
                    $0.takeAnswer(
                        outcome, highestFence, quorums: quorums, sequence: sequence, from: Int32(from + 1), at: $1,
                        random: &$2)
                }
            }
        }
        time = Swift.max(time, end)
    }

    /// Postpones an event if the node is paused.
    private mutating func waits(_ event: Event, _ index: Int) -> Bool {
        guard nodes[index].pausedUntil > time, nodes[index].state != nil else { return false }
        queue.add(.postponed(event, index, runs: nodes[index].runs), at: nodes[index].pausedUntil)
        return true
    }
}

extension FlagState {
    fileprivate mutating func lend<Result>(to body: (inout FlagState) -> Result?) -> Result? { body(&self) }
}
