import BINHealing
import BINMessages
import BINReplica
import BINWire

/// The hosts and the network of a ``HealingScenario``. Times are milliseconds.
struct HealingWorld {
    struct Host {
        let node: Int32
        var server: ModelServer
        var isUp = true
        var starts = 0
        /// The time at which a restarted server syncs from another one.
        var syncAt: Int64?
        var agent: Healer?
        /// The time and the start of the server at which the agent last saved its log.
        var saved = (time: Int64(0), starts: 0)
        var file: (memory: HealerMemory?, batches: [LedgerBatch]) = (nil, [])
        /// The packets that wait for a suspended agent; nil while it runs.
        var waiting: [[UInt8]]?
        /// The times at which the server and the agent return.
        var returns: (server: Int64, agent: Int64) = (0, 0)
        /// The errors of the monotonic clock, and of the wall clock in seconds.
        var skew: (uptime: Int64, wall: Int64)

        /// Returns whether a change of the server gets into the log with its time. After a pause, that takes a second.
        func logsExactly(at now: Int64) -> Bool { isRunning && now > returns.agent + 1200 }

        var isRunning: Bool { agent != nil && waiting == nil }

        func instant(_ now: Int64) -> Instant {
            Instant(nanoseconds: (now + skew.uptime) * 1_000_000, unixSeconds: 1_800_000_000 + skew.wall + now / 1000)
        }
    }

    private struct Split {
        let sides: [Bool]
        /// Whether TCP delivers the packets of the servers afterwards. Otherwise they are lost.
        let stalls: Bool
        let partsAgents: Bool
        var end: Int64
    }

    var random: SeededRandom
    private(set) var now: Int64 = 0
    private(set) var hosts: [Host] = []
    /// The latest time at which an agent missed changes, or their times.
    private(set) var blindAt: Int64 = -1
    /// The latest time at which a packet of another server removed a record, by URI or Call-ID.
    private(set) var losses: [String: Int64] = [:]
    private var split: Split?
    /// The latest split that has ended, with the time at which the agents connect again.
    private var formerSplit: Split?
    private var inFlight = EventQueue<(packet: [UInt8], host: Int)>()
    /// The links as each agent sees them, up to two seconds late.
    private var links: [[Int32: ServerLink]] = []
    private var breaks: [[Int32]] = []
    /// For each sender and receiver, the packets that TCP still holds after a split, and the number of such bursts so far.
    private var late: [[(packets: [[UInt8]], due: Int64, drains: Int32)]] = []
    private let omission: HealingScenario.Omission?
    private let isLarge: Bool
    private let packets = RecordPackets(ModelServer.release, routing: Routing(cluster: 1, source: 99, destination: 1))

    private static let stride: Int64 = 200

    init(seed: UInt64, without omission: HealingScenario.Omission?, isLarge: Bool) {
        (random, self.omission, self.isLarge) = (SeededRandom(seed: seed), omission, isLarge)
        for node in 1...Int32(2 + random.below(6)) {
            let skew = (Int64(random.below(1_000_000)), random.happens(1, of: 2) ? Int64(random.below(3000) - 1500) : 0)
            hosts.append(Host(node: node, server: ModelServer(node), skew: skew))
        }
        breaks = hosts.map { _ in hosts.map { _ in 0 } }
        late = hosts.map { _ in hosts.map { _ in ([], 0, 0) } }
        links = hosts.indices.map(currentLinks)
        for index in hosts.indices { startAgent(index) }
    }

    var isSettled: Bool {
        hosts.allSatisfy { $0.agent?.isSettled == true } && late.joined().allSatisfy(\.packets.isEmpty)
    }

    private func areApart(_ first: Int, _ second: Int) -> Bool {
        split.map { $0.sides[first] != $0.sides[second] } ?? false
    }

    // MARK: Faults

    mutating func disturb() {
        let (index, end) = (random.below(hosts.count), now + 500 + Int64(random.below(12_000)))
        switch random.below(400) {
        case 0...9 where split == nil:
            var sides = hosts.map { _ in random.happens(1, of: 2) }
            sides[1] = !sides[0]
            split = Split(
                sides: sides, stalls: random.happens(1, of: 2), partsAgents: random.happens(3, of: 4),
                end: end + 2000)
        case 10...11 where hosts[index].isUp:
            (hosts[index].isUp, hosts[index].returns.server) = (false, end)
            hosts[index].server = ModelServer(hosts[index].node)
            breakLinks { $0 == index || $1 == index }
        case 12, 13: (hosts[index].agent, hosts[index].waiting, hosts[index].returns.agent) = (nil, nil, end)
        case 14 where hosts[index].isRunning: (hosts[index].waiting, hosts[index].returns.agent) = ([], end)
        case 15: hosts[index].skew.wall += Int64(random.below(1200) - 600)
        default: break
        }
    }

    mutating func mendAll() {
        split?.end = now
        for index in hosts.indices {
            hosts[index].returns = (min(hosts[index].returns.server, now), min(hosts[index].returns.agent, now))
        }
    }

    private mutating func breakLinks(where isBroken: (Int, Int) -> Bool) {
        for first in hosts.indices {
            for second in hosts.indices where isBroken(first, second) { breaks[first][second] += 1 }
        }
    }

    private mutating func endFaults() {
        if let ended = split, ended.end <= now {
            breakLinks { ended.sides[$0] != ended.sides[$1] }
            (split, formerSplit) = (nil, ended)
            formerSplit?.end = now + Int64(random.below(2500))
            // TCP tries again only after a while.
            for sender in hosts.indices {
                for receiver in hosts.indices { late[sender][receiver].due = now + Int64(random.below(8000)) }
            }
        }
        for sender in hosts.indices {
            for receiver in hosts.indices where !late[sender][receiver].packets.isEmpty {
                guard late[sender][receiver].due <= now, !areApart(sender, receiver) else { continue }
                for packet in exchange(&late[sender][receiver].packets, with: []) {
                    inFlight.add((packet, receiver), at: now)
                }
                late[sender][receiver].drains += 1
            }
        }
        for index in hosts.indices {
            if !hosts[index].isUp, hosts[index].returns.server <= now {
                (hosts[index].isUp, hosts[index].syncAt) = (true, now + 1000)
                hosts[index].starts += 1
            }
            if hosts[index].returns.agent <= now {
                if hosts[index].agent == nil { startAgent(index) }
                for packet in hosts[index].waiting.take() ?? [] { log(packet, at: index) }
            }
        }
    }

    private mutating func startAgent(_ index: Int) {
        guard let packets else { return }
        let host = hosts[index]
        var settings = Healer.Settings(node: host.node)
        if isLarge { settings.slice = 4 }
        var agent = Healer(settings, packets, run: Int32(1 + random.below(1 << 30)), at: host.instant(now))
        // If the server has also restarted, the whole machine has.
        let downtime = host.isUp && host.starts == host.saved.starts ? now - host.saved.time : nil
        if let memory = host.file.memory {
            _ = agent.restore(memory, batches: host.file.batches, downtime: downtime)
        }
        hosts[index].agent = agent
    }

    // MARK: Servers

    /// Lets a server make a change, and sends its packets.
    mutating func perform(at index: Int, _ change: (inout ModelServer) -> [[UInt8]]) {
        for packet in change(&hosts[index].server) {
            log(packet, at: index)
            for other in hosts.indices where other != index && hosts[other].isUp {
                if !late[index][other].packets.isEmpty || areApart(index, other) && split?.stalls == true {
                    late[index][other].packets.append(packet)
                } else if !areApart(index, other) {
                    inFlight.add((packet, other), at: now + Self.stride)
                }
            }
        }
    }

    private mutating func log(_ packet: [UInt8], at index: Int) {
        if omission == .tombstones, packets?.version(in: packet)?.isRemoval == true { return }
        guard hosts[index].waiting?.append(packet) == nil else { return }
        let time = hosts[index].instant(now)
        hosts[index].agent?.log(packet, at: time)
    }

    private mutating func runServers() {
        while inFlight.nextTime.map({ $0 <= now }) == true, let (packet, index) = inFlight.removeFirst()?.event {
            guard hosts[index].isUp else { continue }
            if packets?.version(in: packet)?.isRemoval == false {
                hosts[index].server.apply(packet)
            } else if let (before, after) = hosts[index].server.apply(watching: [packet]) {
                let names = [before, after].map { $0.contacts.map(\.uri) + $0.dialogs.map(\.callID) }
                for name in names[0] where !names[1].contains(name) { losses[name] = now }
            }
        }
        for index in hosts.indices where hosts[index].isUp && hosts[index].syncAt.map({ $0 <= now }) == true {
            guard let donor = hosts.indices.first(where: { $0 != index && hosts[$0].isUp && !areApart($0, index) })
            else {
                continue
            }
            for packet in hosts[donor].server.sync { hosts[index].server.apply(packet) }
            hosts[index].syncAt = nil
            hosts[index].agent?.noteDifference()
        }
    }

    private func currentLinks(of index: Int) -> [Int32: ServerLink] {
        var links: [Int32: ServerLink] = [:]
        for other in hosts.indices where other != index {
            let cut: ServerLink.Path = split?.stalls == true ? .stalled : .none
            let path = !hosts[index].isUp || !hosts[other].isUp ? .none : areApart(index, other) ? cut : .direct
            var link = ServerLink(path, breaks: breaks[index][other])
            if omission != .repeatAfterStall {
                (link.holdsPackets, link.drains) = (!late[index][other].packets.isEmpty, late[index][other].drains)
                if link.holdsPackets, path == .direct { link.path = .stalled }
            }
            links[hosts[other].node] = link
        }
        return links
    }

    // MARK: Agents

    /// Advances the time.
    /// - Parameter apply: gives a repair to a server.
    mutating func step(_ apply: (inout ModelServer, Repair) -> Void) {
        now += Self.stride
        if !hosts.allSatisfy(\.isRunning) { blindAt = now }
        endFaults()
        runServers()
        for index in hosts.indices {
            if (now / Self.stride + Int64(index)) % 10 == 0 { links[index] = currentLinks(of: index) }
            guard hosts[index].waiting == nil, var agent = hosts[index].agent.take() else { continue }
            let time = hosts[index].instant(now)
            agent.tick(links: links[index], serverStart: hosts[index].isUp ? "\(hosts[index].starts)" : nil, at: time)
            agent.note(hosts[index].syncAt == nil ? .complete : .waiting, of: .contact)
            readLogs(&agent, at: index)
            // A server gives no sync while it waits for one. A large one can take seconds, and the other agents then wait.
            let isLate = isLarge && index == 0 && now % 5000 != 0
            if hosts[index].syncAt == nil, !isLate, agent.beginReading(at: time) {
                agent.endReading(ServerRecords(hosts[index].server.syncPackets(), agent.packets, agent.ids), at: time)
            }
            for repair in agent.repairs(limit: 20, at: time) { apply(&hosts[index].server, repair) }
            let (memory, batch) = agent.takeUnsaved()
            (hosts[index].file.memory, hosts[index].saved) = (memory, (now, hosts[index].starts))
            if !batch.isEmpty { hosts[index].file.batches.append(batch) }
            if let keeps = batch.keeps { hosts[index].file.batches = hosts[index].file.batches.suffix(keeps) }
            hosts[index].agent = agent
        }
    }

    private mutating func readLogs(_ agent: inout Healer, at index: Int) {
        let time = hosts[index].instant(now)
        for other in hosts.indices where other != index && hosts[other].waiting == nil {
            let isParted = [split, formerSplit].contains {
                $0.map { $0.partsAgents && $0.sides[index] != $0.sides[other] && now < $0.end } == true
            }
            guard !isParted, !random.happens(1, of: 10) else { continue }
            let (request, theirs) = (agent.request(to: hosts[other].node), hosts[other].instant(now))
            guard let page = hosts[other].agent?.page(for: request, at: theirs) else { continue }
            _ = agent.take(page, of: hosts[other].node, askedAt: time, at: time)
        }
    }
}
