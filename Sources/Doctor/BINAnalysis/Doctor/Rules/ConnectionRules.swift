import BINWire

// The rules that read TCP alone, and the two that state a failure without its cause.

extension DiagnosticRule {
    /// The rules whose findings follow from any connection that does not work.
    static let linkRules: [DiagnosticRule] = [
        .nodeDown, .wrongURL, .oneWayLink, .brokenLink, .stalledLink, .halfConfiguredNode, .stuckLink,
        .muteNode, .missingLink, .flappingNode, .noSeed, .notSynced, .syncOverrun, .lostUpdates,
        .differentData,
    ]

    static let smallMTU: Self = Self(
        "small-mtu", drain: .explainsNothing, takeover: .hindersAll, summary: .plain, traits: [.blocksSyncs],
        consequences: linkRules,
        explanation: """
            The path between two nodes loses large packets, and passes small ones. A tunnel or VPN has a lower MTU than the \
            hosts assume, and the ICMP message that reports this MTU is dropped.

            PINGs and single registrations get through. The first large packet, from a sync or a call, blocks the \
            connection for good: TCP keeps resending the lost segment.

            Lower the MTU on both hosts, or clamp the MSS at the tunnel.
            """
    ) { cluster in
        cluster.failingPaths.compactMap { path, failure in
            // TCP repeats a segment at least every two minutes.
            guard case .oversized(let size) = failure.kind, cluster.end.seconds(since: failure.attempts.last) < 130
            else { return nil }
            var finding = cluster.finding(.smallMTU, path, failure)
            finding.summary =
                "Large packets from \(cluster.name(path.from, at: path.client)) to \(cluster.name(path.to, at: path.server.address)) "
                + "do not arrive: the MTU of the way is below \(size + 52) bytes."
            finding.addToRemedy("Then sync the phones. This shows whether a size passes:")
            finding.commands = ["ping -c 3 -M do -s \(min(size, 1448) + 24) \(path.server.address)"]
            return finding
        }
    }

    static let droppedConnection: Self = Self(
        "dropped-connection", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [],
        consequences: linkRules,
        explanation: """
            A host accepts the connections of a node, and closes each at once. The port belongs to a proxy without a \
            server behind it, to another service, or to a TLS listener (bins:) although the URL says bin:. A server \
            with too many connections also closes new ones.

            The link never comes up, so the nodes do not exchange phones and calls.

            Find out which program listens at the port, and check the URL.
            """
    ) { cluster in
        cluster.failingPaths.compactMap { path, failure in
            guard case .dropped = failure.kind else { return nil }
            return cluster.finding(.droppedConnection, path, failure)
        }
    }

    static let twoAddresses: Self = Self(
        "two-addresses", drain: .explainsNothing, takeover: .hindersAll, summary: .plain, traits: [.hasSeveralSources],
        needsAnswers: true, consequences: linkRules,
        explanation: """
            A node sends packets from one address, but its peer lists the node at another address. A router translates the \
            address (NAT), the host has several addresses, or the URL is wrong.

            A server ignores packets from an address that it does not list, so the link never comes up.

            On the peer, list the address from which the packets come, and forward that address's BIN port to the \
            node. Or connect the nodes without NAT.
            """
    ) { cluster in
        cluster.unansweredRoutes.compactMap { route in
            let others = cluster.translations.filter { $0.contains(route.source) }.joined().filter {
                $0 != route.source
            }
            let attempts = cluster.paths.filter { $0.client == route.destination && $0.server.port != 0 }
            let path = attempts.first { path in
                path.state.failure != nil
                    && (others.contains(path.server.address) || path.to == route.from
                        || path.to == nil && route.to == nil)
            }
            // The rule wrong-url knows more if both nodes have shown their ids in a capture.
            guard route.listed != nil || !others.isEmpty || route.to == nil || !cluster.isCaptured,
                !attempts.contains(where: { $0.server.address == route.source }),
                let listed = route.listed ?? path?.server.address
            else { return nil }
            let (node, peer) = (
                cluster.name(route.from, at: route.source), cluster.name(route.to, at: route.destination)
            )
            let port = path?.server.port ?? route.from.map(cluster.listeningPort) ?? ObservedCluster.usualPort
            let failure = path.flatMap { $0.state.failure?.evidence(nil, to: cluster.place(of: $0)) }
            return Finding(
                .twoAddresses, .critical, Finding.Place(node: route.from), since: route.pings.first,
                summary: "The packets of \(node) come from \(route.source), but \(peer) looks for it at \(listed).",
                effect: ObservedCluster.linkEffect,
                evidence: [route.pings.evidence(nil, "PING from \(route.source) without PONG"), failure].compactMap(
                    \.self),
                remedy: "On \(peer), give \(node) the URL bin:\(IPEndpoint(route.source, port: port)). "
                    + "If a router translates that address, let it forward this port.")
        }
    }

    static let failedConnection: Self = Self(
        "failed-connection", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [.linkSymptom],
        needsAnswers: true, consequences: [.unansweredPing],
        explanation: """
            Connections to a node fail for an unknown reason. Each attempt gets no answer, is refused, or is answered too late.

            The nodes do not exchange phones and calls.

            If attempts get no answer, look for a firewall or a host that is down. If they are refused, check the \
            server and its port.
            """
    ) { cluster in
        cluster.failingPaths.filter { path, _ in
            // The rules node-down and wrong-url judge the attempts of a known node at an unknown address.
            path.server.port != 0 && (path.to != nil || path.from == nil) && !cluster.hasJustStopped(path.to)
        }.prefix(8).map { cluster.finding(.failedConnection, $0, $1).withoutCause }
    }

    static let unansweredPing: Self = Self(
        "unanswered-ping", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [.linkSymptom],
        needsAnswers: true,
        explanation: """
            A node sends PINGs, and gets no PONG. No other rule has found the cause.

            The link is not up, so the nodes do not exchange phones and calls directly.

            The receiver's log usually says why that node ignores the PINGs. Give that log to the doctor, or capture \
            packets on the receiver.
            """
    ) { cluster in
        // The rule two-addresses explains the PINGs to the address that a node does not use.
        let listed = cluster.unansweredRoutes.compactMap(\.listed)
        return cluster.unansweredRoutes.filter { !listed.contains($0.destination) && !cluster.hasJustStopped($0.to) }
            .prefix(8).map { route in
                let link = route.from.flatMap { from in route.to.map { NodePair(from, $0) } }
                let (hasDetour, peer) = (
                    link.map(cluster.hasDetour) == true, cluster.name(route.to, at: route.destination)
                )
                return Finding(
                    .unansweredPing, hasDetour ? .warning : .critical,
                    Finding.Place(node: link == nil ? route.from : nil, link: link),
                    since: route.pings.first,
                    summary:
                        "\(peer.capitalizedFirst) does not answer the PINGs of \(cluster.name(route.from, at: route.source)).",
                    effect: cluster.effect(ofBroken: link),
                    evidence: [
                        route.pings.evidence(link, "PING from \(route.source) to \(route.destination) without PONG")
                    ],
                    remedy: "The packets do not show why. On \(peer), look at the log:",
                    commands: ["journalctl -u opensips --since -10min | opensips-bin doctor -"]
                ).withoutCause
            }
    }
}

extension ObservedCluster {
    /// Returns whether a node has closed its connections so recently that it may only be restarting.
    fileprivate func hasJustStopped(_ id: Int32?) -> Bool {
        guard let node = id.flatMap({ nodes[$0] }), let closure = node.lastClosure, let sign = node.lastSign else {
            return false
        }
        return closure >= sign && end.seconds(since: sign) <= DiagnosticRule.restartTime
    }

    /// The paths that still fail. Where packets of the nodes flow all the same, the attempts had another purpose.
    fileprivate var failingPaths: [(path: ConnectionPath, failure: ConnectionFailure)] {
        paths.compactMap { path in
            // A probe from a node's own host is not a link, so no later packet would end its failure.
            guard let failure = path.state.failure, path.from == nil || path.from != path.to else { return nil }
            switch failure.kind {
            case .oversized: return (path, failure)
            // A distant host outside the cluster may only be probing the port.
            case .abandoned where path.from == nil && !nodes.isEmpty: return nil
            default:
                return path.link.map { delivers($0, after: failure.attempts.first) } == true ? nil : (path, failure)
            }
        }
    }

    fileprivate func finding(_ rule: DiagnosticRule, _ path: ConnectionPath, _ failure: ConnectionFailure) -> Finding {
        let (place, hasDetour) = (place(of: path), path.link.map(hasDetour) == true)
        // Without a packet of the cluster, only the usual port shows that a node was meant.
        let isNode = !nodes.isEmpty || [0, Self.usualPort].contains(path.server.port)
        let target = path.to.map { "\(name($0)) at \(place)" } ?? place
        return Finding(
            rule, hasDetour || !isNode ? .warning : .critical,
            Finding.Place(node: path.link == nil ? path.from ?? path.to : nil, link: path.link),
            since: failure.attempts.first,
            summary: "Connections from \(name(path.from, at: path.client)) to \(target) \(failure.phrase).",
            effect: effect(
                ofBroken: path.link,
                withoutDetour: (isNode ? "" : "None unless these hosts are nodes. ") + Self.linkEffect),
            evidence: [failure.evidence(path.link, to: place)],
            remedy: failure.advice(for: place)
                + (nodes.isEmpty
                    ? " The capture has no packet of a cluster. A failed link is silent for a minute, so record for two."
                    : ""))
    }
}
