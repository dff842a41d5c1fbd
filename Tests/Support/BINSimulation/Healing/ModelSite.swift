import BINMessages
import BINWire

/// The machines, the network and the addresses of a history. They are the same with and without agents. Times are milliseconds.
struct ModelSite {
    struct Fault {
        enum Kind: CaseIterable {
            /// The host loses its peers, or only its server does.
            case partition, brokenLinks
            /// The host loses its peers and the phones.
            case unplugged
            /// The operator moves the floating address, or a sharing tag.
            case takeover
            case crash, powerCut
            /// The host boots with an earlier copy of the agent's log.
            case oldDisk
            case agentStop, agentCrash, agentPause
            /// All servers stop. With SQL, the operator also empties the tables.
            case fullStop
        }

        let kind: Kind
        let host: Int
        let period: Range<Int64>
        /// The time after a cut at which TCP delivers the packets of the servers; nil if they are lost.
        let retry: Int64?
        /// The time after a cut at which the agents connect again.
        let reconnect: Int64

        var cuts: Bool { kind == .partition || kind == .brokenLinks || kind == .unplugged }
        var endsHost: Bool { kind == .powerCut || kind == .oldDisk }
        var endsAgent: Bool { endsHost || kind == .agentStop || kind == .agentCrash }

        func endsServer(_ index: Int) -> Bool { kind == .fullStop || host == index && (kind == .crash || endsHost) }
    }

    enum Path {
        case open, stalled, lost
    }

    let shape: HealingScenario.Shape
    let conduct: HealingScenario.Conduct
    let circumstances: ModelCircumstances
    let hosts: Range<Int>
    /// Whether two servers share one floating address. Otherwise each has an address and a sharing tag of its own.
    let isPair: Bool
    let hasSQL: Bool
    let faults: [Fault]
    /// The errors of the wall clocks, in seconds.
    let skews: [Int64]
    private(set) var now: Int64 = 0
    /// For each sharing tag, the host that gets the requests of its calls.
    private(set) var serving: [Int]
    /// The tags whose server was told in this step to take them.
    private(set) var takenTags: [Int] = []
    private(set) var startedAt: [Int64]
    private var active: [Fault] = []
    private var servedAt: [Int64]

    static let step: Int64 = 250
    static let faultyPeriod: Range<Int64> = 8000..<48_000

    init(_ shape: HealingScenario.Shape, _ conduct: HealingScenario.Conduct, seed: UInt64, _ random: inout SeededRandom)
    {
        self.shape = shape
        self.conduct = conduct
        isPair = random.happens(1, of: 2) && shape != .twoTags
        let count = isPair || shape == .twoTags ? 2 : random.happens(1, of: 50) ? 8 : 2 + random.below(3)
        hosts = 0..<count
        circumstances = conduct == .heedless ? ModelCircumstances(hosts: count, seed: seed) : ModelCircumstances()
        hasSQL = random.happens(1, of: 4)
        serving = isPair ? [0] : Array(hosts)
        servedAt = serving.map { _ in 0 }
        startedAt = hosts.map { _ in -1_000_000 }
        let hasSkew = random.happens(1, of: 5)
        skews = hosts.map { _ in hasSkew ? Int64(random.below(3000) - 1500) : 0 }
        let cuts: [Fault.Kind] = [.partition, .partition, .brokenLinks]
        let kinds = random.happens(1, of: 5) ? cuts : cuts + [.unplugged] + Fault.Kind.allCases
        faults = (0...random.below(5)).map { _ in
            let period = Self.period(&random)
            return Fault(
                kind: kinds[random.below(kinds.count)], host: random.below(count), period: period,
                retry: random.happens(1, of: 2) ? Self.time(below: 8000, &random) : nil,
                reconnect: Self.time(below: 2500, &random))
        }
    }

    /// Draws the period of a fault.
    static func period(_ random: inout SeededRandom) -> Range<Int64> {
        let start = faultyPeriod.lowerBound + time(below: 36_000, &random)
        return start..<min(start + 2000 + time(below: 16_000, &random), faultyPeriod.upperBound)
    }

    private static func time(below limit: Int64, _ random: inout SeededRandom) -> Int64 {
        Int64(random.below(Int(limit / step))) * step
    }

    static func tag(_ index: Int) -> String { "tag\(index)" }

    var hasTags: Bool { shape != .untagged }
    var tags: Set<String> { hasTags ? Set(serving.indices.map(Self.tag)) : [] }
    var hasFloatingAddress: Bool { isPair || shape == .twoTags }
    private var takeoverTime: Int64 { shape == .slowTakeover ? 10_000 : 1500 }

    /// Whether all servers take requests side by side.
    var isActive: Bool { !hasFloatingAddress && tags.count != 1 }

    /// Returns the servers that serve a record. Beside several tags, only a call's own tag counts for that call.
    func servingHosts(tag: String?, _ servers: [ModelServer]) -> [Int] {
        let counted = tags.count > 1 ? tag.map { [$0] } : nil
        return hosts.filter { host in
            !servers[host].tags.isDisjoint(with: counted ?? Array(tags)) || hasFloatingAddress && hasAllAddresses(host)
                || isActive && counted == nil
        }
    }

    var clocksAgree: Bool { skews.allSatisfy { $0 == 0 } }

    func release(of host: Int) -> Release {
        shape == .mixedReleases && host % 2 == 1 ? ModelServer.oldRelease : ModelServer.release
    }

    func unixSeconds(at host: Int) -> Int64 { 1_800_000_000 + skews[host] + now / 1000 }

    func hasExpired(_ contact: Contact, at host: Int) -> Bool {
        contact.expires != Contact.permanent && contact.expires <= unixSeconds(at: host)
    }

    func has(_ host: Int, _ isMeant: (Fault) -> Bool) -> Bool { active.contains { $0.host == host && isMeant($0) } }

    func isRunning(_ host: Int) -> Bool { !active.contains { $0.endsServer(host) } }

    func isPlugged(_ host: Int) -> Bool { !has(host) { $0.kind == .unplugged } }

    func isUsable(_ host: Int) -> Bool { isRunning(host) && isPlugged(host) && now - startedAt[host] >= 2000 }

    /// Returns whether phones can talk to a host.
    func hasAddress(_ host: Int) -> Bool { !hasFloatingAddress || serving.contains(host) }

    func hasAllAddresses(_ host: Int) -> Bool { !hasFloatingAddress || serving.allSatisfy { $0 == host } }

    var beginsFullStop: Bool { active.contains { $0.kind == .fullStop && $0.period.lowerBound == now } }

    /// Returns whether an operator has disabled the link to a peer on a server.
    func disables(_ host: Int, _ peer: Int) -> Bool {
        isRunning(host)
            && circumstances.disabledLinks.contains {
                $0.host == host && $0.peer ?? peer == peer && $0.period.contains(now)
            }
    }

    /// The same, if the agent of that server sees it, and never loses its log.
    func disablesInSight(_ host: Int, _ peer: Int) -> Bool {
        host != peer && disables(host, peer) && keepsLog(of: host) && now - startedAt[host] >= 2000
    }

    func reaches(_ host: Int, gateway: String) -> Bool {
        isPlugged(host)
            && !circumstances.outages.contains {
                $0.gateway == gateway && $0.host ?? host == host && $0.period.contains(now)
            }
    }

    /// Returns whether the agent of a peer can tell the agent of a host about a running server.
    func hears(_ host: Int, _ peer: Int) -> Bool {
        now >= ModelAgents.start && linksAgents(host, peer) && isRunning(peer) && now - startedAt[peer] >= 1000
            && !has(peer) { $0.endsAgent || $0.kind == .agentPause }
    }

    /// Returns what happens to a packet between two servers.
    func path(_ one: Int, _ other: Int) -> Path {
        if disables(one, other) || disables(other, one) { return .lost }
        var path = Path.open
        for fault in faults where fault.cuts && (fault.host == one || fault.host == other) {
            guard fault.period.lowerBound <= now, now < fault.period.upperBound + (fault.retry ?? 0) else { continue }
            guard fault.retry != nil else { return .lost }
            path = .stalled
        }
        return path
    }

    func linksAgents(_ one: Int, _ other: Int) -> Bool {
        !faults.contains { fault in
            fault.cuts && fault.kind != .brokenLinks && (fault.host == one || fault.host == other)
                && fault.period.lowerBound <= now && now < fault.period.upperBound + fault.reconnect
        }
    }

    /// Returns whether a present change of a server gets into a log that is never lost.
    func keepsLog(of host: Int) -> Bool {
        now > ModelAgents.start
            && !faults.contains { fault in
                fault.host == host && now <= fault.period.upperBound
                    && (fault.kind == .oldDisk
                        || fault.period.lowerBound <= now && (fault.endsAgent || fault.kind == .agentPause))
            }
    }

    /// Returns whether the evidence of an end without a log lasts: a server that has seen it runs on, or the log has its gap.
    func showsUnloggedEnd(at host: Int) -> Bool {
        let coming = faults.filter { $0.period.upperBound >= now }
        let isMarked = faults.allSatisfy { $0.host != host || $0.kind == .agentStop || $0.kind == .fullStop || $0.cuts }
        return isMarked
            || hosts.contains { other in
                (other == host || path(host, other) == .open) && !coming.contains { $0.endsServer(other) }
            }
    }

    mutating func advance() {
        let stopped = hosts.filter { !isRunning($0) }
        now += Self.step
        active = faults.filter { $0.period.contains(now) }
        for host in stopped { startedAt[host] = now }
        takenTags = []
        for tag in serving.indices {
            let host = serving[tag]
            if isUsable(host) {
                if servedAt[tag] < startedAt[host] { takenTags.append(tag) }
                servedAt[tag] = now
            }
            let isMoved = has(host) { $0.kind == .takeover && $0.period.lowerBound == now }
            // A restarted server has its own tag by its configuration. Its calls return once the others can hear of that.
            let returns = !isPair && host != tag && startedAt[tag] > 0 && isUsable(tag) && path(host, tag) == .open
            guard returns || isMoved && (isPair || startedAt[tag] < 0) || now - servedAt[tag] > takeoverTime,
                let next = returns ? tag : hosts.first(where: { $0 != host && isUsable($0) })
            else { continue }
            serving[tag] = next
            servedAt[tag] = now
            takenTags.append(tag)
        }
    }
}
