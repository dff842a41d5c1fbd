package import BINManagement
package import BINMember
package import BINMessages
package import BINReplica
package import BINWire

/// Collects the counters of one kind that nodes broadcast.
package final class CounterListener: SourceObserver {
    private struct State {
        var heard: HeardCounters
        var releases = SenderReleases()
        var changes = ReplicaChanges()
        var obstacle: TrafficObstacle?
    }

    private let kind: ClusterRecord.Kind
    private let state: SharedValue<State>

    /// - Parameters:
    ///   - release: the release of the nodes; nil to detect it.
    ///   - expiry: the number of seconds for which a broadcast counts.
    ///   - keepsZeros: whether to keep the counts of profiles that have no calls on any node.
    package init(of kind: ClusterRecord.Kind, release: Release?, expiry: UInt64, keepsZeros: Bool = false) {
        var rules = ReplicaConfiguration(release: release ?? .newest, seed: .random(in: 0 ... .max))
        rules.refusesOtherVersions = false
        rules.expireCounters(after: expiry)
        var state = State(heard: HeardCounters(replica: Replica(rules), packets: 0, unreadable: 0))
        state.heard.replica.profiles.keepsZeros = keepsZeros
        state.releases.common = release
        (self.kind, self.state) = (kind, SharedValue(state))
    }

    package var interests: Interests { .changes }

    /// Why no broadcast can be heard; nil if they can.
    package var obstacle: TrafficObstacle? { state.act { $0.obstacle } }

    /// The counters at present. Those that are 0 on all nodes are removed, as in OpenSIPS, unless they are kept.
    package var heard: HeardCounters {
        var (heard, changes) = (state.act { $0.heard }, ReplicaChanges())
        if !heard.replica.profiles.keepsZeros { heard.replica.advance(to: Self.now, into: &changes) }
        return heard
    }

    private static var now: ReplicaTime { ReplicaTime(milliseconds: NodeClock.unixMilliseconds) }

    package func change(
        _ bytes: RawSpan, _ header: PacketHeader, of kind: ClusterRecord.Kind?, by node: Int32, at address: IPAddress
    ) {
        guard kind == self.kind else { return }
        state.act { state in
            let release = state.releases.release(of: node, bytes, header, looksCloser: true)
            state.changes.removeAll()
            state.heard.replica.apply(bytes, header, from: node, release: release, at: Self.now, into: &state.changes)
            state.heard.packets += 1
            switch state.changes.loss {
            case .unreadable?, .notOfRelease?:
                state.heard.unreadable += 1
                state.heard.reason = state.heard.reason ?? state.changes.loss
            default: break
            }
        }
    }

    package func note(_ event: SourceEvent) {
        if case .noTraffic(let reason, nil) = event { state.act { $0.obstacle = reason } }
    }
}
