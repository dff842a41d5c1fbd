package import BINMessages

extension TagKeeper {
    /// Returns why the node does not ask for a tag, as a phrase after "because"; nil if it does.
    package func obstacle(to tag: WireName) -> String? { index(of: tag).flatMap(obstacle) }

    func obstacle(_ index: Int) -> String? {
        let tag = tags[index]
        if isStopping { return "it stops" }
        if isPaused, !isCandidate(index) { return "failover is paused" }
        if isDrained { return "it is drained" }
        if let favoured {
            return "node \(favoured) may serve alone, and has not agreed to the end of this drain; "
                + "if that host is off, run 'opensips-bin failover alone'"
        }
        switch readiness {
        case .ready: break
        case .unknown: return "its server has not answered yet"
        case .silent: return "its server does not answer"
        case .down: return "its server does not run"
        case .unsynced: if !canOwn(index) { return "its server waits for a sync" }
        }
        if tag.lookalike != nil { return "its server has no tag of this name" }
        if tag.lacksSocket { return Tag.missingSocket }
        if tag.reservedUntil != nil { return "the tag was moved to another node" }
        if let reason = reasonToYield(index) { return reason }
        guard !mayAdopt(index) else { return nil }
        return tag.votersReadyAt == nil
            ? "it adopts the tag, and so waits for the node of each server that may have it"
            : "it adopts the tag, and so waits until most voters can vote"
    }
}
