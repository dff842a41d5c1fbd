import BINMember
package import BINMessages
package import BINReplica
package import BINSources
import ServerFacts

/// The profile counters or the pipes that one node has.
package struct Counters: Sendable {
    package var profiles: [ProfileRecord] = []
    package var pipes: [PipeRecord] = []
    /// The names of nodes by id. Nodes without a name are shown by their id.
    package var names: [Int32: String] = [:]
    /// The URIs of the destinations of `load_balancer`, by row id.
    package var destinations: [Int: String] = [:]
    /// What the user should know about these counters, as sentences.
    package var remarks: [String] = []

    package init(profiles: [ProfileRecord] = [], pipes: [PipeRecord] = []) {
        (self.profiles, self.pipes) = (profiles, pipes)
    }

    private init(_ replica: Replica, at time: ReplicaTime?) {
        self.init(
            profiles: replica.profiles.records(at: time ?? replica.time),
            pipes: replica.pipes.records(at: time ?? replica.time))
    }

    /// Runs a source, and returns the counters of its first named node, with the counts that each node broadcasts.
    /// - Parameters:
    ///   - seconds: the time to listen to a live cluster; nil for as long as the source needs.
    ///   - expiry: the number of seconds for which a broadcast of a live cluster counts.
    ///   - release: the release of the nodes; nil to detect it.
    package static func read(
        _ question: RecordQuestion, from source: any ClusterSource, listening seconds: Int?, expiry: UInt64?,
        release: Release?
    ) async throws -> Counters {
        let nodes = try await source.namedNodes(for: question.kind)
        guard let node = nodes.first else { return Counters() }
        // Without a list, only broadcasts tell the names. Every node broadcasts at least once in ten seconds.
        let seconds = seconds ?? (node.isListed ? 2 : 11)
        let listener = CounterListener(
            of: question.kind, release: node.isListed ? nil : release, expiry: expiry ?? max(10, UInt64(seconds)),
            keepsZeros: node.isListed)
        if source.isLive {
            source.add(listener)
            try await source.run { try await source.observe(for: .seconds(seconds)) { listener.obstacle != nil } }
        }
        let heard = listener.heard
        let broadcast = Counters(heard.replica, at: nil)
        var result = node.isListed ? Counters() : broadcast
        try await source.read(question, on: node) { snapshot in
            switch snapshot {
            case .copy(let copy):
                result = Counters(copy.replica, at: copy.time)
                result.names = copy.senders ?? [:]
            case .record(.profile(var count)):
                count.nodes =
                    heard.replica.profiles.record(of: count.profile, value: count.value, at: heard.replica.time).nodes
                result.profiles.append(count)
            case .record(.pipe(var pipe)):
                let sent = heard.replica.pipes.record(of: pipe.name, at: heard.replica.time)
                (pipe.flags, pipe.nodes) = (sent?.flags ?? [], sent?.nodes ?? [:])
                result.pipes.append(pipe)
            case .record: break
            }
            return true
        }
        if result.profiles.contains(where: { BalancerLoad(profile: $0.profile, value: $0.value) != nil }) {
            result.destinations = await source.balancerDestinations(of: node)
        }
        if let obstacle = listener.obstacle {
            result.remarks.append("not checked: the traffic (counts by node), because \(obstacle)")
        }
        if node.isListed {
            if nodes.count > 1 { result.remarks.append("the counts are those that \(node.phrase) has") }
        } else if let reason = heard.reason {
            result.remarks.append("\(heard.unreadable) of \(heard.packets) packets do not fit --release: \(reason)")
        } else if source.isLive, heard.packets == 0 {
            let kind = question.kind
            result.remarks.append(
                "nothing was heard: no node shares \(kind)s (/b and \(kind)_replication_cluster), or the interval is longer than --for"
            )
        }
        return result
    }
}
