import BINReplica

/// The three rules that each packet about a record must pass (Spec/extensions/healing.md).
package enum GuardRule: CaseIterable, Sendable {
    /// No record is removed from its owner.
    case servingServerLosesNothing
    /// The owner, or else the origin, has the written state now.
    case noContradiction
    /// No failed probe is passed on, and nothing goes around a link that an operator has disabled.
    case onlyDecisionsTravel
}

/// Checks the writes that the healer proposes (HE-47 to HE-49). It knows only the present, and never the ledger.
struct WriteGuard {
    enum Verdict: Equatable {
        case pass
        case refuse(Restraint)
        /// These answers are needed first.
        case ask([Question])
    }

    let present: Present
    let answers: Answers
    let ignoredRule: GuardRule?

    /// - Parameter origin: the node from which the state comes; 0 if it is unknown.
    func verdict(on write: Write, from origin: Int32, _ justification: Justification) -> Verdict {
        // An operator's own order passes. So does a call that the server has just sent, because that changes nothing.
        if case .order = justification { return .pass }
        if justification == .held(by: present.node) { return .pass }
        let source = justification.holder ?? origin

        if ignoredRule != .onlyDecisionsTravel {
            if write.record.gatewayState == .failed { return .refuse(.failedProbe) }
            if present.hasDisabledLink(to: origin) || present.hasDisabledLink(to: source) {
                return .refuse(.disabledLink)
            }
        }

        var tag = write.tag
        if write.removes, write.record.kind == .dialog, tag == nil, present.hasSeveralTags {
            // The end of a call does not name its tag, but the copy on the own server does.
            let question = Question(to: present.node, Claim(write.record.key, stamp: 0))
            guard let copy = answers[question] else { return .ask([question]) }
            // A copy that arrives meanwhile could belong to any tag.
            guard copy.isTrue else { return .refuse(.alreadyEnded) }
            tag = copy.tag
        }
        guard let owners = present.owners(of: write.record.kind, withTag: tag) else { return .refuse(.unknownOwner) }
        let isOwner = owners.contains(present.node)

        let serves = isOwner || present.hasOnlyAddress && [.contact, .dialog].contains(write.record.kind)
        // A late packet can take a successor away at any moment, so the same repair must store it.
        if ignoredRule != .servingServerLosesNothing, serves, write.removes, !write.bringsSuccessor {
            return .refuse(.serving)
        }

        // A restore is recovery from a backup, so no server has that state.
        guard ignoredRule != .noContradiction, justification != .restore else { return .pass }
        let witnesses = present.witnesses(of: write.record.kind)
        let otherOwners = isOwner ? [] : witnesses.filter(owners.contains)
        if !otherOwners.isEmpty { return verdict(on: write, byOneOf: otherOwners) }
        // The own server cannot speak for a state that it has lost. Any peer that has got that state can.
        let isPeer = origin != present.node && source != 0
        return verdict(on: write, byOneOf: isPeer ? witnesses.filter { $0 == source } : witnesses)
    }

    /// Passes a write if one of `nodes` has its state now, or if there is no node to ask.
    private func verdict(on write: Write, byOneOf nodes: [Int32]) -> Verdict {
        var open: [Question] = []
        for node in nodes {
            let questions = write.claims.map { Question(to: node, $0) }
            if questions.allSatisfy({ answers[$0]?.isTrue == true }) { return .pass }
            if questions.allSatisfy({ answers[$0]?.isTrue != false }) {
                open += questions.filter { answers[$0] == nil }
            }
        }
        return nodes.isEmpty ? .pass : open.isEmpty ? .refuse(.contradicted) : .ask(open)
    }
}
