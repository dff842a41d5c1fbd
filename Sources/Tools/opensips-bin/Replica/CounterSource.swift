import ArgumentParser
import BINAnalysis
import BINFormats
import BINManagement
import BINMessages
import BINNode
import BINQuestions
import BINReplica
import BINStore
import ClusterProtocol

struct CounterArguments: ParsableArguments {
    @Option(
        name: .customLong("for"),
        help: """
            Seconds to listen to a live cluster, 1 to 86400 (default: 11 as a member, otherwise 2). Every node broadcasts at least once in ten seconds. \
            Ctrl-C ends it earlier.
            """)
    var seconds: Int?

    @Option(
        help: """
            How long a broadcast counts, in seconds, like the OpenSIPS parameters replicate_profiles_expire and \
            repl_timer_expire. Default: 10; in a live cluster at least the time of listening.
            """)
    var expiry: UInt64?
}

protocol ReadsCounters: ParsableArguments {
    var source: ReplicaSource { get }
    var counting: CounterArguments { get }
}

extension ReadsCounters {
    var counters: CounterSource {
        CounterSource(source: source, seconds: counting.seconds, expiry: counting.expiry)
    }

    func validate() throws { try counters.validate() }
}

struct CounterSource {
    /// The part of the help text that `profiles` and `pipes` share.
    static let discussion = """
        \(ServerArguments.discussion) The count is that of the first server; those by node come from the traffic, a moment earlier.

        With --from: joins the cluster, listens for a while to what each node broadcasts, and leaves. Servers repeat their \
        counters, by default every 200 ms from 3.3 on and every 10 ms before. The protocol has no message for leaving, so the \
        other nodes report this one as down afterwards.

        From a capture: the counters that the node has at that time. As in a server, a broadcast counts for ten seconds, unless \
        --expiry says otherwise.

        From a store: the counters that mirror wrote last. OpenSIPS itself does not store counters.
        """

    let source: ReplicaSource
    let seconds: Int?
    let expiry: UInt64?

    func validate() throws {
        if !source.isLive, source.listsHolders {
            throw ValidationError("--node is needed with a capture: the node whose counters are printed")
        }
        if let expiry, expiry > 1 << 32 { throw ValidationError("--expiry is a number of seconds, up to \(1 << 32)") }
        if let seconds {
            guard source.isLive else { throw ValidationError("--for can be used only with a live cluster") }
            guard (1...86_400).contains(seconds) else {
                throw ValidationError("--for is a number of seconds from 1 to 86400")
            }
        }
        if source.store != nil, expiry != nil { throw ValidationError("--expiry cannot be combined with --store") }
    }

    /// - Parameter name: the only profile or pipe that is wanted. The source may return others, too.
    func read(_ kind: CounterKind, named name: String?, on group: ServerGroup?) async throws -> Counters {
        if let group { return try await ask(group, kind, named: name) }
        if let store = source.store {
            let reader = try StoreReader(argument: store)
            switch kind {
            case .pipes: return Counters(pipes: try reader.pipes())
            case .profiles:
                let (profiles, calls) = try reader.profiles()
                return Counters(profiles: profiles, calls: calls)
            }
        }
        if source.isLive { return try await listen(kind) }
        let (states, names) = try source.capture.states(release: source.membership.release) {
            $0.expireCounters(after: expiry ?? 10)
        }
        let state = states[0].state
        return Counters(state.replica, at: ReplicaTime(state.time), names: names)
    }

    private func ask(_ group: ServerGroup, _ kind: CounterKind, named name: String?) async throws -> Counters {
        let heard = await group.broadcasts(in: source.membership.cluster, for: .seconds(seconds ?? 2))
        let counters =
            switch kind {
            case .profiles: Counters(profiles: try await group.profiles(named: name, heard))
            case .pipes: Counters(pipes: try await group.pipes(named: name, heard))
            }
        if let obstacle = heard.obstacle {
            Terminal.complain(notChecked: "the traffic (counts by node), because \(obstacle)")
        }
        if group.servers.count > 1 { Terminal.complain("the counts are those that \(group.servers[0].name) has") }
        return counters
    }

    private func listen(_ kind: CounterKind) async throws -> Counters {
        let configuration = try source.session.configuration()
        let (target, timeout) = (try source.session.target(), Duration.seconds(source.session.timeout))
        let detectsReleases = try source.session.detectsRelease()
        let seconds = seconds ?? 11
        let expiry = Duration.seconds(expiry ?? max(10, UInt64(seconds)))
        let heard = try await interruptible {
            try await ClusterSession.listen(
                to: kind.capability(of: configuration.member.release), for: .seconds(seconds), expiry: expiry,
                reaching: target, within: timeout, detectingReleases: detectsReleases, configuration)
        }
        if let reason = heard.reason {
            Terminal.complain("\(heard.unreadable) of \(heard.packets) packets do not fit --release: \(reason)")
        } else if heard.packets == 0 {
            let (name, parameter) =
                kind == .pipes ? ("pipes", "pipe_replication_cluster") : ("profiles", "profile_replication_cluster")
            Terminal.complain(
                "nothing was heard: no node shares \(name) (/b and \(parameter)), or the interval is longer than --for"
            )
        }
        return Counters(heard.replica, at: heard.replica.time, names: [:])
    }
}

enum CounterKind: CaseIterable {
    case profiles, pipes

    /// Returns the name of the capability that replicates counters of this kind in a release.
    func capability(of release: Release) -> String {
        switch (self, release < Release(2, 4, 0)) {
        case (.profiles, true): "dialog"
        case (.profiles, false): CapabilityName.profiles
        case (.pipes, true): "ratelimit"
        case (.pipes, false): CapabilityName.pipes
        }
    }
}

struct Counters {
    var profiles: [ProfileRecord] = []
    var pipes: [PipeRecord] = []
    /// The number of stored dialogs for each profile and value; nil if the source is not a store.
    var calls: [ProfileLink: Int]?
    /// The names of nodes by id. Nodes without a name are shown by their id.
    var names: [Int32: String] = [:]
}

extension Counters {
    init(_ replica: Replica, at time: ReplicaTime, names: [Int32: String]) {
        self.init(profiles: replica.profiles.records(at: time), pipes: replica.pipes.records(at: time), names: names)
    }
}
