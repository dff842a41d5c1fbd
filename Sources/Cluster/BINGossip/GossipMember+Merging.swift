import BINMessages

// Merging of received updates. The result does not depend on their order, and repeated updates change nothing.

extension GossipMember {
    /// Whether an unknown node may be added. A forgotten member needs a newer generation or status.
    func isAdmissible(_ knowledge: Knowledge) -> Bool {
        guard let last = forgotten[knowledge.node] else { return true }
        return knowledge.generation > last.generation
            || (knowledge.generation == last.generation && knowledge.standing > last.standing)
    }

    /// Whether a generation is at most a year ahead of this node's clock (GS-7).
    func isPlausible(generation: Int32) -> Bool {
        Int64(generation) <= now.unixSeconds.adding(configuration.limits.generationAhead)
    }

    /// Merges a received update into the state of a member.
    /// - Returns: true if the update changed anything.
    mutating func merge(_ update: MemberUpdate) -> Bool {
        let theirs = update.knowledge
        guard theirs.node != configuration.node else {
            meetOwn(theirs)
            return false
        }
        guard isPlausible(generation: theirs.generation), fits(update.entries) else {
            actions.append(.event(.refused(.implausible)))
            return false
        }
        guard let slot = table.slot(of: theirs.node) else { return admit(update) }
        let mine = table.records[slot].knowledge
        if theirs.generation != mine.generation {
            guard theirs.generation > mine.generation, update.base == 0 else { return false }
            let before = table.records[slot].entries
            table.update(slot) { record in
                record.generation = theirs.generation
                record.version = theirs.version
                record.floor = update.floor
                record.standing = theirs.standing
                record.entries = update.entries
                record.since = now.nanoseconds
            }
            let keys = changedKeys(from: before, to: update.entries)
            membersChanged = true
            // The member has restarted, so the observations from its earlier run no longer apply.
            watches.removeAll { $0.node == theirs.node }
            watchedVersion = .max
            tell(mine.standing.status == .alive ? .left : mine.standing.status, theirs.standing.status, theirs.node)
            if !keys.isEmpty { actions.append(.event(.stateChanged(theirs.node, keys: keys))) }
            return true
        }
        guard !movesMember(update, slot) else {
            actions.append(.event(.refused(.implausible)))
            return false
        }
        let before = table.records[slot].entries
        let hasState = theirs.version > mine.version && mergeState(update, slot)
        let hasStanding = theirs.standing > mine.standing
        if hasStanding {
            table.update(slot) { record in
                if record.standing.status != theirs.standing.status { record.since = now.nanoseconds }
                record.standing = theirs.standing
            }
            tell(mine.standing.status, theirs.standing.status, theirs.node)
        }
        if hasState {
            let keys = changedKeys(from: before, to: table.records[slot].entries)
            if !keys.isEmpty { actions.append(.event(.stateChanged(theirs.node, keys: keys))) }
        }
        return hasState || hasStanding
    }

    /// Returns what this node knows of a member, if that is too old for an update that builds on later changes. This node
    /// then missed an earlier push.
    func knowledge(tooOldFor update: MemberUpdate) -> Knowledge? {
        let theirs = update.knowledge
        guard update.base > 0, theirs.node != configuration.node, let slot = table.slot(of: theirs.node) else {
            return nil
        }
        let mine = table.records[slot].knowledge
        return (theirs.generation, update.base) > (mine.generation, mine.version) ? mine : nil
    }

    /// Whether an update changes or deletes a member's URL. The URL must stay the same within a generation (GS-42).
    private func movesMember(_ update: MemberUpdate, _ slot: Int) -> Bool {
        guard let url = table.records[slot].value(GossipKey.url) else { return false }
        if let entry = update.entries.first(where: { $0.key == GossipKey.url }) { return entry.value != url }
        return update.base == 0 && update.knowledge.version > table.records[slot].version
    }

    private mutating func admit(_ update: MemberUpdate) -> Bool {
        let theirs = update.knowledge
        guard update.base == 0, isAdmissible(theirs) else { return false }
        let isPresent = theirs.standing.status == .alive || theirs.standing.status == .suspected
        guard table.count < configuration.limits.members || (isPresent && forgetAbsentMember()) else {
            actions.append(.event(.refused(.tooManyMembers)))
            return false
        }
        forgotten[theirs.node] = nil
        table.insert(
            MemberRecord(
                node: theirs.node, generation: theirs.generation, version: theirs.version, floor: update.floor,
                standing: theirs.standing, since: now.nanoseconds, entries: update.entries))
        membersChanged = true
        if isPresent { actions.append(.event(.memberUp(theirs.node))) }
        let keys = changedKeys(from: [], to: update.entries)
        if !keys.isEmpty { actions.append(.event(.stateChanged(theirs.node, keys: keys))) }
        return true
    }

    /// Returns the keys whose values differ between two versions of a state.
    private func changedKeys(from old: [StateEntry], to new: [StateEntry]) -> [[UInt8]] {
        var keys: [[UInt8]] = []
        for entry in new {
            let before = old.first { $0.key == entry.key }
            if before?.value != entry.value { keys.append(entry.key) }
        }
        for entry in old where entry.value != nil && !new.contains(where: { $0.key == entry.key }) {
            keys.append(entry.key)
        }
        return keys
    }

    private mutating func mergeState(_ update: MemberUpdate, _ slot: Int) -> Bool {
        let mine = table.records[slot]
        if update.base == 0, update.floor > mine.version || mine.entries.isEmpty {
            // Replaces the known state, because the sender no longer lists deletions that this node may have missed.
            table.update(slot) { record in
                record.entries = update.entries
                record.version = update.knowledge.version
                record.floor = update.floor
            }
            return true
        }
        // Refuses an update that builds on changes that this node has not received.
        guard update.base <= mine.version else { return false }
        let newer = update.entries.filter { $0.version > mine.version }
        var entries = mine.entries.filter { old in !newer.contains { $0.key == old.key } } + newer
        let floor = Swift.max(mine.floor, update.floor)
        entries.removeAll { $0.value == nil && $0.version <= floor }
        guard fits(entries) else { return false }
        table.update(slot) { record in
            record.entries = entries
            record.version = update.knowledge.version
            record.floor = floor
        }
        return true
    }

    func fits(_ entries: [StateEntry]) -> Bool {
        guard entries.count <= configuration.limits.keys else { return false }
        var size = 0
        for entry in entries {
            guard !entry.key.isEmpty, entry.key.count <= configuration.limits.keyBytes else { return false }
            size += entry.size
        }
        return size <= configuration.limits.stateBytes
    }

    /// Contradicts outdated or wrong information about this node, by raising its incarnation or generation.
    mutating func meetOwn(_ theirs: Knowledge) {
        guard !hasLeft, theirs.generation >= generation else { return }
        // This node must not begin a generation above an implausible one, because other nodes would refuse its updates.
        guard isPlausible(generation: theirs.generation) else {
            actions.append(.event(.refused(.implausible)))
            return
        }
        let own = self.own
        if theirs.generation > generation || theirs.version > own.version {
            // Either this node's clock was ahead during an earlier run, or another node has the same ID.
            conflicts += 1
            if conflicts > 3 { actions.append(.event(.identityConflict)) }
            renewGeneration(above: theirs.generation)
            return
        }
        guard theirs.standing > own.standing else { return }
        if theirs.standing.status == .suspected || theirs.standing.status == .down { health.worsen() }
        guard theirs.standing.incarnation < Standing.maximumIncarnation else {
            renewGeneration(above: generation)
            return
        }
        let standing = Standing(.alive, incarnation: theirs.standing.incarnation + 1)
        table.update(GossipMember.ownSlot) { $0.standing = standing }
    }

    mutating func setStanding(_ standing: Standing, of slot: Int) {
        let old = table.records[slot].standing
        guard standing > old else { return }
        table.update(slot) { record in
            if old.status != standing.status { record.since = now.nanoseconds }
            record.standing = standing
        }
        tell(old.status, standing.status, table.records[slot].node)
    }

    private mutating func tell(_ old: MemberStatus, _ new: MemberStatus, _ node: Int32) {
        guard old != new else { return }
        switch new {
        case .alive:
            if old != .suspected {
                membersChanged = true
                actions.append(.event(.memberUp(node)))
            }
        case .suspected: actions.append(.event(.memberSuspected(node)))
        case .down: actions.append(.event(.memberDown(node)))
        case .left: actions.append(.event(.memberLeft(node)))
        }
    }
}
