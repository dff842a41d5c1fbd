import AgentProtocol
import BINHealing
import BINMessages
import BINReplica
import BINWire
import ManagementProtocol

/// Measures the messages of agents that heal in a cluster of any size, and heals a split in it.
package struct AgentScale {
    /// The bytes that one agent sends and receives per second, without the headers of gossip, TCP and IP.
    package struct Traffic: Sendable {
        package var ledgers = 0
        package var reports = 0
        package var comparisons = 0
    }

    package struct Result: Sendable {
        package let atRest: Traffic
        /// The further bytes for each change in the cluster.
        package let bytesPerChange: Int
        /// The seconds from the end of the split until all servers are equal; nil if they stay different.
        package let healing: Double?
    }

    private var servers: [ModelServer]
    private var schedulers: [Int: SyncScheduler] = [:]
    private var agents: [Healer?] = []
    private var milliseconds: Int64 = 0
    /// Whether the last host is cut off from the others.
    private var isSplit = false
    private var phones = 0
    /// The bytes of the messages of the first agent about ledgers.
    private var bytes = 0

    private static let stepsPerSecond = 5

    /// Those of an active server without a limit of contacts.
    private var traits: ServerTraits {
        var traits = ServerTraits()
        traits.registrar = .plain
        traits.hasAddresses = true
        return traits
    }

    package init(nodes: Int) {
        servers = (1...max(nodes, 2)).map { ModelServer(Int32($0)) }
        let packets = RecordPackets(ModelServer.release, routing: Routing(cluster: 1, source: 999, destination: 1))
        agents = servers.indices.map { index in
            packets.map { Healer(.init(node: Int32(index + 1)), $0, run: Int32(index + 1), at: now) }
        }
    }

    private var now: Instant {
        Instant(nanoseconds: milliseconds * 1_000_000, unixSeconds: 1_800_000_000 + milliseconds / 1000)
    }

    package mutating func run() -> Result {
        _ = run(seconds: 6, changesPerStep: 0)
        var atRest = requests()
        atRest.ledgers = run(seconds: 1, changesPerStep: 0)
        // Each node makes one change, and the second of rest passes the last ones on.
        let perStep = (servers.count + Self.stepsPerSecond - 1) / Self.stepsPerSecond
        let busy = run(seconds: 1, changesPerStep: perStep) + run(seconds: 1, changesPerStep: 0)
        let bytesPerChange = (busy - 2 * atRest.ledgers) / phones
        isSplit = true
        _ = run(seconds: 4, changesPerStep: 1)
        register(at: servers.count - 1)
        _ = run(seconds: 4, changesPerStep: 0)
        isSplit = false
        let steps = (1...20 * Self.stepsPerSecond).first { _ in
            step()
            return servers.allSatisfy { $0.replica.contacts.count == phones }
        }
        return Result(
            atRest: atRest, bytesPerChange: bytesPerChange,
            healing: steps.map { Double($0) / Double(Self.stepsPerSecond) })
    }

    /// Returns the bytes of the first agent in that time.
    private mutating func run(seconds: Int, changesPerStep: Int) -> Int {
        bytes = 0
        for _ in 0..<seconds * Self.stepsPerSecond {
            for _ in 0..<changesPerStep { register(at: phones % servers.count) }
            step()
        }
        return bytes
    }

    private func areLinked(_ one: Int, _ other: Int) -> Bool {
        one != other && !(isSplit && max(one, other) == servers.count - 1)
    }

    private mutating func register(at index: Int) {
        let now = now
        phones += 1
        var contact = Contact(AddressOfRecord("user\(phones)"), uri: "sip:user\(phones)@192.0.2.1", expires: 0)
        // A usual phone makes a packet of about 290 bytes.
        contact.attributes = String(repeating: "a", count: 140)
        for packet in servers[index].register(contact) {
            agents[index]?.log(packet, at: now)
            for other in servers.indices where areLinked(index, other) { servers[other].apply(packet) }
        }
    }

    private mutating func step() {
        milliseconds += 1000 / Int64(Self.stepsPerSecond)
        let now = now
        for index in servers.indices {
            guard var agent = agents[index].take() else { continue }
            let links = servers.indices.filter { $0 != index }.map {
                (Int32($0 + 1), ServerLink(areLinked(index, $0) ? .direct : .none))
            }
            agent.tick(links: Dictionary(uniqueKeysWithValues: links), serverStart: "start", at: now)
            agent.note(traits)
            agent.note(tags: [], among: [])
            for other in servers.indices where areLinked(index, other) {
                let request = agent.request(to: Int32(other + 1))
                guard let page = agents[other]?.page(for: request, at: now) else { continue }
                _ = agent.take(page, of: Int32(other + 1), askedAt: now, at: now)
                if index == 0 || other == 0 { bytes += Self.length(of: [.askLedger(request), .ledger(page)]) }
            }
            schedulers[index, default: SyncScheduler()].serve(&agent, from: servers[index], at: now)
            for packet in agent.repairs(limit: Repair.batch, at: now).flatMap(\.packets) {
                servers[index].apply(packet)
            }
            agents[index] = agent
        }
    }

    /// Returns the traffic of the requests that do not depend on changes (AG-8, AG-10).
    private func requests() -> Traffic {
        var (report, listing) = (HostReport(), ClusterListing())
        let ids = Set(1...Int32(servers.count))
        for id in ids {
            let url = BINEndpoint(host: "192.0.2.\(id)", port: 5555)
            if id != 1 { listing.peers[id] = .init(url: url, link: .up, isEnabled: true, isReachable: true) }
            listing.neighbours[id] = ids.subtracting([id])
        }
        report.listing = listing
        let digest = RecordDigest(servers[0].replica.contacts, at: 0)
        let questions = DigestWalk(digest).questions
        let comparison = Self.length(of: [.compare(.contact, questions), .compared(digest.answers(to: questions))])
        // Each agent asks, and is asked.
        let exchanges = 2 * (servers.count - 1)
        return Traffic(
            reports: exchanges * Self.length(of: [.askReport(), .report(report)]) / 2,
            comparisons: exchanges * 2 * comparison / 3)
    }

    private static func length(of messages: [AgentMessage.Content]) -> Int {
        messages.reduce(0) { $0 + ((try? AgentMessage($1, number: .max, node: 1).encoded().count) ?? 0) }
    }
}
