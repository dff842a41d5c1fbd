import BINCapture
import BINMessages
import BINWire
import ManagementProtocol
import Phrases

extension DiagnosticRule {
    package static let nodeDown: Self = Self(
        "node-down", drain: .explainsOwnHost, takeover: .hindersNamedServer, summary: .plain,
        traits: [.linkSymptom, .hasSeveralSources], needsAnswers: true,
        consequences: [
            .wrongURL, .oneWayLink, .brokenLink, .halfConfiguredNode, .stuckLink, .stalledLink,
            .notSynced,
            .lostUpdates, .missingLink, .silentServer, .failedConnection, .unansweredPing, .failedCheck,
            .missingLoopbackNode, .healingStopped, .failoverStopped, .scriptStateStopped,
        ],
        explanation: """
            Other nodes try to reach a node, but it shows no sign of life. If its host refuses connections, the node \
            has stopped. Without a refusal, the node may have stopped or be cut off.

            The node's phones cannot register, and its calls lose their server. The other nodes keep copies of these \
            phones and calls. Sharing tags that were active on the node do not move by themselves.

            If the node has stopped, start it again. Until it is back, activate its sharing tags elsewhere.

            A node that left for good also causes this finding. Remove such a node from the table clusterer, or from \
            the settings of the other nodes.

            If nothing shows that the node ever ran as a server, it may have been a tool that joined the cluster. The \
            finding is then only a notice.
            """
    ) { cluster in
        guard cluster.isolatedNode == nil else { return [] }
        let captured = cluster.ids.compactMap { stoppedNode($0, in: cluster) } + absentNodes(in: cluster)
        // A node that only asked for data before the capture was probably a guest.
        let servers = captured.filter { finding in
            finding.severity > .notice || finding.place.node.map { cluster.roles[$0] != .requester } ?? true
        }
        return servers + unreachableNodes(in: cluster) + nodesWithoutRoute(in: cluster) + unheardNodes(in: cluster)
            + unconnectedNodes(in: cluster)
    }

    /// The time for which a node must be silent, in seconds. A restart may take that long.
    static let restartTime = 4.0

    private static func stoppedNode(_ id: Int32, in cluster: ObservedCluster) -> Finding? {
        // A node that repeats unacknowledged packets itself runs, but is cut off.
        guard let node = cluster.nodes[id],
            !cluster.connections.contains(where: { $0.key.from == id && $0.value.lost != nil })
        else { return nil }
        var failures: [(peer: Int32, attempts: Attempts, text: String)] = []
        var sign = Sign.hanging
        for peer in cluster.ids where peer != id {
            let pair = NodePair(peer, id)
            if let refused = cluster.connections[pair]?.refused {
                failures.append((peer, refused, "connection refused"))
                sign = .refusal
            }
            if let lost = cluster.connections[pair]?.lost {
                failures.append((peer, lost, "no answer to TCP packets"))
                if sign == .hanging { sign = .silence }
            }
            for (_, links) in cluster.links.sorted(by: { $0.key < $1.key }) {
                if let pings = links[pair]?.unanswered { failures.append((peer, pings, "PING without PONG")) }
            }
        }
        // A node that takes packets but never sent one does not know the other nodes.
        guard node.lastSign != nil || sign != .hanging else { return nil }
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
            id, named: cluster.name(id), since: closure ?? node.lastSign ?? first, sign,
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
            return finding(
                node, named: name, since: evidence[0].time,
                strays.contains { $0.state.refused != nil } ? .refusal : .silence, evidence,
                at: "\(IPEndpoint(first.address, port: first.state.port))", in: cluster)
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
                lost.result == .refused ? .refusal : .silence,
                [
                    Finding.Evidence(
                        lost.attempts.last, nil,
                        "\(lost.url) \(problem), \(lost.attempts.count.counted("time")), and no node has a link to it"
                    )
                ], at: lost.url, in: cluster)
        }
    }

    /// Returns findings for nodes that a server calls Up, although it has no connection to them (CL-88).
    private static func unconnectedNodes(in cluster: ObservedCluster) -> [Finding] {
        cluster.live.examined.sorted { $0.key < $1.key }.flatMap { id, server in
            (cluster.live.servers[id]?.urls ?? [:]).sorted { $0.key < $1.key }.compactMap { peer, url in
                // A name may resolve differently on the server.
                let end = IPAddress(url.host).flatMap { $0.isIPv6 ? nil : "\($0):\(url.port)" }
                guard cluster.live.servers[id]?.link(to: peer) == .up, cluster.live.servers[peer] == nil,
                    server.history.count == ExaminedServer.readings,
                    server.history.allSatisfy({
                        $0.result.connections.map { $0.isEmpty || end.map($0.contains) == false } == true
                    })
                else { return nil }
                let evidence = Finding.Evidence(
                    server.time, NodePair(id, peer), "node \(id) calls the link Up, but has no connection to \(url)")
                var result = finding(
                    peer, named: cluster.name(peer), since: server.history[0].time, .silence, [evidence], in: cluster)
                result.severity = max(result.severity, .warning)
                return result
            }
        }
    }

    /// Returns findings for nodes that have sent no packet, although other nodes report them as Up (CL-88).
    private static func unheardNodes(in cluster: ObservedCluster) -> [Finding] {
        cluster.live.unheard.sorted { $0.key < $1.key }.compactMap { id, since in
            guard cluster.end.seconds(since: since) > restartTime else { return nil }
            let name = cluster.name(id)
            return Finding(
                .nodeDown, .warning, Finding.Place(node: id), since: since,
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
            guard !states.isEmpty, !cluster.isKnownToRun(id),
                states.contains(where: { ListedLink($0.value) == .down })
                    || cluster.end.seconds(since: since) > restartTime
            else { return nil }
            let evidence = states.map { Self.evidence(NodePair($0, id), .init(since: since, state: $1)) }
            let name = cluster.name(id) + (cluster.live.url(of: id).map { " (\($0))" } ?? "")
            let trouble = cluster.connectionTrouble(on: states.map { NodePair($0.key, id) })
            let isRefused = states.contains {
                cluster.refusals(NodePair($0.key, id)) != nil || $0.value.hasSuffix("refuses connections")
            }
            var result = finding(
                id, named: name, since: since, isRefused ? .refusal : .silence, evidence + (trouble?.evidence ?? []),
                in: cluster)
            // The list of a server does not tell an idle guest from a dead server.
            guard result.severity == .notice else { return result }
            result.severity = .warning
            result.effect =
                "If it is a server, phones cannot register there. None if it is an idle tool, or a member of failover."
            result.remedy = retirement(of: id, in: cluster) + " Otherwise look at it:"
            (result.commands, result.calls) = (["systemctl status opensips"], [])
            return result
        }
    }

    /// Returns the steps that remove a retired node. They are prose, because operators paste a remedy's commands unread.
    private static func retirement(of node: Int32?, in cluster: ObservedCluster) -> String {
        let table =
            "delete its row\(node.map { " with node_id \($0)" } ?? "") in the table clusterer, and reload the table"
        let settings =
            "delete its neighbor_node_info, and run clusterer_remove_node (from 4.0 on: clusterer:remove_node)"
        let steps = cluster.hasTable(nil).map { $0 ? table : settings } ?? "\(table); without a table, \(settings)"
        return "If it is retired, remove it on the other nodes: \(steps)."
    }

    /// The way in which a node fails to answer.
    private enum Sign {
        /// Its host refuses connections.
        case refusal
        /// Its host does not answer.
        case silence
        /// Its host takes packets.
        case hanging
    }

    /// - Parameter place: the address at which the node is expected; by default its known one.
    private static func finding(
        _ node: Int32?, named name: String, since: CaptureTime, _ sign: Sign, _ evidence: [Finding.Evidence],
        at place: String? = nil,
        in cluster: ObservedCluster
    ) -> Finding {
        let place = place ?? node.map(cluster.url) ?? "its URL"
        let witnesses = Set(evidence.compactMap(\.link?.from))
        let (state, remedy) =
            switch sign {
            case .refusal:
                (
                    "does not run, or its port is blocked",
                    "If \(name) has stopped, start it: it gets the data of the others by itself. If it runs, it does not listen at \(place), or a firewall rejects that."
                )
            case .silence:
                (
                    "does not run, or is cut off" + (witnesses.isEmpty ? "" : " from \(cluster.names(witnesses))"),
                    "If \(name) runs, check the firewall and the route to \(place)."
                )
            case .hanging:
                (
                    "does not answer any more",
                    "Its machine still takes packets, so the server hangs, was disabled, or a firewall drops its answers."
                )
            }
        var finding = Finding(
            .nodeDown, .critical, Finding.Place(node: node), since: since,
            summary: "\(name.capitalizedFirst) \(state).",
            effect: "Phones cannot register there, and its calls have lost their server. The other nodes keep copies.",
            evidence: evidence, remedy: "\(remedy) \(retirement(of: node, in: cluster)) Look at its state:",
            commands: ["systemctl status opensips"],
            calls: sign == .hanging ? [.listNodes] : [])
        if sign == .silence {
            finding.effect =
                "If it is down, its phones and calls have lost their server. If it is cut off, the sides miss each other's changes."
        }
        // If only one peer misses the node, the link between the two may be cut instead.
        if sign == .hanging, witnesses.count == 1 {
            finding.summary = "\(name.capitalizedFirst) does not answer \(cluster.names(witnesses)) any more."
            finding.effect =
                "If it hangs, phones cannot register there. If only its answers are lost, the link is missing."
        }
        let isServer = node.map { cluster.roles[$0] == .server || cluster.nodes[$0]?.lastSign != nil } ?? false
        if isServer { return finding }
        finding.severity = .notice
        finding.effect = "None if it was a tool, such as opensips-bin. If it is a server, phones cannot register there."
        // Servers with a table refuse the command.
        if let node, cluster.hasTable(nil) != true {
            finding.remedy =
                "If it is a server, look at its state. If it left for good, delete its row in the table clusterer and "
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
