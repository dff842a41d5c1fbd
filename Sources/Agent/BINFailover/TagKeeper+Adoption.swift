package import BINMessages

// The first lease on a tag goes to the server that has the tag already (FO-12).

extension TagKeeper {
    enum Adoption: Hashable, Sendable {
        /// No node has asked for a lease.
        case waiting
        /// A node has asked. From this time on, the tag needs a lease like any other.
        case ending(Instant)
    }

    /// The fencing number of work that began before the first lease.
    package static let adoptedWork: UInt64 = 0

    /// Leaves a tag as it is until its first lease. Call this before any other input.
    package mutating func adopt(_ tag: WireName) {
        if let index = index(of: tag) { tags[index].adoption = .waiting }
    }

    func mayAdopt(_ index: Int) -> Bool {
        let tag = tags[index]
        guard tag.adoption != nil else { return true }
        // The first request starts the holder's countdown, so it waits until it can succeed.
        guard tag.votersReadyAt == nil || tag.peers.wasRequested else { return false }
        return tag.isActive.map { $0 || tag.peers.isIdle } ?? false
    }

    mutating func continueAdoption(_ index: Int, at now: Instant) {
        guard let adoption = tags[index].adoption else { return }
        let isActive = tags[index].isActive == true
        if isActive {
            tags[index].startedLease = Self.adoptedWork
            tags[index].hasAdoptedWork = true
        } else {
            end(index)
        }
        switch adoption {
        case .waiting:
            // A voter that starts without stored data is silent for 1.25 leases (GS-35).
            if tags[index].peers.lacksMajority { tags[index].votersReadyAt = now.advanced(by: timing.lease * 3 / 2) }
            if tags[index].votersReadyAt.map({ $0 <= now }) == true { tags[index].votersReadyAt = nil }
            guard tags[index].peers.wasRequested else { return }
            // The holder stops before any other node asks, as with a lease.
            tags[index].adoption = .ending(now.advanced(by: isActive ? timing.lease * 8 / 10 : timing.lease * 5 / 4))
        case .ending(let time):
            guard time <= now else { return }
            tags[index].adoption = nil
            if !isPaused { end(index) }
        }
    }
}
