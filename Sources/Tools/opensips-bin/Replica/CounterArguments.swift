import ArgumentParser
import BINFormats
import BINQuestions
import BINReplica
import BINSources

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

    func validate(with source: RecordArguments) throws {
        if !source.isLive, try source.choice(.profile).merges {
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

    /// Passes the counters of a source to `print`.
    /// - Parameter name: the only profile or pipe that is wanted. The source may give others, too.
    func read(
        _ kind: ClusterRecord.Kind, named name: String?, from source: RecordArguments,
        _ print: @escaping @Sendable (Counters) -> Void
    ) async throws {
        let choice = try source.choice(kind, counterExpiry: expiry ?? 10)
        try await choice.ask { source in
            let counters = try await Counters.read(
                RecordQuestion(kind, name.map { .names([$0]) } ?? .all), from: source, listening: seconds,
                expiry: expiry, release: choice.release)
            for remark in counters.remarks { Terminal.complain(remark) }
            print(counters)
        }
    }
}
