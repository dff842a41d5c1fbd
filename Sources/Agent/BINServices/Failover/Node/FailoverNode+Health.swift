package import BINFailover
package import BINMessages
import BINNode
import BINWire
import Logging
import Scheduling

// Checks the server, and compares it with the others (FO-10, FO-11).

extension FailoverNode {
    /// The reasons why the server should not have tags, apart from its ``readiness``, as sentences.
    package var problems: [String] { failedChecks.map(\.cause) + planProblems }

    private var failedChecks: [TagFault] {
        var known: Set<TagFault> = []
        return keeper.failedChecks.map { check, cause in
            TagFault(check == .link ? .link : check == .memory ? .memory : .check, cause)
        }
        .filter { known.insert($0).inserted }
    }

    package var faults: [TagFault] {
        let ofTags = configuration.tags.flatMap { tag in
            (addressFaults[tag] ?? []) + [probeFaults[tag], reachFaults[tag]].compactMap(\.self)
        }
        return failedChecks + [probeFaults[nil]].compactMap(\.self) + ofTags
    }

    /// The work that fails at present, or for which the server still leaves its tag to others.
    package var failedWork: [(work: TagKeeper.Work, tag: WireName, failure: FailedCommand, isOwner: Bool)] {
        keeper.tags.flatMap { tag in
            [TagKeeper.Work.address, .command].compactMap { work in
                guard let failure = workFailures[tag.name]?[work],
                    failure.isAdopted ? tag.hasAdoptedWork : tag.hasFailed(work)
                else { return nil }
                return (work, tag.name, failure, tag.lease != nil)
            }
        }
    }

    /// Returns the state that the address of a tag must have now, and the voters that this node hears.
    package func wish(forAddressOf tag: WireName) async -> (wish: AddressKeeper.Wish, voters: Set<Int32>) {
        let voters = await gossip.voters(heardFor: tag)
        // A process that was suspended must not announce the address of the next owner.
        await checkLeases()
        return (hasBegun ? keeper.wish(forAddressOf: tag) : .asItIs, voters)
    }

    /// Call this after each review of the address of a tag.
    /// - Parameter isHeld: whether the host has the address for the tag.
    package func noteAddress(of tag: WireName, isHeld: Bool, link: ServerHealth.Outcome, _ faults: [TagFault]) {
        if isHeld { heldAddresses.insert(tag) } else { heldAddresses.remove(tag) }
        if isHeld { servedElsewhere.remove(tag) }
        addressFaults[tag] = faults
        act { $0.checked(.link, of: tag, link, at: $1) }
    }

    var serverAnswers: Bool { keeper.answers }

    /// Returns the other node that has a tag, if nothing known speaks against reaching its address from here.
    func soundOwner(of tag: WireName) async -> Int32? {
        guard keeper.tags.first(where: { $0.name == tag })?.hasLink == true,
            let owner = await gossip.owner(of: tag)?.node,
            owner != configuration.server, let entry = await gossip.tagReport(of: owner)?[tag]
        else { return nil }
        return entry.isActive && entry.isSound ? owner : nil
    }

    /// Returns whether this node needs to know that the address of a tag answers, also while its owner is silent.
    func awaitsOwner(of tag: WireName) -> Bool { stalls.isUnsteady(at: clock.now) && !heldAddresses.contains(tag) }

    func noteReach(of tag: WireName, isServed: Bool, _ fault: TagFault?) {
        reachFaults[tag] = fault
        if isServed { servedElsewhere.insert(tag) } else { servedElsewhere.remove(tag) }
    }

    package func set(_ mark: TagReport.Mark, of tag: WireName, to isSet: Bool) {
        act { $0.set(mark, of: tag, to: isSet, at: $1) }
    }

    /// Returns whether another server gets no answer from the address of a tag.
    func isDoubted(_ tag: WireName) -> Bool { keeper.tags.contains { $0.name == tag && $0.isDoubted } }

    /// Returns whether phones should come to this host for a tag.
    func serves(_ tag: WireName) async -> Bool {
        await checkLeases()
        return keeper.isSoundOwner(of: tag)
    }

    /// Call this after each probe.
    func noteProbe(of tag: WireName?, _ outcome: ServerHealth.Outcome, _ fault: TagFault?) {
        if let fault, exchange(&probeFaults[tag], with: fault) != fault, fault.kind != .noSocket {
            configuration.logger.warning("\(fault.cause)")
        }
        probeFaults[tag] = fault
        act { $0.checked(.sip, of: tag, outcome, at: $1) }
    }

    /// The tags that the plan probably misspells, as sentences.
    package var planProblems: [String] {
        keeper.tags.compactMap { tag in
            tag.lookalike.map {
                "the server has no tag \(tag.name), but \($0.printable): correct the plan, or configure the tag on the server"
            }
        }
    }

    func runChecks() async {
        while let check = configuration.check, !Task.isCancelled {
            let next = TimePoint.now + configuration.lease / 4
            let passed = await check()
            act { $0.checked(.command, passed ? .passed : .failed("the check fails"), at: $1) }
            try? await Task.wait(until: next)
        }
    }

    func exchangeReports() async {
        if case let failure = await gossip.disk.failure, exchange(&reasons.diskFailure, with: failure) != failure {
            act { $0.checked(.memory, failure.map { .failed("the agent \($0)") } ?? .passed, at: $1) }
        }
        // Setting an equal value would still wake each reader of changes.
        if case let report = keeper.report.value, await gossip.value(TagReport.key, of: configuration.server) != report
        {
            try? await gossip.set(TagReport.key, to: report)
        }
        for (tag, peers) in await gossip.peerViews(isAlone: isAlone) { act { $0.see(peers, of: tag, at: $1) } }
        let current = problems
        for problem in current where !loggedProblems.contains(problem) { configuration.logger.warning("\(problem)") }
        if current.isEmpty, !loggedProblems.isEmpty {
            configuration.logger.notice("the server passes all checks again")
        }
        loggedProblems = Set(current)
    }
}
