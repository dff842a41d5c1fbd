import BINMessages
import BINSimulation
import BINWire

@testable import BINHealing

/// Two servers with their agents.
struct Pair {
    static let packets = {
        guard let packets = RecordPackets(ModelServer.release, routing: Routing(cluster: 1, source: 9, destination: 1))
        else { preconditionFailure("the release cannot be healed") }
        return packets
    }()

    var servers = [ModelServer(1), ModelServer(2)]
    var agents: [Healer?] = []
    var starts = ["a", "a"]
    /// The agents that run, but get no packets from their servers.
    var deaf: Set<Int> = []
    var serversAreLinked = true
    var agentsAreLinked = true
    /// Whether an operator has disabled the second server on the first one.
    var isLinkDisabled = false
    /// The number of times that the connections of the servers have delivered late packets.
    var drains: Int32 = 0
    var givesSyncs = true
    /// Whether the servers take repairs.
    var takesRepairs = true
    var snapshots = 0
    var repairs: [Repair] = []
    /// The packets of one server that an agent has passed to the other one.
    var passed: [[UInt8]] = []
    var traits = [ServerTraits(), ServerTraits()]
    var now = Instant(nanoseconds: 0, unixSeconds: 0)
    private var schedulers = [SyncScheduler(), SyncScheduler()]
    private var milliseconds: Int64 = 0
    private var settings = Healer.Settings(node: 0)
    private let configure: (inout Healer.Settings) -> Void

    /// - Parameter configure: changes the settings of each agent.
    init(
        writes: Bool = true, keepsTwins: Bool? = false, slice: Int? = nil, restore: RestoreScope? = .contacts,
        second: Release = ModelServer.release, configure: @escaping (inout Healer.Settings) -> Void = { _ in }
    ) {
        self.configure = configure
        servers[1] = ModelServer(2, release: second)
        settings.writes = writes
        settings.restore = restore
        settings.slice = slice ?? settings.slice
        for index in 0...1 {
            traits[index].keepsTwins = keepsTwins
            traits[index].registrar = .plain
            traits[index].loadsContacts = false
            traits[index].hasAddresses = true
            traits[index].pingedContacts = .flagged("REMOVE")
            servers[index].gateways = ["a": 0, "b": 0]
        }
        run(0.2)
        agents = [agent(0), agent(1)]
        run(8)
    }

    func agent(_ index: Int) -> Healer {
        var settings = settings
        settings.node = Int32(index + 1)
        configure(&settings)
        let packets = RecordPackets(servers[index].release, routing: Self.packets.routing) ?? Self.packets
        return Healer(settings, packets, run: Int32(milliseconds % 1_000_000 + 1), at: now)
    }

    /// The Call-IDs of the dialogs of each server.
    var calls: [[String]] { servers.map { $0.dialogs.map(\.callID).sorted() } }

    /// The reasons for which each agent leaves differences alone.
    var restraints: [Set<Restraint>] { agents.map { Set($0?.leftAlone(limit: 1000).map(\.restraint) ?? []) } }

    /// Cuts servers and agents apart while `body` runs, and lets them heal.
    mutating func partition(_ body: (inout Pair) throws -> Void) rethrows {
        run(3)
        link(false)
        run(5)
        try body(&self)
        run(6)
        link(true)
        run(15)
    }

    static func contact(_ user: String, callID: String = "c", cseq: Int32 = 1) -> Contact {
        var contact = Contact(AddressOfRecord(user), uri: "sip:\(user)@192.0.2.1", expires: Contact.permanent)
        (contact.callID, contact.cseq) = (callID, cseq)
        return contact
    }

    /// Returns the packet of a call whose first variable has a type that no release knows.
    static func withUnknownType(_ packet: [UInt8]) -> [UInt8] {
        packet.replacing(Array("#1#".utf8), with: Array("#7#".utf8), maxReplacements: 1)
    }

    /// The contacts of each server, such as `alice c 1`.
    var phones: [[String]] { servers.map { $0.contacts.map { "\($0.aor.name) \($0.callID) \($0.cseq)" }.sorted() } }

    mutating func change(at index: Int, _ body: (inout ModelServer) -> [[UInt8]]) {
        for packet in body(&servers[index]) {
            if !deaf.contains(index) { agents[index]?.log(packet, at: now) }
            if serversAreLinked { servers[1 - index].apply(packet) }
        }
    }

    mutating func register(_ contact: Contact, at index: Int) { change(at: index) { $0.register(contact) } }

    mutating func remove(_ user: String, at index: Int) {
        change(at: index) { server in server.contacts.filter { $0.aor.name == user }.flatMap { server.remove($0) } }
    }

    mutating func link(_ isLinked: Bool) { (serversAreLinked, agentsAreLinked) = (isLinked, isLinked) }

    mutating func skip(_ seconds: Double) {
        milliseconds += Int64(seconds * 1000)
        now = Instant(nanoseconds: milliseconds * 1_000_000, unixSeconds: 1_800_000_000 + milliseconds / 1000)
    }

    mutating func run(_ seconds: Double) {
        for _ in 0..<Int(seconds * 5) {
            skip(0.2)
            for index in agents.indices {
                guard var agent = agents[index].take() else { continue }
                let other = Int32(2 - index)
                var link = ServerLink(serversAreLinked ? .direct : .none)
                link.drains = drains
                link.isDisabled = isLinkDisabled && index == 0
                agent.tick(links: [other: link], serverStart: deaf.contains(index) ? nil : starts[index], at: now)
                agent.note(traits[index])
                agent.note(tags: servers[index].tags, among: Set(servers.flatMap(\.tags)))
                agent.note(.complete, of: .cache)
                if agentsAreLinked, let page = agents[1 - index]?.page(for: agent.request(to: other), at: now) {
                    passed += agent.take(page, of: other, askedAt: now, at: now).flatMap(\.packets)
                }
                if givesSyncs, !schedulers[index].serve(&agent, from: servers[index], at: now).isEmpty {
                    snapshots += 1
                }
                for repair in agent.repairs(limit: 200, at: now) {
                    repairs.append(repair)
                    if settings.isWritten(repair), takesRepairs {
                        for packet in repair.packets { servers[index].apply(packet) }
                    }
                }
                agents[index] = agent
            }
        }
    }

    /// Ends a server, and starts it again with a sync from the other one.
    mutating func restartServer(_ index: Int, after seconds: Double) {
        let former = deaf
        (serversAreLinked, deaf) = (false, former.union([index]))
        run(seconds)
        (servers[index], starts[index]) = (
            ModelServer(Int32(index + 1), release: servers[index].release), starts[index] + "a"
        )
        let donor = servers[1 - index]
        servers[index].syncContacts(from: donor)
        servers[index].syncDialogs(from: donor)
        (serversAreLinked, deaf) = (true, former)
    }

    /// Ends an agent, and starts it again with its log.
    mutating func restartAgent(_ index: Int, meanwhile: (inout Pair) -> Void) -> Bool {
        guard let saved = agents[index]?.takeUnsaved() else { return false }
        agents[index] = nil
        meanwhile(&self)
        var next = agent(index)
        defer { agents[index] = next }
        return next.restore(saved.memory, batches: [saved.batch])
    }
}
