import Phrases

extension DiagnosticRule {
    package static let blockedWorkers: Self = Self(
        "blocked-workers", drain: .explainsOwnHost, takeover: .hindersNamedServer, summary: .plain,
        traits: [.ofServerItself], needsRestart: true, consequences: [.failedCheck],
        explanation: """
            A server does not keep up with its SIP messages, or has stopped reading them. Either all workers of a \
            socket are busy, or unread bytes stay in a socket. The server's links can stay up meanwhile.

            Phones and callers get late answers, or none. Usually the workers wait for a database, DNS or an HTTP \
            request in the routing script. A deadlock or too much traffic causes the same symptoms.

            Move the traffic to another node, and find out what the workers wait for. Workers continue by themselves \
            when the wait ends, so restart the server only if they stay blocked.
            """
    ) { cluster in
        cluster.live.examined.sorted { $0.key < $1.key }.compactMap { id, server in
            WorkerStall(of: server).map { finding($0, on: id, in: cluster) }
        }
    }

    private static func finding(_ stall: WorkerStall, on id: Int32, in cluster: ObservedCluster) -> Finding {
        let name = cluster.name(id)
        let sockets = stall.sockets.sorted().listed(atMost: 3)
        let summary =
            switch stall.kind {
            case .blocked:
                "\(name.capitalizedFirst) answers no SIP on \(sockets), because all its workers there are blocked."
            case .unread:
                "\(name.capitalizedFirst) answers no SIP \(sockets.isEmpty ? "over UDP" : "on \(sockets)"), because its workers do not read their socket."
            case .queued:
                "SIP requests queue up on \(name), because all its workers for \(sockets) are busy or blocked."
            case .busy: "All workers of \(name) for \(sockets) are busy or blocked."
            }
        let facts = [
            !stall.areWorkersBusy ? nil : "each worker for \(sockets) has a load of 100 %",
            stall.waitingBytes > 0 ? "\(stall.waitingBytes) bytes wait in its sockets" : nil,
            stall.hasProgress
                ? nil : "the workers have read no SIP message for \(Int(stall.until.seconds(since: stall.since))) s",
        ]
        let hasTag = cluster.live.servers[id]?.tags.values.contains(true) == true
        return Finding(
            .blockedWorkers, stall.kind == .busy ? .warning : .critical, Finding.Place(node: id), since: stall.since,
            summary: summary,
            effect: stall.kind == .busy
                ? "Further requests must wait." : "Phones cannot register there, and its calls fail or time out.",
            evidence: facts.compactMap { $0.map { Finding.Evidence(stall.until, nil, $0) } },
            remedy: (hasTag ? "Move the sharing tags and the floating address of \(name) to a backup. " : "")
                + "Find out what its workers wait for, such as a database, DNS or a lock. Restart it only if they stay "
                + "blocked. This command writes their backtraces, and stops each process for a moment:",
            commands: ["opensips-cli -x trap"])
    }
}
