import BINFailover
import BINGossip
package import BINMessages
import BINWire
import Logging
import Scheduling

// Checks the server, and compares it with the others (FO-10, FO-11).

extension FailoverNode {
    /// The reasons why the server should not have tags, apart from its ``readiness``, as sentences.
    package var problems: [String] { failedChecks + planProblems }

    package var failedChecks: [String] {
        keeper.failedChecks.map {
            $0 == .sip
                ? "the server does not answer SIP requests" : configuration.causeOfFailedCheck() ?? "the check fails"
        }
    }

    /// The commands that fail at present, or for which the server still leaves their tag to others.
    package var failedCommands: [(tag: WireName, failure: FailedCommand, isOwner: Bool)] {
        keeper.tags.compactMap { tag in
            guard let failure = commandFailures[tag.name], failure.isAdopted ? tag.hasAdoptedWork : tag.hasFailedCommand
            else { return nil }
            return (tag.name, failure, tag.lease != nil)
        }
    }

    /// The tags that the plan probably misspells, as sentences.
    package var planProblems: [String] {
        keeper.tags.compactMap { tag in
            tag.lookalike.map {
                "the server has no tag \(tag.name), but \($0.printable): correct the plan, or configure the tag on the server"
            }
        }
    }

    func probeSIP() async {
        guard let sip = configuration.sip else { return }
        var (counts, failures) = (sip.isCertain, 0)
        while !Task.isCancelled {
            let next = TimePoint.now + configuration.lease / 4
            let passed = await SIPProbe(server: sip.address).isAnswered(within: configuration.lease / 2)
            counts = counts || passed
            if counts {
                act { $0.checked(.sip, passed: passed, at: $1) }
            } else if keeper.readiness == .ready {
                failures += 1
                if failures == 3 {
                    configuration.logger.warning(
                        "no SIP answer from \(sip.address), so stuck SIP workers go unnoticed: set 'sip' to its address"
                    )
                }
            }
            try? await Task.wait(until: failures < 3 || counts ? next : next + .seconds(10))
        }
    }

    func runChecks() async {
        while let check = configuration.check, !Task.isCancelled {
            let next = TimePoint.now + configuration.lease / 4
            let passed = await check()
            act { $0.checked(.command, passed: passed, at: $1) }
            try? await Task.wait(until: next)
        }
    }

    func exchangeReports() async {
        // Setting an equal value would still wake each reader of changes.
        if case let report = keeper.report.value, await gossip.value(TagReport.key, of: configuration.server) != report
        {
            try? await gossip.set(TagReport.key, to: report)
        }
        for (tag, peers) in await gossip.peerViews() { act { $0.see(peers, of: tag, at: $1) } }
        let current = problems
        for problem in current where !loggedProblems.contains(problem) { configuration.logger.warning("\(problem)") }
        if current.isEmpty, !loggedProblems.isEmpty {
            configuration.logger.notice("the server passes all checks again")
        }
        loggedProblems = Set(current)
    }
}
