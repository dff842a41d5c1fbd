import BINCapture

extension DiagnosticRule {
    static let restartLoop = DiagnosticRule(
        "restart-loop", consequences: ["flapping-node", "lost-updates"],
        explanation: """
            A server restarted three times within ten minutes. It probably crashes, and its service manager starts it again. \
            Each start shows in the numbers of its topology updates, which begin at 0.

            Each time it loses the requests in progress, and another node sends it all data.

            Find the cause in its log or its core dump. A replicated packet can crash a server, too.
            """
    ) { cluster in
        cluster.ids.compactMap { id in
            // The first start in a capture may be that of the whole cluster.
            guard cluster.roles[id] == .server, let node = cluster.nodes[id], let firstSign = node.firstSign,
                case let starts = node.starts.filter({ $0.seconds(since: firstSign) > 4 }),
                let first = zip(starts, starts.dropFirst(2)).first(where: { $1.seconds(since: $0) < 600 })?.0,
                case let recent = starts.filter({ $0 >= first }), let last = recent.last
            else { return nil }
            return Finding(
                "restart-loop", .critical, Finding.Place(node: id), since: first,
                summary:
                    "\(cluster.name(id).capitalizedFirst) starts again and again: \(recent.count) times in "
                    + "\(Int(last.seconds(since: first).rounded())) s.",
                effect: "Its requests in progress fail each time, and another node must send it all data.",
                evidence: recent.prefix(6).map { Finding.Evidence($0, nil, "first update of a new run") },
                remedy: "Find out on \(cluster.name(id)) why the server ends:",
                commands: ["journalctl -u opensips --since -1h", "coredumpctl list opensips"])
        }
    }
}
