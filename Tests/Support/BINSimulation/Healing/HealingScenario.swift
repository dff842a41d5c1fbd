import BINHealing
import BINWire

/// One seeded history of faults and requests, played with agents that heal and without any.
package struct HealingScenario: Sendable {
    package struct Result: Sendable {
        /// The checks that have failed, as sentences.
        package var violations: [String] = []
        /// The writes that break a rule of the guard.
        package var breaches: [Breach] = []
        /// The outcomes that are worse than without agents after a false write, although the users were careful.
        package var errors: [String] = []
        /// The other outcomes that are worse than without agents. With careful users, each write of such a record was true, and a
        /// later fault has hit the repaired copy.
        package var mishaps: [String] = []
        /// The numbers of wrong records at the end, summed over the servers.
        package var wrong = (withAgents: 0, alone: 0)
        /// The wrong records with agents, by their kind and by the reason for which the agent has left them.
        package var causes: [String: Int] = [:]
        /// The number of records that are wrong on a server only with agents, and the number that are wrong only without.
        package var changed = (worse: 0, better: 0)
        /// The live calls and phones that a server lacks only with agents, as sentences.
        package var missing: [String] = []
        /// The ended calls and phones that a server keeps only with agents, as sentences.
        package var lingering: [String] = []
        /// The numbers of calls that were hung up, billed by a timer, or refused.
        package var harmedCalls = (withAgents: 0, alone: 0)
        /// The faults, deeds, repairs and changes of records, if ``tellsStory`` is set.
        package var story: [String] = []

        /// All that must not happen, and the errors.
        package var failures: [String] { breaches.map(\.text) + violations + errors }
    }

    /// The ways in which a site differs from the plain one: a pair with one tag, or active servers with a tag each.
    package enum Shape: CaseIterable, Sendable {
        case plain, mixedReleases, midRegistrar, cache
        /// The servers have no sharing tags.
        case untagged
        /// A pair has two floating addresses, each with a tag.
        case twoTags
        /// The agents cannot tell whether the registrar has a limit of contacts.
        case unknownRegistrar
        /// A takeover needs ten seconds.
        case slowTakeover
        /// With heedless users, the script of a server removes the phones and marks the gateways that it cannot reach.
        case scripts
    }

    /// The behaviour of phones, callers and operators.
    package enum Conduct: CaseIterable, Sendable {
        /// Users make only changes that leave a trace. So no write may be false, and complete logs must heal each difference.
        case careful
        /// Users act without regard to agents or faults. Calls also end by MI, phones expire and change their URIs, operators flush
        /// caches, and the site has ``ModelCircumstances``. No healer that copies records can be right in all such histories.
        case heedless
    }

    /// A wrong fact that all agents get. Their writes then break a rule, which shows that the audit can find that.
    package enum Falsehood: CaseIterable, Sendable {
        /// Each server is active, and has no tag.
        case allAreActive
        case noLinkIsDisabled
        case noLimitOfContacts
    }

    package var shape = Shape.plain
    package var conduct = Conduct.careful
    package var falsehood: Falsehood?
    package var tellsStory = false
    private let seed: UInt64

    package init(seed: UInt64) { self.seed = seed }

    package func run() -> Result {
        var random = SeededRandom(seed: seed)
        var site = ModelSite(shape, conduct, seed: seed, &random)
        var settings = Healer.Settings(node: 0)
        if shape == .cache { settings.kinds.append(.cache) }
        // Beside a limit of contacts, an agent restores nothing by default.
        settings.restore =
            random.happens(1, of: 4) || site.circumstances.contactLimit != nil ? RestoreScope.none : .contacts
        // These agents treat the few phones as they would a million.
        if random.happens(1, of: 10) { settings.slice = 4 }
        var agents = ModelAgents(site, settings, told: falsehood, seed: random.next())
        var users = ModelUsers(site, seed: random.next())
        var clusters = [ModelCluster(site), ModelCluster(site)]
        var story = tellsStory ? Story(site) : nil
        var result = Result()
        var audit = WriteAudit()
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
            audit.note(clusters[0], site)
            for world in clusters.indices { clusters[world].advance(in: site, isLive: users.isLive) }
            audit.note(clusters[0], site)
            story?.note(users.deeds, site)
            for host in site.hosts {
                let repairs = agents.advance(host, &clusters[0], site)
                audit.check(repairs, at: host, clusters[0], site)
                for repair in repairs {
                    miswritten.formUnion(apply(repair, to: &clusters[0].servers[host], at: host, users))
                    if shape == .midRegistrar, repair.packets.contains(where: ModelServer.unregisters) {
                        result.violations.append("a repair reaches the main registrar")
                    }
                    repairedAt = site.now
                    story?.note(repair, at: host, site)
                }
                if !repairs.isEmpty { audit.note(clusters[0], site, isRepair: true) }
            }
            story?.note(clusters, users, site)
        }
        judge(clusters[0], beside: clusters[1], users, site, agents, miswritten, into: &result)
        result.breaches = audit.breaches
        for host in site.hosts where tellsStory {
            for (repair, restraint) in agents.leftAlone(at: host) {
                story?.note(repair, at: host, site, left: restraint)
            }
        }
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
        _ agents: ModelAgents, _ miswritten: Set<ModelUsers.Subject>, into result: inout Result
    ) {
        result.harmedCalls = (healed.effects.count, control.effects.count)
        let left = site.hosts.map(agents.leftAlone)
        let hasOnlyCuts = site.faults.allSatisfy { $0.kind == .partition || $0.kind == .brokenLinks }
        for subject in users.subjects {
            var harms: [String] = []
            defer {
                if conduct == .careful, miswritten.contains(subject) {
                    result.errors += harms
                } else {
                    result.mishaps += harms
                }
            }
            func expected(at host: Int, in cluster: ModelCluster) -> [String] {
                if case .call(let index) = subject, cluster.effects[ModelUsers.callID(index)]?.endsAlone(site) == true {
                    return []
                }
                return users.truth(of: subject, at: host)
            }
            for host in site.hosts {
                let isRightAlone =
                    users.forms(of: subject, on: control.servers[host]) == expected(at: host, in: control)
                let truth = expected(at: host, in: healed)
                let forms = users.forms(of: subject, on: healed.servers[host])
                if !isRightAlone, forms == truth { result.changed.better += 1 }
                if !isRightAlone { result.wrong.alone += 1 }
                guard forms != truth else { continue }
                result.wrong.withAgents += 1
                let restraint = left[host].first { ModelUsers.Subject($0.repair.subject) == subject }?.restraint
                let isRightSomewhere = site.hosts.contains { users.forms(of: subject, on: healed.servers[$0]) == truth }
                let fault = forms.isEmpty ? "missing" : truth.isEmpty ? "ended" : "outdated"
                let cause = isRightSomewhere ? restraint?.rawValue ?? "unnoticed" : "wrong everywhere"
                result.causes["\(fault) \("\(subject)".prefix { $0 != "(" }) (\(cause))", default: 0] += 1
                if isRightAlone {
                    result.changed.worse += 1
                    let harm = "\(subject) is worse: node \(host + 1) has \(forms), not \(truth)"
                    // The rules let an ended form stay if an agent names it, or if its removal looks like a timeout (HE-37).
                    let isNamed = left.joined().contains { ModelUsers.Subject($0.repair.subject) == subject }
                    let isPinged = forms.allSatisfy { $0.hasSuffix(ModelCluster.pingFlag) }
                    let isLeftOnPurpose = (isNamed || isPinged) && Set(forms).isStrictSuperset(of: truth)
                    if !isLeftOnPurpose { harms.append(harm) }
                    if subject.isPhoneOrCall, forms.isEmpty { result.missing.append(harm) }
                    if subject.isPhoneOrCall, truth.isEmpty { result.lingering.append(harm) }
                } else if hasOnlyCuts, conduct == .careful, users.mustHeal(subject),
                    !mustStay(subject, healed, users, site, agents)
                {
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

    /// Returns whether the guard forbids the writes that would set a record right.
    private func mustStay(
        _ subject: ModelUsers.Subject, _ cluster: ModelCluster, _ users: ModelUsers, _ site: ModelSite,
        _ agents: ModelAgents
    ) -> Bool {
        let states = cluster.servers.enumerated().map { host, server in
            (forms: users.forms(of: subject, on: server), truth: users.truth(of: subject, at: host))
        }
        if states.allSatisfy({ $0.forms != $0.truth }) { return true }
        let restraints = site.hosts.flatMap(agents.leftAlone).filter {
            ModelUsers.Subject($0.repair.subject) == subject
        }
        let serving = users.servingHosts(of: subject, cluster, site)
        let isSurplus = serving.contains { states[$0].forms.count > states[$0].truth.count }
        return restraints.contains { _, restraint in
            switch restraint {
            case .serving, .untagged, .laterRefresh: isSurplus
            case .contactLimit: shape == .unknownRegistrar
            // Without the `matching_mode`, two contacts with one URI can be two phones.
            case .ambiguous: !agents.knowsMatching
            // The origin's own sync, or a late packet, has brought the record back there.
            case .contradicted: isSurplus
            default: false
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
        if site.conduct == .heedless { lines.append("site: \(site.circumstances)") }
    }

    mutating func note(_ deeds: [String], _ site: ModelSite) {
        lines += (site.takenTags.map { "site: node \(site.serving[$0] + 1) takes tag\($0)" } + deeds).map {
            "\(site.now) \($0)"
        }
    }

    mutating func note(_ repair: Repair, at host: Int, _ site: ModelSite, left: Restraint? = nil) {
        let name = ModelUsers.Subject(repair.subject).map { "\($0)" } ?? repair.subject.name ?? ""
        let cause = left.map { "left alone as \($0)" } ?? "\(repair.justification)"
        lines.append("\(site.now) agent \(host + 1): \(repair.action) \(name), \(repair.reason), \(cause)")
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
