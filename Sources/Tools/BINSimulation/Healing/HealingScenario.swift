package import BINHealing
import BINWire

/// One seeded history of faults and requests, played with agents that heal and without any.
package struct HealingScenario: Sendable {
    package struct Result: Sendable {
        /// The checks that have failed, as sentences.
        package var violations: [String] = []
        /// The records that end worse than without agents although each write of them was true. A later fault has then hit the
        /// repaired copy, as it would have hit a replicated one.
        package var mishaps: [String] = []
        /// The numbers of wrong records at the end, summed over the servers.
        package var wrong = (withAgents: 0, alone: 0)
        /// The numbers of calls that were hung up, billed by a timer, or refused.
        package var harmedCalls = (withAgents: 0, alone: 0)
        /// The faults, deeds, repairs and changes of records, if ``tellsStory`` is set.
        package var story: [String] = []
    }

    /// The things that a cluster has besides contacts, calls and gateways of one release.
    package enum Shape: CaseIterable, Sendable {
        case plain, mixedReleases, midRegistrar, cache
    }

    package var shape = Shape.plain
    package var ignoredRule: HealingRule?
    /// Whether users also make changes that leave no trace. No healer that copies records can be right in all such histories.
    package var hidesEnds = false
    package var tellsStory = false
    private let seed: UInt64

    package init(seed: UInt64) { self.seed = seed }

    package func run() -> Result {
        var random = SeededRandom(seed: seed)
        var site = ModelSite(shape, &random)
        var settings = Healer.Settings(node: 0)
        settings.ignoredRule = ignoredRule
        if shape == .cache { settings.kinds.append(.cache) }
        settings.restore = random.happens(1, of: 4) ? RestoreScope.none : .contacts
        // These agents treat the few phones as they would a million.
        if random.happens(1, of: 10) { settings.slice = 4 }
        var agents = ModelAgents(site, settings, seed: random.next())
        var users = ModelUsers(site, hidesEnds: hidesEnds, seed: random.next())
        var clusters = [ModelCluster(site), ModelCluster(site)]
        var story = tellsStory ? Story(site) : nil
        var result = Result()
        var miswritten: Set<ModelUsers.Subject> = []
        var repairedAt: Int64 = 0
        let calm = ModelSite.faultyPeriod.upperBound + 10_000
        while site.now < max(calm, repairedAt) + 8000 || !agents.areSettled {
            guard site.now < calm + 60_000 else {
                result.violations.append("the agents do not come to rest")
                break
            }
            site.advance()
            users.act(on: &clusters, site, isBusy: site.now < calm)
            for world in clusters.indices { clusters[world].advance(in: site, isLive: users.isLive) }
            story?.note(users.deeds, site)
            for host in site.hosts {
                for repair in agents.advance(host, &clusters[0], site) {
                    miswritten.formUnion(apply(repair, to: &clusters[0].servers[host], at: host, users))
                    if shape == .midRegistrar, repair.packets.contains(where: ModelServer.unregisters) {
                        result.violations.append("a repair reaches the main registrar")
                    }
                    repairedAt = site.now
                    story?.note(repair, at: host, site)
                }
            }
            story?.note(clusters, users, site)
        }
        judge(clusters[0], beside: clusters[1], users, site, miswritten, into: &result)
        result.story = story?.lines ?? []
        return result
    }

    /// Applies a repair. Returns the records of which it adds a false or a second form, or removes a true one.
    private func apply(_ repair: Repair, to server: inout ModelServer, at host: Int, _ users: ModelUsers)
        -> [ModelUsers.Subject]
    {
        let subjects = ModelUsers.Subject(repair.subject).map(users.neighbours) ?? []
        let before = subjects.map { Set(users.forms(of: $0, on: server)) }
        for packet in repair.packets { server.apply(packet) }
        return zip(subjects, before).compactMap { subject, before in
            let after = Set(users.forms(of: subject, on: server))
            let truth = Set(users.truth(of: subject, at: host))
            if after.count > max(before.count, truth.count) { return subject }
            return after.subtracting(before).isSubset(of: truth) && before.subtracting(after).isDisjoint(with: truth)
                ? nil : subject
        }
    }

    private func judge(
        _ healed: ModelCluster, beside control: ModelCluster, _ users: ModelUsers, _ site: ModelSite,
        _ miswritten: Set<ModelUsers.Subject>, into result: inout Result
    ) {
        result.harmedCalls = (healed.effects.count, control.effects.count)
        let hasOnlyCuts = site.faults.allSatisfy { $0.kind == .partition || $0.kind == .brokenLinks }
        for subject in users.subjects {
            var harms: [String] = []
            defer { if miswritten.contains(subject) { result.violations += harms } else { result.mishaps += harms } }
            for host in site.hosts {
                let truth = users.truth(of: subject, at: host)
                let forms = users.forms(of: subject, on: healed.servers[host])
                let isRightAlone = users.forms(of: subject, on: control.servers[host]) == truth
                if !isRightAlone { result.wrong.alone += 1 }
                guard forms != truth else { continue }
                result.wrong.withAgents += 1
                if isRightAlone {
                    harms.append("\(subject) is worse: node \(host + 1) has \(forms), not \(truth)")
                } else if hasOnlyCuts, !hidesEnds, users.mustHeal(subject) {
                    result.violations.append("\(subject) is unhealed: node \(host + 1) has \(forms), not \(truth)")
                }
            }
            guard case .call(let index) = subject, let effects = healed.effects[ModelUsers.callID(index)] else {
                continue
            }
            let alone = control.effects[ModelUsers.callID(index)] ?? ModelCluster.Effects()
            if effects.isHungUp, !alone.isHungUp { harms.append("\(subject) is hung up") }
            if effects.timedOut > alone.timedOut { harms.append("\(subject) is billed again") }
            if effects.isRefused, !alone.isRefused { harms.append("\(subject) is refused") }
        }
        for (tag, host) in site.serving.enumerated() {
            let lost = control.servers[host].tags.subtracting(healed.servers[host].tags)
            if lost.contains(ModelSite.tag(tag)) {
                result.violations.append("tag\(tag) is taken from node \(host + 1)")
            }
        }
    }
}

/// The account of a history, for those who look into a violation.
private struct Story {
    private(set) var lines: [String]
    private var states: [ModelUsers.Subject: String] = [:]

    init(_ site: ModelSite) {
        lines = ["site: \(site.isPair ? "a pair" : "\(site.hosts.count) servers")\(site.hasSQL ? " with SQL" : "")"]
        lines += site.faults.map { fault in
            let retry = fault.retry.flatMap { fault.cuts ? ", packets \($0) late" : nil }
            return "site: \(fault.kind) of node \(fault.host + 1) in \(fault.period)\(retry ?? "")"
        }
    }

    mutating func note(_ deeds: [String], _ site: ModelSite) {
        lines += (site.takenTags.map { "site: node \(site.serving[$0] + 1) takes tag\($0)" } + deeds).map {
            "\(site.now) \($0)"
        }
    }

    mutating func note(_ repair: Repair, at host: Int, _ site: ModelSite) {
        let name = ModelUsers.Subject(repair.subject).map { "\($0)" } ?? repair.subject.name ?? ""
        lines.append(
            "\(site.now) agent \(host + 1): \(repair.action) \(name), \(repair.reason), \(repair.justification)")
    }

    mutating func note(_ clusters: [ModelCluster], _ users: ModelUsers, _ site: ModelSite) {
        for subject in users.subjects {
            let state = clusters.map { cluster in
                cluster.servers.map { "[\(users.forms(of: subject, on: $0).joined(separator: " "))]" }.joined()
            }.joined(separator: ", alone ")
            if states.updateValue(state, forKey: subject) != state { lines.append("\(site.now) \(subject): \(state)") }
        }
    }
}
