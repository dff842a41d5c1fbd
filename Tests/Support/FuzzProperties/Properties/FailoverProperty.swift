import BINFailover
import BINGossip
import BINMessages
import BINWire

extension FuzzProperty {
    /// Whatever happens to leases, to the server and to its answers: a keeper activates a tag only with a lease. When the
    /// server answers again, the tag is soon active if the node has the lease, and inactive otherwise. So is its address.
    static let failover = FuzzProperty(
        "failover", largestInput: 400,
        inputs: PlainInputs(examples: [
            Array(0...40), [0, 1, 0, 2, 0, 3, 0, 9, 0], Array("1 \(UInt64.max)".utf8), Array("2:1,2,3;1:4".utf8),
            Array("active sound vip\nstarting - vip\n".utf8), Array("5 open 7 ended".utf8), Array("a\tb\n".utf8),
        ])
    ) { input throws(Violation) in
        var bench = FailoverBench(adopts: input.array.first.map { $0 >= 128 } ?? false)
        for byte in input.array {
            try bench.step(byte)
            try bench.reviewAddress(disturbedBy: byte)
        }
        try bench.settle()
        let bytes = input.array
        try require(TagReport(TagReport(bytes).value) == TagReport(bytes), "a report changed when it was repeated")
        let settings = CommonSettings(value: CommonSettings(value: bytes).value)
        try require(CommonSettings(value: settings.value) == settings, "settings changed when they were repeated")
        if let waivers = Waivers(value: bytes) {
            try require(Waivers(file: waivers.file(beside: 2), beside: 2) == waivers, "waivers changed in their file")
        }
        var pair = WaiverBench()
        for byte in bytes { try pair.step(byte) }
        if let quorums = Quorum.list(bytes) {
            try require(Quorum.list(Quorum.text(of: quorums)) == quorums, "quorums changed when they were repeated")
        }
        if let order = Order(key: Array("failover/drain/7".utf8), value: bytes) {
            try require(Order(key: order.key, value: order.value) == order, "an order changed when it was repeated")
            try require(order.time < .max / 2, "no later order can replace this one")
        }
    }
}

/// Two servers whose orders and announcements arrive late, or never. A server that needs no majority must have no rival.
private struct WaiverBench {
    private var stored = [Waivers(), Waivers()]
    /// All that each server has announced, and all orders about it.
    private var announced: [[Waivers]] = [[Waivers()], [Waivers()]]
    private var orders: [[Order]] = [[], []]

    mutating func step(_ byte: UInt8) throws(Violation) {
        let (own, other, age) = (Int(byte & 1), Int(~byte & 1), Int(byte >> 3) % 4)
        if byte & 6 == 0 {
            let count = orders[own].count
            return orders[own].append(Order(.drain(Int32(own + 1), count % 2 == 0), at: UInt64(count + 1)))
        }
        var situation = Waivers.Situation()
        situation.partner = announced[other].dropLast(age).last
        situation.isPartnerAlive = byte & 32 == 0
        situation.drain = orders[own].dropLast(byte & 64 == 0 ? 0 : 1).last
        situation.partnersDrain = orders[other].dropLast(byte & 128 == 0 ? 0 : 1).last
        stored[own] = stored[own].next(in: situation)
        announced[own].append(stored[own])
        for (holder, giver) in [(own, other), (other, own)] {
            try require(!stored[holder].held.isOpen || stored[giver].given.isOpen, "a waiver has ended too early")
        }
    }
}

/// A ``TagKeeper`` and the server that it looks after.
private struct FailoverBench {
    private var keeper = TagKeeper(1, tags: ["vip"], TagKeeper.Timing(lease: .seconds(2)))
    private var milliseconds: Int64 = 0
    private var isActive = false
    /// The requests to activate the tag that the server has not processed yet.
    private var activations = 0
    /// The lease of the node, by its fencing number.
    private var lease: UInt64?
    private var fence: UInt64 = 0
    private var address = AddressKeeper()
    private var interface = InterfaceState()
    private var neighbours = NeighbourWatch()
    private var probes = ProbeHistory()

    init(adopts: Bool) { if adopts { keeper.adopt("vip") } }

    private var now: Instant { Instant(nanoseconds: milliseconds * 1_000_000, unixSeconds: 1_790_000_000) }

    mutating func step(_ byte: UInt8) throws(Violation) {
        milliseconds += Int64(byte >> 4) * 20
        switch byte & 15 {
        case 0, 1, 2: try look()
        case 3:
            if lease == nil {
                fence += 1
                lease = fence
                let fence = fence
                try act { $0.acquired("vip", fence: fence, at: $1) }
            }
        case 4: try loseLease()
        case 5: try act { $0.serverSilent(isDown: false, at: $1) }
        case 6:
            // Requests to a server that stops end with an error.
            while activations > 0 { try answerActivation() }
            isActive = false
            try act { $0.serverSilent(isDown: true, at: $1) }
        case 7, 8: try answerActivation()
        case 9: isActive = true
        case 10: isActive = false
        case 11: try act { $0.move("vip", to: byte < 128 ? 2 : 1, at: $1) }
        case 12 where byte >= 192, 13 where byte >= 192: try act { $0.setPaused(byte & 1 == 0, at: $1) }
        case 12: try act { $0.setDrained(true, at: $1) }
        case 13: try act { $0.setDrained(false, at: $1) }
        case 14:
            var peers = PeerView()
            (peers.hasAlternative, peers.isIdle) = (byte & 16 != 0, byte & 32 != 0)
            peers.lacksMajority = byte & 64 != 0
            try act { $0.see(peers, of: "vip", at: $1) }
            let outcome: ServerHealth.Outcome = byte & 64 != 0 ? .passed : .failed("it fails")
            try act { $0.checked(byte & 32 == 0 ? .sip : .link, of: byte & 16 == 0 ? "vip" : nil, outcome, at: $1) }
            try act { $0.setWork(of: "vip", hasFailed: byte & 128 != 0, at: $1) }
        default: try act { $0.tick(at: $1) }
        }
    }

    /// Lets the server answer for some seconds, and checks the result.
    mutating func settle() throws(Violation) {
        var peers = PeerView()
        peers.wasRequested = true
        try act { $0.setPaused(false, at: $1) }
        try act { $0.see(peers, of: "vip", at: $1) }
        for _ in 0..<100 {
            milliseconds += 50
            while activations > 0 { try answerActivation() }
            try look()
            try reviewAddress(disturbedBy: 0)
        }
        try require((interface.address == .usable) == (lease != nil), "the address does not follow the lease")
        try require(isActive == (lease != nil), "active: \(isActive), lease: \(lease.map { "\($0)" } ?? "none")")
    }

    mutating func reviewAddress(disturbedBy byte: UInt8) throws(Violation) {
        if byte % 5 == 1 { interface.address = [.absent, .usable, .duplicate][Int(byte % 3)] }
        interface.hasCarrier = byte % 7 != 1
        if byte % 11 == 1 {
            interface.received += 1
            _ = neighbours.needsNeighbours(of: interface, isOwner: true, at: now)
            try require(!neighbours.isCutOff, "an interface that receives packets counts as cut off")
        } else if neighbours.needsNeighbours(of: interface, isOwner: lease != nil, at: now) {
            let asked = neighbours.take([.init(IPAddress(ipv4: UInt32(byte)), isReachable: byte & 1 == 0)], at: now)
            try require(asked.count <= 4, "too many neighbours are asked")
        } else if neighbours.needsSample(at: now) {
            let pinged = neighbours.sample((0..<byte).map { IPAddress(ipv4: UInt32($0)) }, at: now)
            try require(pinged.count <= 4, "too many neighbours are pinged")
            for neighbour in pinged where byte & 2 == 0 { neighbours.noteEcho(from: neighbour, sentAt: now) }
        }
        let socket = HostAndPort("192.0.2.50", Int(byte >> 6))
        let failed = probes.take([(socket, byte & 3 == 0 ? .answered : .silent)])
        try require(failed == nil || probes.isProven(socket), "a socket fails although it has never answered")
        guard let action = address.review(keeper.wish(forAddressOf: "vip"), interface, voters: [], at: now) else {
            return
        }
        try require(action == .remove || lease != nil || keeper.isPaused, "the address is claimed without a lease")
        if action != .announce { interface.address = action == .add ? .usable : .absent }
        _ = address.performed(action, at: now)
    }

    private mutating func look() throws(Violation) {
        let (asked, isActive) = (now, isActive)
        milliseconds += 1
        try act { $0.serverAnswered(.init(tags: ["vip": isActive]), askedAt: asked, at: $1) }
    }

    private mutating func loseLease() throws(Violation) {
        lease = nil
        try act { $0.lost("vip", at: $1) }
    }

    private mutating func answerActivation() throws(Violation) {
        guard activations > 0 else { return }
        activations -= 1
        isActive = true
        try act { $0.activationEnded("vip", at: $1) }
    }

    private mutating func act(_ body: (inout TagKeeper, Instant) -> Void) throws(Violation) {
        body(&keeper, now)
        let actions = keeper.actions
        keeper.actions = []
        for action in actions {
            switch action {
            case .activate(_, let fence):
                try require(fence == lease, "activated without a lease")
                activations += 1
            case .fence: isActive = false
            case .giveUp:
                try require(lease != nil, "gave up a lease that it does not have")
                lease = nil
            case .started(_, let fence): try require(fence == lease, "started without a lease")
            case .setCandidate, .ended, .readinessChanged, .disobeyed: break
            }
        }
    }
}
