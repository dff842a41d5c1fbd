import BINCapture

/// The settings that must be equal on all nodes, as far as their packets show them.
struct NodeSettings: Sendable {
    enum Subject: Hashable, Comparable, Sendable {
        /// The table in which a node saves its phones (UL-29).
        case table(cluster: Int32)
        /// The tag of the socket at which its phones register. A node without that tag reaches them from another socket.
        case socket(cluster: Int32)
        /// Whether a profile has values (DL-36).
        case profile(String)
        /// The algorithm of a pipe (RL-12).
        case pipe(String)
        /// Whether a node reports its counters before they expire by default (RL-15, DL-30).
        case reports(capability: String)
    }

    private struct Stream: Hashable {
        var link: NodePair
        var capability: String
    }

    private struct Report {
        var time: CaptureTime
        var hasCounts: Bool
        /// The seconds since the previous report with counts.
        var pause = 0.0
    }

    /// The values that each node has shown.
    private(set) var values = SmallTable<Subject, SmallTable<Int32, SmallTable<String, Attempts>>>()
    private var reports = SmallTable<Stream, Report>()

    /// The default of `repl_timer_expire` and `replicate_profiles_expire`, in seconds.
    static let counterExpiry = 10.0

    mutating func note(_ value: String, of subject: Subject, on node: Int32, at time: CaptureTime) {
        if (values[subject]?[node]?[value]?.add(time)) != nil { return }
        guard
            values[subject].map({ $0.count < 64 && $0[node]?.count ?? 0 < 8 }) ?? (values.count < ClusterObserver.limit)
        else { return }
        set(value, of: subject, on: node, Attempts(at: time))
    }

    mutating func set(_ value: String, of subject: Subject, on node: Int32, _ signs: Attempts) {
        values[subject, default: SmallTable()][node, default: SmallTable()][value] = signs
    }

    mutating func forget(_ node: Int32) {
        for subject in values.keys { values[subject]?[node] = nil }
    }

    /// Notes a packet with counters. A node repeats counts above zero in each interval.
    /// Two equal pauses in a row therefore give the length of that interval.
    mutating func noteReport(of capability: String, hasCounts: Bool, on link: NodePair, at time: CaptureTime) {
        let stream = Stream(link: link, capability: capability)
        guard let last = reports[stream] else {
            if reports.count < ClusterObserver.limit { reports[stream] = Report(time: time, hasCounts: hasCounts) }
            return
        }
        let pause = time.seconds(since: last.time)
        // Many counters take several packets.
        guard pause > 0.5 else {
            if hasCounts, !last.hasCounts { reports[stream]?.hasCounts = true }
            return
        }
        reports[stream] = Report(time: time, hasCounts: hasCounts, pause: last.hasCounts ? pause : 0)
        guard last.hasCounts, abs(pause - last.pause) < pause / 10 else { return }
        let value = pause > Self.counterExpiry ? "more than 10 s" : "10 s or less"
        note(value, of: .reports(capability: capability), on: link.from, at: time)
    }
}
