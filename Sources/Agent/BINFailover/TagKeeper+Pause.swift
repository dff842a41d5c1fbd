package import BINMessages

// While failover is paused, each tag stays on the server that has it, also without a lease (FO-15).

extension TagKeeper {
    package mutating func setPaused(_ isPaused: Bool, at now: Instant) {
        guard isPaused != self.isPaused else { return }
        self.isPaused = isPaused
        for index in tags.indices { tags[index].awaitsReturn = false }
        for index in tags.indices where !isPaused && tags[index].lease == nil && tags[index].adoption == nil {
            end(index)
        }
        update(at: now)
    }

    /// Whether the server decides about a tag. A hand-over that began before the pause is completed.
    func followsServer(_ index: Int) -> Bool {
        isPaused && tags[index].handover == nil && (tags[index].fences == nil || tags[index].lease != nil)
    }

    /// Lets the work of a tag go on without a lease.
    mutating func keepWork(_ index: Int) {
        guard tags[index].startedLease != nil || tags[index].isActive == true else { return }
        tags[index].startedLease = Self.adoptedWork
        tags[index].hasAdoptedWork = true
    }

    mutating func follow(_ index: Int, at now: Instant) {
        let tag = tags[index]
        let hasLostTag = readiness == .down || tag.isActive == false && tag.startedLease != nil
        if tag.startedLease != nil { tags[index].awaitsReturn = readiness == .down || hasRestarted(index) }
        if tag.lease != nil, !hasLostTag, !isStopping { return activate(index, at: now) }
        if hasLostTag { end(index) } else { keepWork(index) }
        guard tag.lease != nil else { return }
        tags[index].lease = nil
        tags[index].handoverReason =
            hasLostTag
            ? "its server has lost the tag during a pause"
            : "it stops during a pause, which leaves the tag and its address on the server"
        actions.append(.giveUp(tag.name, for: nil))
    }
}
