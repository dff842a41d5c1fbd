import BINMessages

// The steps that follow each input (FO-2, FO-3, FO-8).

extension TagKeeper {
    func index(of tag: WireName) -> Int? { tags.firstIndex { $0.name == tag } }

    /// Whether the tag must be active on the server.
    func isWanted(_ index: Int) -> Bool { tags[index].lease != nil && tags[index].handover == nil }

    /// Whether the node may compete for a lease. A server without its data is better than none.
    func canOwn(_ index: Int) -> Bool {
        let isNeeded = answers && tags[index].hasAwaitedSync && tags[index].peers.lacksSyncedAlternative
        return (readiness == .ready || isNeeded) && !isDrained && !isStopping
    }

    func isCandidate(_ index: Int) -> Bool {
        let tag = tags[index]
        guard favoured == nil else { return false }
        guard !isPaused else {
            let returns = tag.awaitsReturn && (tag.peers.isIdle || tag.lease != nil) && canOwn(index)
            return answers && !isStopping && (tag.isActive == true || returns) && mayAdopt(index)
        }
        let isFit = tag.lookalike == nil && !tag.lacksSocket && !yields(index)
        return canOwn(index) && tag.reservedUntil == nil && isFit && mayAdopt(index)
    }

    mutating func offer(_ index: Int) {
        tags[index].isOffered = isCandidate(index)
        actions.append(.setCandidate(tags[index].name, tags[index].isOffered))
    }

    mutating func setReadiness(_ readiness: Readiness) {
        guard readiness != self.readiness else { return }
        self.readiness = readiness
        actions.append(.readinessChanged(readiness))
        announceReadiness()
    }

    mutating func announceReadiness() {
        for index in tags.indices { offer(index) }
    }

    /// Whether the server lacks both its data and a tag that it had, as after a restart between two looks (FO-7).
    func hasRestarted(_ index: Int) -> Bool {
        guard case .unsynced = readiness else { return false }
        return tags[index].startedLease != nil && tags[index].isActive == false
    }

    /// Whether the server may keep a tag that it has.
    private func canKeep(_ index: Int) -> Bool {
        guard !isDrained, !isStopping, favoured == nil else { return false }
        switch readiness {
        case .ready: return true
        // The pings of a server whose data became incomplete are still better than none.
        case .unsynced: return !hasRestarted(index)
        // A long management command delays all others (FO-7).
        case .silent: return health.answersSIP || tags[index].health.answersSIP
        case .unknown, .down: return false
        }
    }

    mutating func handOver(_ index: Int, to successor: Int32?, at now: Instant) {
        guard tags[index].handover == nil else { return }
        tags[index].handoverReason =
            successor.map { "it was moved to node \($0)" } ?? obstacle(index) ?? "its server refuses the tag"
        let isWorking = tags[index].startedLease != nil && timing.work > .zero
        tags[index].handover = Handover(
            successor: successor, until: now.advanced(by: timing.handover),
            workUntil: isWorking ? now.advanced(by: timing.work) : nil)
        requireFence(index)
        end(index)
    }

    mutating func requireFence(_ index: Int) {
        tags[index].isActive = nil
        tags[index].fences = 0
        tags[index].changedAt = nil
        tags[index].fencedAt = nil
    }

    mutating func end(_ index: Int) {
        guard let fence = tags[index].startedLease else { return }
        tags[index].startedLease = nil
        tags[index].hasAdoptedWork = false
        actions.append(.ended(tags[index].name, fence: fence))
    }

    /// Call this when the tag has no lease any more.
    mutating func endOwnership(_ index: Int) {
        guard !followsServer(index) else { return keepWork(index) }
        tags[index].handover = nil
        requireFence(index)
        end(index)
    }

    /// Returns whether the work of a tag goes on without a lease. Ends it at the first sign of another owner.
    private mutating func continueGrace(_ index: Int, at now: Instant) -> Bool {
        let tag = tags[index]
        guard let end = tag.graceUntil else { return false }
        let isUncontested = tag.isActive == true && !tag.peers.hasOwner && isCandidate(index) && !isPaused
        if tag.lease == nil, now < end, isUncontested { return true }
        tags[index].graceUntil = nil
        if tag.lease == nil { endOwnership(index) }
        return false
    }

    mutating func update(at now: Instant) {
        judgeHealth(at: now)
        for index in tags.indices {
            let patience = tags[index].peers.hasDonor ? timing.lease * 3 / 2 : timing.lease / 4
            tags[index].hasAwaitedSync = unsyncedSince.map { $0.advanced(by: patience) <= now } ?? false
            if tags[index].reservedUntil.map({ $0 <= now }) == true { tags[index].reservedUntil = nil }
            continueAdoption(index, at: now)
            if tags[index].isOffered != isCandidate(index) { offer(index) }
            if isWanted(index), !isPaused, !canKeep(index) || yields(index) { handOver(index, to: nil, at: now) }
            guard tags[index].adoption == nil, !continueGrace(index, at: now) else { continue }
            if followsServer(index) {
                follow(index, at: now)
            } else if isWanted(index) {
                activate(index, at: now)
            } else {
                fence(index, at: now)
                finishHandover(index, at: now)
            }
        }
    }

    mutating func activate(_ index: Int, at now: Instant) {
        guard let lease = tags[index].lease else { return }
        if tags[index].isActive == true {
            (tags[index].fences, tags[index].isStuck) = (nil, false)
            tags[index].attempts = 0
            guard tags[index].startedLease != lease else { return }
            if tags[index].startedLease != Self.adoptedWork { end(index) }
            tags[index].startedLease = lease
            actions.append(.started(tags[index].name, fence: lease))
        } else if tags[index].isActive == false, !tags[index].isActivating {
            guard tags[index].attempts < 5 else {
                // The server refuses the tag, so another one should have it.
                tags[index].attempts = 0
                handOver(index, to: nil, at: now)
                return
            }
            tags[index].attempts += 1
            tags[index].isActivating = true
            tags[index].isActive = nil
            tags[index].changedAt = now
            actions.append(.activate(tags[index].name, fence: lease))
        }
    }

    private mutating func fence(_ index: Int, at now: Instant) {
        // An operator or a delayed request activated the tag.
        if tags[index].isActive == true, tags[index].fences == nil { requireFence(index) }
        guard let count = tags[index].fences else { return }
        let pause = timing.fenceInterval * Swift.min(10, Swift.max(1, count / 5))
        if let fencedAt = tags[index].fencedAt, now < fencedAt.advanced(by: pause) { return }
        tags[index].fences = count + 1
        if count >= 10, answers, tags[index].isActive == true, !tags[index].isStuck {
            tags[index].isStuck = true
            actions.append(.disobeyed(tags[index].name))
        }
        tags[index].fencedAt = now
        tags[index].changedAt = tags[index].changedAt ?? now
        actions.append(.fence(tags[index].name))
    }

    private mutating func finishHandover(_ index: Int, at now: Instant) {
        guard let handover = tags[index].handover, tags[index].lease != nil else { return }
        let isConfirmed = tags[index].isActive == false && tags[index].fences == nil && !tags[index].isActivating
        // A server that has failed must not delay the next one.
        let isWorking = answers && handover.workUntil.map { now < $0 } ?? false
        guard isConfirmed || !answers || handover.until <= now, !isWorking else { return }
        tags[index].lease = nil
        tags[index].handover = nil
        actions.append(.giveUp(tags[index].name, for: handover.successor))
    }
}
