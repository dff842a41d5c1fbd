import BINMember
import BINMessages
package import BINReplica
package import BINWire

/// What a follower knows of its reads of one kind.
struct ReadHistory: Sendable {
    /// Decides when other nodes may sync from the copy; nil if they never may.
    var offer: CopyOffer?
    /// The number of failed reads in a row, which selects the next donor.
    var failures = 0
    /// The donor of the latest complete read, and the releases that it may run.
    var origin: (node: Int32, releases: ReleaseSet)?

    func choose(among donors: [SourceNode]) -> SourceNode? {
        var donors = donors
        // Among guests, only the previous donor counts. Otherwise two copies would sync from each other for ever.
        if let offer, offer.isStanding, offer.isFilled { donors.removeAll { $0.isGuest && $0.id != origin?.node } }
        return donors.isEmpty ? nil : donors[failures % donors.count]
    }
}

extension LiveFollower: SourceObserver {
    package var interests: Interests { [.changes, .gaps] }

    /// Becomes an observer of a source that does not run yet. A live one also needs ``recover(from:)``.
    package func attach(to source: any ClusterSource) {
        act { follower in
            follower.order = source.order
            if source.isLive { follower.findMatchingUnlessStated() }
        }
        if source.isLive { tick() }
        source.add(self)
    }

    package func change(
        _ bytes: RawSpan, _ header: PacketHeader, of kind: ClusterRecord.Kind?, by node: Int32, at address: IPAddress
    ) {
        actQuietly { $0.receive(bytes, header, of: kind, from: node) }
    }

    package func note(_ event: SourceEvent) {
        switch event {
        case .gap(let gap, let kinds): act { $0.note(gap, in: kinds) }
        case .unsynced(let gap, let kind):
            // A node that syncs from this copy is not synced meanwhile, which changes no record.
            let isDonor = reads.act { $0[kind]?.offer?.isStanding == true }
            act { if !isDonor || $0.gap(in: [kind]) != nil { $0.note(gap, in: [kind]) } }
        case .unproved(let doubt, let kind): act { $0.setDoubt(doubt, of: kind) }
        case .late(let node): act { $0.noteDelay(of: node) }
        case .tick:
            actQuietly { $0.checkForPause(at: uptime, isTick: true) }
            ticks.continuation.yield()
        case .time(let time): actQuietly { $0.advance(to: time, uptime: .zero) }
        case .pause: wakeReaders()
        case .release(let release, let node): actQuietly { $0.releases.stated[node] = release }
        case .replaced(let node): actQuietly { $0.releases.forget(node) }
        default: break
        }
    }

    /// Reads the state of each kind whenever that is due, until the task is cancelled or the follower ends.
    ///
    /// Time passes only with the ticks of the source, so a source that hangs lets no copy become current.
    package func recover(from source: any ClusterSource) async {
        await withDiscardingTaskGroup { tasks in
            for await _ in ticks.stream {
                tick()
                for kind in act({ $0.due }) {
                    guard let donor = beginReading(kind, from: source) else { continue }
                    tasks.addTask { await self.read(kind, from: donor, of: source) }
                }
            }
            tasks.cancelAll()
        }
    }

    /// Returns the node to read from; nil if there is nothing to read.
    private func beginReading(_ kind: ClusterRecord.Kind, from source: any ClusterSource) -> SourceNode? {
        let (history, heard) = (reads.act { $0[kind] ?? ReadHistory() }, source.servers)
        let donor = history.choose(among: source.donors(of: kind).filter { $0.id.map(heard.contains) == true })
        // A copy that others sync from is not emptied because no server has such records.
        if donor == nil, history.offer?.isStanding == true { return nil }
        guard let donor else {
            readNothing(of: kind)
            return nil
        }
        return act { follower in
            guard follower.due.contains(kind) else { return nil }
            follower.beginReading(kind)
            follower.unshared.remove(kind)
            return donor
        }
    }

    /// Marks a due kind as current without reading it. No server syncs counters, or records that it does not share.
    package func readNothing(of kind: ClusterRecord.Kind) {
        act { follower in
            guard follower.due.contains(kind) else { return }
            follower.beginReading(kind)
            if kind.subject != nil { follower.unshared.insert(kind) }
            follower.endReading(kind)
        }
    }

    /// Performs and ends a read that has begun. Returns why it has failed; nil if the donor has given all records.
    /// - Parameter share: also gets the packets of a sync.
    @discardableResult
    package func read(
        _ kind: ClusterRecord.Kind, from donor: SourceNode, of source: any ClusterSource, share: SyncReceiver? = nil
    ) async -> ClusterGap? {
        let id = donor.id ?? 0
        var failure: ClusterGap?
        var hasLoss = false
        do {
            hasLoss = try await !load(kind, from: donor, of: source, share: share)
        } catch {
            failure = ClusterGap("cannot read the \(kind)s of node \(id): \(error)", node: id)
        }
        let releases = act { $0.releases.possible(on: id) }
        let isComplete = failure == nil && !hasLoss
        reads.act {
            $0[kind, default: ReadHistory()].failures = isComplete ? 0 : ($0[kind]?.failures ?? 0) + 1
            if isComplete { $0[kind]?.origin = (id, releases) }
        }
        let isCurrent = act {
            $0.endReading(kind, failure: failure)
            return $0.gap(in: [kind]) == nil
        }
        if isCurrent { reads.act { $0[kind]?.offer?.fill() } }
        return failure
    }
}
