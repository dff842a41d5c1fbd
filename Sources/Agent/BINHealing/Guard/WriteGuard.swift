import BINReplica

/// Packets about one record that the guard has passed. No other code can make such a value.
package struct GuardedWrite: Hashable, Sendable {
    let source: RecordVersion
    let removes: Bool
    let packets: [[UInt8]]

    fileprivate init(_ effect: Effect) {
        source = effect.part.source
        removes = effect.removes
        packets = effect.part.packets
    }
}

/// Checks each write of a record against the rules of healing (Spec/extensions/healing.md). It never reads a log.
struct WriteGuard {
    enum Verdict: Equatable {
        case pass([GuardedWrite])
        case refuse(Restraint)
        /// These answers are needed first.
        case ask([Question])
    }

    /// The ways to learn what servers hold now. Each returns nil while the answer is unknown.
    struct Sources {
        let answer: (Question) -> Bool?
        /// Returns what the server that would get the write has of a record and of its group.
        let ownRecords: (RecordVersion.Key) -> OwnRecords?
    }

    /// The questions that a rule still needs answered; none if the write keeps the rule.
    private typealias Open = [Question]

    let present: Present
    let format: RecordPackets
    let sources: Sources

    func verdict(on proposal: Proposal) -> Verdict {
        do throws(Restraint) {
            let effects = try effects(of: proposal)
            let isExempt = proposal.exception == .order || proposal.exception == .ownCall
            let open = isExempt ? [] : try check(effects, of: proposal)
            return open.isEmpty ? .pass(effects.map(GuardedWrite.init)) : .ask(open)
        } catch {
            return .refuse(error)
        }
    }

    /// Reads the packets. A record that cannot be read is unknown, so only its own server may send it again (HE-52).
    private func effects(of proposal: Proposal) throws(Restraint) -> [Effect] {
        let effects = proposal.parts.compactMap { Effect(of: $0, format, at: present.unixSeconds) }
        let hasUnknownRecord = effects.contains { $0.result.isUnreadable || $0.part.source.isUnreadable }
        guard effects.count == proposal.parts.count, !hasUnknownRecord || proposal.exception == .ownCall else {
            throw .unreadable
        }
        return effects
    }

    private func check(_ effects: [Effect], of proposal: Proposal) throws(Restraint) -> Open {
        try checkThatItMayTravel(effects, of: proposal)
        guard present.tags != nil else { throw .unknownOwner }
        var open = Open()
        for effect in effects {
            let replaced = effects.filter { effect.replaces($0, keepsTwins: present.traits.keepsTwins, format) }
            let isReplaced = effects.contains { $0.replaces(effect, keepsTwins: present.traits.keepsTwins, format) }
            if isReplaced { continue }
            if effect.removes || effect.switchesOff {
                open += try checkTakingAway(effect, of: proposal)
            } else {
                try checkRoom(for: effect, beside: effects.filter(\.removes), of: proposal)
                open += try checkAgainstPresent(effect, replacing: replaced, of: proposal)
            }
        }
        return open
    }

    // MARK: The four rules

    /// Rule 1 (HE-47): an agent takes away only from a backup, and only if each serving server confirms that now.
    private func checkTakingAway(_ effect: Effect, of proposal: Proposal) throws(Restraint) -> Open {
        guard proposal.exception != .restore else { throw .serving }
        let hasException = present.isActive && (effect.kind == .contact || effect.kind == .cache)
        if hasException { return try checkEndOnActiveServer(effect, of: proposal) }
        let tag = try tag(of: effect)
        let serving = present.serving(tag: tag)
        let isCallOfAll = effect.kind == .dialog && tag == nil && present.isActive
        guard !serving.contains(present.node) else { throw isCallOfAll ? .untagged : .serving }
        // A former owner gives up the calls that it no longer hears, and its late packets then end them on the owner, too.
        guard effect.kind != .dialog || serving.contains(proposal.origin) else {
            throw serving.isEmpty ? .noWitness : .timeout
        }
        return try confirm([effect.claim], byEachOf: serving)
    }

    /// Rule 2 (HE-51): an active server loses a contact or a key if the origin confirms the end, and no server had a later refresh.
    private func checkEndOnActiveServer(_ effect: Effect, of proposal: Proposal) throws(Restraint) -> Open {
        let hasFixedAddress = present.servers[present.node]?.hasAddresses == true
        // A contact that goes with the store of another one has not ended by a packet of its origin.
        guard hasFixedAddress, proposal.parts.count == 1 else { throw .serving }
        let removesLaterRefresh = effect.kind == .contact && effect.result.sequence > effect.part.source.sequence
        guard !removesLaterRefresh else { throw .laterRefresh }
        return try confirm([effect.claim], byEachOf: [proposal.origin])
    }

    /// Rule 3 (HE-49): a failed probe never travels, and neither does a change behind a disabled link.
    private func checkThatItMayTravel(_ effects: [Effect], of proposal: Proposal) throws(Restraint) {
        guard effects.allSatisfy({ $0.result.gatewayState != .failed }) else { throw .failedProbe }
        let senders = [proposal.origin, proposal.holder ?? proposal.origin]
        guard senders.allSatisfy({ !present.disabledLinks.hide(proposal.time, of: $0) }) else { throw .disabledLink }
    }

    /// Rule 4 (HE-53): unless the registrar has no limit, only a backup gets a further contact of an AoR.
    private func checkRoom(for effect: Effect, beside removals: [Effect], of proposal: Proposal) throws(Restraint) {
        let serving = present.serving(tag: nil)
        let isBackup = !serving.isEmpty && !serving.contains(present.node)
        let mayHaveLimit = present.traits.registrar.mayLimitContacts
        guard effect.kind == .contact, mayHaveLimit, !isBackup, proposal.exception == nil else { return }
        let own = try ownRecords(effect.key)
        let takesPlace = own.record != nil || removals.contains { own.siblings.contains($0.key) }
        guard own.siblings.isEmpty || takesPlace else { throw .contactLimit }
    }

    // MARK: The present

    /// HE-48: a witness has the stored state now, and lacks the replaced contacts whose own times do not show that they are earlier.
    private func checkAgainstPresent(_ effect: Effect, replacing replaced: [Effect], of proposal: Proposal)
        throws(Restraint) -> Open
    {
        let isSamePhone = effect.part.source.surelyReplacesTwins(keepsTwins: present.traits.keepsTwins)
        let doubtful = replaced.filter { $0.key != effect.key && !(isSamePhone && $0.endsEarlierContact(than: effect)) }
        let formerClaims = doubtful.map(\.claim)
        let isPlainRestore = proposal.exception == .restore && formerClaims.isEmpty
        if isPlainRestore { return [] }
        var open = Open()
        var objection = Restraint.noWitness
        for witness in witnesses(of: effect, proposal) {
            do {
                let questions = try confirm([effect.claim] + formerClaims, byEachOf: [witness])
                if questions.isEmpty { return [] }
                open += questions
            } catch {
                objection = error
            }
        }
        guard !open.isEmpty else { throw objection }
        return open
    }

    /// Returns the servers of which one must have a stored state.
    private func witnesses(of effect: Effect, _ proposal: Proposal) -> [Int32] {
        let peers = present.servers.keys.filter { $0 != present.node && present.canAsk($0, about: effect.kind) }
        let serving = effect.kind.changesSilently ? [] : present.serving(tag: format.call(effect.result)?.tag)
        let servingPeers = serving.contains(present.node) ? [] : serving.filter(peers.contains)
        guard servingPeers.isEmpty else { return servingPeers }
        // The own server cannot speak for a state that it has lost. Any peer that has got that state can.
        let source = proposal.holder ?? proposal.origin
        let comesFromPeer = proposal.origin != present.node && source != 0
        return comesFromPeer ? [source] : peers.sorted()
    }

    /// Refuses if there is no node to ask, if one cannot be asked, or if one denies a claim.
    private func confirm(_ claims: [Claim], byEachOf nodes: [Int32]) throws(Restraint) -> Open {
        let questions = nodes.flatMap { node in claims.map { Question(to: node, $0) } }
        let canAskAll = questions.allSatisfy { present.canAsk($0.node, about: $0.claim.key.group.kind) }
        guard !questions.isEmpty, canAskAll else { throw .noWitness }
        guard questions.allSatisfy({ sources.answer($0) != false }) else { throw .contradicted }
        return questions.filter { sources.answer($0) == nil }
    }

    /// Returns the sharing tag of a call that would be removed. Its end does not name that, but the copy on the server does.
    private func tag(of effect: Effect) throws(Restraint) -> String? {
        guard effect.kind == .dialog, present.hasSeveralTags else { return nil }
        // A copy that arrives meanwhile could belong to any tag.
        guard let copy = try ownRecords(effect.key).record else { throw .alreadyEnded }
        guard !copy.isUnreadable else { throw .unreadable }
        return format.call(copy)?.tag
    }

    private func ownRecords(_ key: RecordVersion.Key) throws(Restraint) -> OwnRecords {
        guard let records = sources.ownRecords(key) else { throw .awaitsSnapshot }
        return records
    }
}
