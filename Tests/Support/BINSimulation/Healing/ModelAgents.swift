import BINHealing
import BINMessages
import BINWire

/// The agents of a ``ModelCluster``, with their files.
struct ModelAgents {
    private struct File {
        var memory: HealerMemory?
        var batches: [LedgerBatch] = []
        /// The time of the latest write; nil if the host has booted since.
        var savedAt: Int64?
    }

    private struct Host {
        var healer: Healer?
        var scheduler = SyncScheduler()
        var file = File()
        var earlierFile = File()
        /// The links and tags as the agent sees them, up to a second late.
        var links: [Int32: ServerLink] = [:]
        var tags: Set<String> = []
        /// The gateways in the latest snapshot.
        var gateways: [String: Int32]?
    }

    private var hosts: [Host]
    private var random: SeededRandom
    private let settings: Healer.Settings
    private let falsehood: HealingScenario.Falsehood?
    /// Whether the agents know the `matching_mode` of their servers.
    let knowsMatching: Bool

    /// The time at which the agents start. Earlier records are in no log.
    static let start: Int64 = 3000

    init(_ site: ModelSite, _ settings: Healer.Settings, told falsehood: HealingScenario.Falsehood?, seed: UInt64) {
        hosts = site.hosts.map { _ in Host() }
        random = SeededRandom(seed: seed)
        knowsMatching = random.happens(1, of: 2)
        self.settings = settings
        self.falsehood = falsehood
    }

    var areSettled: Bool { hosts.allSatisfy { $0.healer?.isSettled == true } }

    func leftAlone(at host: Int) -> [(repair: Repair, restraint: Restraint)] {
        hosts[host].healer?.leftAlone(limit: 100) ?? []
    }

    private func instant(of host: Int, _ site: ModelSite) -> Instant {
        Instant(nanoseconds: (site.now + Int64(host) * 777_777) * 1_000_000, unixSeconds: site.unixSeconds(at: host))
    }

    private func isPaused(_ host: Int, _ site: ModelSite) -> Bool { site.has(host) { $0.kind == .agentPause } }

    /// Runs one agent for a step, and returns its repairs.
    mutating func advance(_ host: Int, _ cluster: inout ModelCluster, _ site: ModelSite) -> [Repair] {
        guard site.now >= Self.start, !site.has(host, \.endsAgent) else {
            cluster.outboxes[host] = []
            stop(host, site)
            return []
        }
        if hosts[host].healer == nil || (site.now / ModelSite.step + Int64(host)).isMultiple(of: 4) {
            hosts[host].links = cluster.links(of: host)
            hosts[host].tags = falsehood == .allAreActive ? [] : cluster.servers[host].tags
            for node in hosts[host].links.keys where falsehood == .noLinkIsDisabled {
                hosts[host].links[node]?.isDisabled = false
            }
        }
        // Packets wait only for a process that has joined its server.
        if hosts[host].healer == nil, isPaused(host, site) { cluster.outboxes[host] = [] }
        guard !isPaused(host, site), var healer = hosts[host].healer.take() ?? start(host, site) else { return [] }
        let now = instant(of: host, site)
        observe(host, &healer, &cluster, site)
        for other in site.hosts where other != host && !isPaused(other, site) && site.linksAgents(host, other) {
            let node = Int32(other + 1)
            let theirs = instant(of: other, site)
            guard !random.happens(1, of: 10),
                let page = hosts[other].healer?.page(for: healer.request(to: node), at: theirs)
            else { continue }
            _ = healer.take(page, of: node, askedAt: now, at: now)
        }
        if hosts[host].scheduler.serve(&healer, from: cluster.servers[host], at: now).contains(.gateway) {
            hosts[host].gateways = cluster.servers[host].gateways
        }
        cluster.seenGateways[host] = healer.isSettled ? hosts[host].gateways : nil
        let repairs = healer.repairs(limit: 20, at: now)
        save(&healer, of: host, site)
        hosts[host].healer = healer
        return repairs
    }

    private func observe(_ host: Int, _ healer: inout Healer, _ cluster: inout ModelCluster, _ site: ModelSite) {
        let now = instant(of: host, site)
        let age = site.now - site.startedAt[host]
        let start = site.isRunning(host) && age >= 1000 ? "\(site.startedAt[host])" : nil
        var traits = ServerTraits()
        traits.pingedContacts = .flagged(ModelCluster.pingFlag)
        traits.loadsContacts = site.hasSQL
        traits.keepsTwins = knowsMatching ? site.circumstances.keepsTwins : nil
        let registrar: ServerTraits.Registrar = site.circumstances.contactLimit == nil ? .plain : .limited
        traits.registrar = site.shape == .unknownRegistrar ? .unknown : registrar
        if falsehood == .noLimitOfContacts { traits.registrar = .plain }
        traits.hasAddresses = site.hasAllAddresses(host) || falsehood == .allAreActive
        healer.advance(to: now)
        healer.note(traits)
        healer.note(mayBeFederated: false)
        for packet in exchange(&cluster.outboxes[host], with: []) { healer.log(packet, at: now) }
        if let start { healer.noteRunning(start: start, age: Int32(age / 1000)) }
        healer.tick(links: hosts[host].links, serverStart: start, at: now)
        guard start != nil else { return }
        healer.note(tags: hosts[host].tags, among: falsehood == .allAreActive ? [] : site.tags)
        if site.shape == .mixedReleases, healer.flagProbe != nil { healer.note(flags: ModelServer.flags) }
        if site.shape == .cache { healer.note(cluster.isSynced[host] ? .complete : .waiting, of: .cache) }
        healer.note(cluster.isSynced[host] || site.hasSQL ? .complete : .waiting, of: .contact)
        healer.note(cluster.isSynced[host] ? .complete : .waiting, of: .dialog)
        if cluster.justSynced.remove(host) != nil { healer.noteDifference() }
    }

    private mutating func start(_ host: Int, _ site: ModelSite) -> Healer? {
        let routing = Routing(cluster: 1, source: 99, destination: 1)
        guard let packets = RecordPackets(site.release(of: host), routing: routing) else { return nil }
        var settings = settings
        settings.node = Int32(host + 1)
        var healer = Healer(settings, packets, run: Int32(1 + random.below(1 << 30)), at: instant(of: host, site))
        hosts[host].scheduler = SyncScheduler()
        let file = hosts[host].file
        if let memory = file.memory {
            _ = healer.restore(memory, batches: file.batches, downtime: file.savedAt.map { site.now - $0 })
        }
        return healer
    }

    private mutating func stop(_ host: Int, _ site: ModelSite) {
        if var healer = hosts[host].healer.take(), site.has(host, { $0.kind == .agentStop }), site.isRunning(host) {
            healer.noteExit()
            save(&healer, of: host, site)
        }
        if site.has(host, { $0.kind == .oldDisk }) { hosts[host].file = hosts[host].earlierFile }
        if site.has(host, \.endsHost) { hosts[host].file.savedAt = nil }
    }

    private mutating func save(_ healer: inout Healer, of host: Int, _ site: ModelSite) {
        let (memory, batch) = healer.takeUnsaved()
        hosts[host].file.memory = memory
        hosts[host].file.savedAt = site.now
        if !batch.isEmpty { hosts[host].file.batches.append(batch) }
        if let keeps = batch.keeps { hosts[host].file.batches = hosts[host].file.batches.suffix(keeps) }
        if site.now < ModelSite.faultyPeriod.lowerBound { hosts[host].earlierFile = hosts[host].file }
    }
}
