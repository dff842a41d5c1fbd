import BINCapture

extension DiagnosticRule {
    static let restartLoop: Self = Self(
        "restart-loop", drain: .explainsOwnHost, takeover: .hindersNamedServer, summary: .plain, traits: [.ofPast],
        consequences: [.flappingNode, .lostUpdates],
        explanation: """
            A server restarted three times within ten minutes. It probably crashes, and its service manager starts it \
            again. Agents do not count the restarts of a drained server.

            At each restart, the server loses the requests in progress, and another node sends it all data.

            Find the cause in the server's log or core dump. A replicated packet can crash a server, too.
            """
    ) { cluster in
        cluster.ids.compactMap { id in
            guard cluster.roles[id] == .server, let node = cluster.nodes[id] else { return nil }
            func isUnplanned(_ start: CaptureTime) -> Bool {
                cluster.live.drains[id]?.contains { $0.contains(start) } != true
            }
            // The first start in a capture may be that of the whole cluster.
            let announced = announcedStarts(of: node, in: cluster).filter {
                $0.seconds(since: node.firstSign ?? $0) > 4 && isUnplanned($0)
            }
            let reported = cluster.live.restarts[id]?.times.filter { isClose($0, cluster.end) && isUnplanned($0) } ?? []
            let (starts, sign) =
                reported.count > announced.count
                ? (reported, "its uptime begins anew") : (announced, "first update of a new run")
            guard let first = zip(starts, starts.dropFirst(2)).first(where: isClose)?.0,
                case let recent = starts.filter({ $0 >= first }), let last = recent.last
            else { return nil }
            return Finding(
                .restartLoop, .critical, Finding.Place(node: id), since: first,
                summary:
                    "\(cluster.name(id).capitalizedFirst) starts again and again: \(recent.count) times in "
                    + "\(Int(last.seconds(since: first).rounded())) s.",
                effect: "Its requests in progress fail each time, and another node must send it all data.",
                evidence: recent.suffix(6).map { Finding.Evidence($0, nil, sign) },
                remedy: cluster.knownCrashes(of: id) + "Find out on \(cluster.name(id)) why the server ends:",
                commands: ["journalctl -u opensips --since -1h", "coredumpctl list opensips"])
        }
    }

    /// Returns the starts that the first updates of a node show. A reload of its table has a first update, too (CL-87).
    private static func announcedStarts(of node: ObservedCluster.Node, in cluster: ObservedCluster) -> [CaptureTime] {
        let present = cluster.live.examined[node.id]?.run
        let runs = cluster.live.restarts[node.id]?.runs ?? present.map { [$0] } ?? []
        // While a server answers, its next uptime decides about the latest updates.
        let reading = present?.upperBound
        let starts = node.starts.filter { !node.runs.excludesStart(at: $0) && $0 <= reading ?? $0 }.map { update in
            // An uptime has whole seconds, and may come late through another agent.
            runs.last { update.seconds(since: $0.lowerBound) > -3 && update <= $0.upperBound }?.lowerBound ?? update
        }
        return Set(starts).sorted()
    }

    private static func isClose(_ start: CaptureTime, _ later: CaptureTime) -> Bool {
        later.seconds(since: start) < ServerRestarts.period
    }
}
