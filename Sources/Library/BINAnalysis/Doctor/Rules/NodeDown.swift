import BINCapture
import BINMessages
import BINWire

extension DiagnosticRule {
    static let nodeDown = DiagnosticRule(
        "node-down", needsAnswers: true,
        consequences: [
            "wrong-url", "one-way-link", "broken-link", "half-configured-node", "stuck-link", "stalled-link",
            "not-synced",
            "lost-updates", "missing-link", "silent-server",
        ],
        explanation: """
            A node has stopped: other nodes try to reach it, but it shows no sign of life.

            Its phones cannot register and its calls lose their server. The other nodes keep copies of both. Sharing tags \
            that were active on the node do not move by themselves.

            Start the node again. It then gets all data from another node. Until then, activate its sharing tags elsewhere.

            A node that left for good looks the same. Remove it from the table clusterer, or from the settings of the others.

            If nothing shows that the node ever ran as a server, it may have been a tool. The finding is then only a notice.
            """
    ) { cluster in
        let captured = cluster.ids.compactMap { stoppedNode($0, in: cluster) } + absentNodes(in: cluster)
        // A node that only asked for data before the capture was probably a guest.
        let servers = captured.filter { finding in
            finding.severity > .notice || finding.place.node.map { cluster.roles[$0] != .requester } ?? true
        }
        return servers + unreachableNodes(in: cluster) + nodesWithoutRoute(in: cluster) + unheardNodes(in: cluster)
    }

    /// The time for which a node must be silent, in seconds. A restart may take that long.
    private static let restartTime = 4.0

    private static func stoppedNode(_ id: Int32, in cluster: ObservedCluster) -> Finding? {
        // A node that repeats unacknowledged packets itself runs, but is cut off.
        guard let node = cluster.nodes[id],
            !cluster.connections.contains(where: { $0.key.from == id && $0.value.lost != nil })
        else { return nil }
        var failures: [(peer: Int32, attempts: Attempts, text: String)] = []
        var isConnected = true
        for peer in cluster.ids where peer != id {
            let pair = NodePair(peer, id)
            if let refused = cluster.connections[pair]?.refused {
                failures.append((peer, refused, "connection refused"))
                isConnected = false
            }
            if let lost = cluster.connections[pair]?.lost {
                failures.append((peer, lost, "no answer to TCP packets"))
                isConnected = false
            }
            for (_, links) in cluster.links.sorted(by: { $0.key < $1.key }) {
                if let pings = links[pair]?.unanswered { failures.append((peer, pings, "PING without PONG")) }
            }
        }
        // A node that takes packets but never sent one does not know the other nodes.
        guard node.lastSign != nil || !isConnected else { return nil }
        failures = failures.filter { failure in
            node.lastSign.map { failure.attempts.last.seconds(since: $0) > 0.5 } ?? true
        }
        guard let first = failures.map(\.attempts.first).min(), failures.reduce(0, { $0 + $1.attempts.count }) > 1,
            cluster.end.seconds(since: node.lastSign ?? first) > restartTime
        else { return nil }
        let evidence = failures.map { $0.attempts.evidence(NodePair($0.peer, id), $0.text) }
        // When a process ends, its connections close. Peers that close theirs later are answered.
        let closure = node.lastClosure.flatMap { closure in
            node.lastSign.map { closure > $0 && closure <= first } == true ? closure : nil
        }
        let signs = [
            node.lastSign.map { Finding.Evidence($0, nil, "last packet of \(cluster.name(id))") },
            closure.map { Finding.Evidence($0, nil, "\(cluster.name(id)) closes its connections") },
        ]
        return finding(
            id, named: cluster.name(id), since: closure ?? node.lastSign ?? first, isConnected: isConnected,
            signs.compactMap { $0 } + evidence, in: cluster)
    }

    /// Returns findings for addresses at which no node was seen, although one should be there.
    private static func absentNodes(in cluster: ObservedCluster) -> [Finding] {
        let failing = cluster.strayConnections.filter { stray in
            guard let attempts = stray.state.refused ?? stray.state.lost else { return false }
            // If a running node waits for answers of the one that fails to connect, the address is wrong.
            return attempts.count > 1 && attempts.duration > 1
                && !cluster.unansweredLinks.contains { $0.pair.to == stray.node }
        }
        return Dictionary(grouping: failing, by: \.address).sorted { $0.key.isBefore($1.key) }.compactMap { _, strays in
            guard let first = strays.min(by: { $0.node < $1.node }) else { return nil }
            let node = first.expectedNode
            let evidence = strays.sorted { $0.node < $1.node }.compactMap { stray in
                (stray.state.refused ?? stray.state.lost).map {
                    $0.evidence(
                        node.map { NodePair(stray.node, $0) }, "no connection to \(stray.address):\(stray.state.port)")
                }
            }
            let name = node.map { "node \($0) (\(first.address))" } ?? "the node at \(first.address)"
            return finding(node, named: name, since: evidence[0].time, isConnected: false, evidence, in: cluster)
        }
    }

    /// Returns findings for nodes to which neither a member of the live cluster nor any other node has a link.
    private static func unreachableNodes(in cluster: ObservedCluster) -> [Finding] {
        cluster.live.lostNodes.sorted { $0.key < $1.key }.compactMap { id, lost in
            // A node that accepts connections runs, but has no links.
            guard lost.result != .accepted, lost.attempts.count > 1, lost.attempts.duration > restartTime else {
                return nil
            }
            let problem = lost.result == .refused ? "refuses connections" : "does not answer"
            return finding(
                id, named: cluster.name(id), since: cluster.nodes[id]?.lastSign ?? lost.attempts.first,
                isConnected: false,
                [
                    Finding.Evidence(
                        lost.attempts.last, nil,
                        "\(lost.url) \(problem), \(lost.attempts.count.counted("time")), and no node has a link to it"
                    )
                ], in: cluster)
        }
    }

    /// Returns findings for nodes that have sent no packet, although other nodes report them as Up (CL-88).
    private static func unheardNodes(in cluster: ObservedCluster) -> [Finding] {
        cluster.live.unheard.sorted { $0.key < $1.key }.compactMap { id, since in
            guard cluster.end.seconds(since: since) > restartTime else { return nil }
            let name = cluster.name(id)
            return Finding(
                "node-down", .warning, Finding.Place(node: id), since: since,
                summary: "\(name.capitalizedFirst) does not run, or does not answer this machine.",
                effect: "If it is down, phones cannot register there, and its calls have lost their server.",
                evidence: [
                    Finding.Evidence(since, nil, "other nodes report \(name) as Up, but no packet of it has arrived")
                ],
                remedy:
                    "Servers can report a dead node as Up. If it runs, check the firewall and its table clusterer. Look at its state:",
                commands: ["systemctl status opensips"], calls: [])
        }
    }

    /// Returns findings for nodes to which the servers have no route, as their management interfaces say.
    private static func nodesWithoutRoute(in cluster: ObservedCluster) -> [Finding] {
        cluster.live.unreached.sorted { $0.key < $1.key }.compactMap { id, since in
            let states = cluster.live.servers.compactMapValues { $0.links[id] }.sorted { $0.key < $1.key }
            guard !states.isEmpty,
                states.contains(where: { $0.value == "Down" }) || cluster.end.seconds(since: since) > restartTime
            else { return nil }
            let evidence = states.map { Self.evidence(NodePair($0, id), .init(since: since, state: $1)) }
            let name = cluster.name(id) + (cluster.live.url(of: id).map { " (\($0))" } ?? "")
            var result = finding(id, named: name, since: since, isConnected: false, evidence, in: cluster)
            result.summary =
                "\(name.capitalizedFirst) does not run, or is cut off from \(cluster.names(states.map(\.key)))."
            // The list of a server does not tell an idle guest from a dead server.
            guard result.severity == .notice else { return result }
            result.severity = .warning
            result.effect = "If it is a server, phones cannot register there. None if it is an idle tool."
            result.remedy =
                "If it is gone for good, remove it from the settings or the table clusterer. Otherwise start it:"
            (result.commands, result.calls) = (["systemctl start opensips"], [])
            return result
        }
    }

    private static func finding(
        _ node: Int32?, named name: String, since: CaptureTime, isConnected: Bool, _ evidence: [Finding.Evidence],
        in cluster: ObservedCluster
    ) -> Finding {
        var finding = Finding(
            "node-down", .critical, Finding.Place(node: node), since: since,
            summary: "\(name.capitalizedFirst) \(isConnected ? "does not answer any more" : "does not run").",
            effect: "Phones cannot register there, and its calls have lost their server. The other nodes keep copies.",
            evidence: evidence,
            remedy: isConnected
                ? "Its machine still takes packets, so the server hangs, was disabled, or a firewall drops its answers. Look at its log and state:"
                : "Start \(name) again. It gets the data of the others by itself:",
            commands: [isConnected ? "systemctl status opensips" : "systemctl start opensips"],
            calls: isConnected ? [.listNodes] : [])
        // If only one peer misses the node, the link between the two may be cut instead.
        if case let peers = Set(evidence.compactMap(\.link?.from)), isConnected, peers.count == 1 {
            finding.summary = "\(name.capitalizedFirst) does not answer \(cluster.names(peers)) any more."
            finding.effect =
                "If it hangs, phones cannot register there. If only its answers are lost, the link is missing."
        }
        let isServer = node.map { cluster.roles[$0] == .server || cluster.nodes[$0]?.lastSign != nil } ?? false
        if isServer { return finding }
        finding.severity = .notice
        finding.effect = "None if it was a tool, such as opensips-bin. If it is a server, phones cannot register there."
        if let node {
            finding.remedy =
                "If it is a server, start it again. If it left for good, delete its row in the table clusterer and "
                + "reload. Servers without that table forget it with:"
            finding.commands = []
            finding.calls = [.removeNode("\(node)", cluster: "\(cluster.links.keys.min() ?? 1)")]
        }
        return finding
    }
}

extension String {
    var capitalizedFirst: String { prefix(1).uppercased() + dropFirst() }
}
