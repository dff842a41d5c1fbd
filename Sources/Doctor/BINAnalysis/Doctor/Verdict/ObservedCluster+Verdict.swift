import BINCapture
import BINMessages
import ManagementProtocol
import ServerFacts

extension ObservedCluster {
    private typealias Entry = Verdict.Entry

    /// The time for which a packet proves something in a live cluster, in seconds.
    private static let proofLifetime = 30.0

    /// Returns the ledger. An entry works only with evidence of its own: neither the silence of the rules nor a server's word is one.
    package func verdict(beside findings: [Finding]) -> Verdict {
        let (guests, faults) = (guests, findings.filter { $0.severity > .notice })
        let ids = ids.filter { !guests.contains($0) }.prefix(128)
        let nodes = ids.map { entry(ofNode: $0, faults) }
        let failed = nodes.filter { $0.state == .broken }
        let pairs = ids.flatMap { from in ids.filter { $0 != from }.map { NodePair(from, $0) } }
        return Verdict(
            nodes + pairs.map { entry(of: $0, faults, failed) } + ids.flatMap { capabilities(of: $0, faults) }
                + settingsEntries(Array(ids), faults))
    }

    private func isRecent(_ time: CaptureTime?) -> Bool {
        time.map { isCaptured || end.seconds(since: $0) < Self.proofLifetime } ?? false
    }

    private func unchecked(_ kind: Verdict.Kind, _ place: Finding.Place, _ reason: String, isImplied: Bool) -> Entry {
        var entry = Entry(kind, place, .unchecked, reason)
        entry.isImplied = isImplied
        return entry
    }

    private func entry(ofNode id: Int32, _ faults: [Finding]) -> Entry {
        let place = Finding.Place(node: id)
        if let fault = faults.first(where: { $0.place == place && !$0.isFromFile }) {
            return Entry(.node, place, .broken, fault.summary)
        }
        if let load = live.examined[id]?.latest.load {
            guard load.saturated.isEmpty else {
                return unchecked(.node, place, "all workers of a socket were busy at the latest look", isImplied: false)
            }
            return Entry(
                .node, place, .works, "its management interface answers, and each SIP socket has an idle worker")
        }
        if live.servers[id] != nil { return Entry(.node, place, .works, "its management interface answers") }
        if isRecent(isCaptured ? nodes[id]?.lastSign : live.heard[id]) {
            return Entry(.node, place, .works, "it sends packets")
        }
        return unchecked(.node, place, "no packet of it has come", isImplied: true)
    }

    private func entry(of pair: NodePair, _ faults: [Finding], _ failed: [Entry]) -> Entry {
        let place = Finding.Place(link: pair)
        let fault = faults.first {
            $0.place.link == pair || $0.place.link == pair.reversed && !$0.isOf(.oneWayLink)
        }
        if let fault { return Entry(.link, place, .broken, fault.summary) }
        if let proof = proof(of: pair) { return Entry(.link, place, .works, proof) }
        if let node = failed.first(where: { place.nodes.contains($0.place.node ?? 0) }) {
            return unchecked(.link, place, "node \(node.place.node ?? 0) has a fault", isImplied: true)
        }
        if isCaptured {
            return unchecked(
                .link, place, "the capture shows no packet that has arrived",
                isImplied: lastPacket(pair) == nil || !coverage.showsAnswers(at: place))
        }
        if live.unheardLinks.contains(pair) {
            return unchecked(.link, place, "no server has heard that it is up; ask one of its ends", isImplied: false)
        }
        let isReported =
            live.missingLinks[pair] == nil && place.nodes.allSatisfy { nodes[$0]?.isRunning(at: end) == true }
        // An agent says which hosts it does not know.
        let isImplied = !isReported || live.hasAgents && place.nodes.contains { live.servers[$0] == nil }
        return unchecked(
            .link, place, isReported ? "there is only the word of the servers" : "it is not up at present",
            isImplied: isImplied)
    }

    private func proof(of pair: NodePair) -> String? {
        if delivers(pair, after: isCaptured ? nil : end.adding(seconds: -Self.proofLifetime)), !coverage.isRagged {
            return links.values.contains { $0[pair]?.roundTrip != nil }
                ? "its PINGs are answered" : "its packets are acknowledged"
        }
        return live.reached[pair.from]?.contains(pair.to) == true
            ? "it is up, and TCP on node \(pair.from) delivers all bytes" : nil
    }

    /// The peers to which the packets of the local server are shown to get through.
    package var reachedFromHere: Set<Int32> {
        live.localNode.map { own in Set(ids.filter { $0 != own && proof(of: NodePair(own, $0)) != nil }) } ?? []
    }

    private func capabilities(of id: Int32, _ faults: [Finding]) -> [Entry] {
        guard let node = nodes[id] else { return [] }
        // A node that only gets packets of some kind may well drop them.
        let others = node.hasAnnouncedAll ? [] : nodes.values.flatMap(\.sent)
        let faulty = faults.filter { $0.place.node == id }.compactMap(\.place.capability)
        let names = Set([Array(node.capabilities.keys), Array(node.sent), others, faulty].joined()).filter {
            SharedData.named($0) != nil
        }
        return CapabilityRank.sorted(names).map { name in
            let place = Finding.Place(node: id, capability: name)
            if let fault = faults.first(where: { $0.place.capability == name && $0.place.node ?? id == id }) {
                return Entry(.capability, place, .broken, fault.summary)
            }
            return entry(of: name, on: node, place)
        }
    }

    private func entry(of name: String, on node: Node, _ place: Finding.Place) -> Entry {
        let isRecord = [CapabilityName.contacts, CapabilityName.dialogs].contains(name)
        // Other blind spots name the servers that were not asked, and the records that were not read.
        let isImplied = live.isPassive ? live.servers[node.id] == nil || isRecord : !isCaptured && isRecord
        guard node.capabilities[name]?.isSynced != false else {
            return unchecked(.capability, place, "they are not synced", isImplied: !isCaptured)
        }
        let data = SharedData.named(name)
        let lists = live.lists.filter { $0.data.capability == name && $0.list.role != .check }
        let areListsEqual =
            !lists.isEmpty && lists.count == data?.lists.count { $0.role != .check }
            && lists.allSatisfy { $0.equal.contains(node.id) }
        if live.compared[name]?.contains(node.id) == true || areListsEqual {
            return Entry(.capability, place, .works, "they are equal to those of the other nodes", proof: .data)
        }
        let probed = lists.filter { $0.rows[node.id] != nil && differsOnlyByProbes($0) }
        if !probed.isEmpty, lists.count == data?.lists.count(where: { $0.role != .check }),
            probed.count + lists.count(where: { $0.equal.contains(node.id) }) == lists.count
        {
            return Entry(.capability, place, .works, "they differ only in the results of probes", proof: .data)
        }
        let obstacle = lists.compactMap { $0.obstacles[node.id] }.first
        let needsComparison = data?.needsComparison == true && !lists.contains(where: \.isUnshared)
        // A capture holds no data, so its packets are all that it can show.
        if needsComparison, !isCaptured {
            let isAlone = !nodes.values.contains { $0.id != node.id && $0.capabilities[name] != nil }
            let fallback =
                live.examined[node.id] == nil ? "the server has not listed them" : "its agent lists only a part"
            return unchecked(
                .capability, place, "they were not compared" + (isRecord ? "" : ": \(obstacle ?? fallback)"),
                isImplied: isImplied || isAlone && !isRecord)
        }
        if node.sent.contains(name) {
            return Entry(.capability, place, .works, "it sends them; they were not compared", proof: .packets)
        }
        let reason = obstacle.map { "they were not compared: \($0)" } ?? "they were not compared, and it has sent none"
        guard !isRecord, hasComparedSettings(of: node.id) else {
            // Nothing of such data can be missing after a takeover, and an idle server sends none.
            let isHarmless = !needsComparison && live.servers[node.id]?.capabilities[name] == true
            return unchecked(.capability, place, reason, isImplied: isImplied || isHarmless)
        }
        return Entry(
            .capability, place, .works, "its settings fit those of the other nodes; \(reason)", proof: .settings)
    }

    private func hasComparedSettings(of id: Int32) -> Bool {
        configurations.first { $0.node == id }.map { obstacle(toComparing: $0) == nil } ?? false
    }

    /// Returns why a file is not shown to fit the others, as a phrase after "because".
    private func obstacle(toComparing file: ServerSettings) -> String? {
        if let obstacle = file.obstacle { return obstacle }
        return configurations.count { $0.obstacle == nil } > 1 ? nil : "no complete file of another node is known"
    }

    private func settingsEntries(_ ids: [Int32], _ faults: [Finding]) -> [Entry] {
        let logged = configurations.isEmpty ? [] : logs.flatMap { $0.findings(at: end) }
        let faults = faults.filter { !logged.contains($0) }
        let known = configurations.map { file -> Entry in
            let place = Finding.Place(node: file.node)
            if let fault = faults.first(where: { $0.isFromFile && $0.place.node ?? file.node == file.node }) {
                return Entry(.settings, place, .broken, fault.summary)
            }
            return obstacle(toComparing: file).map { Entry(.settings, place, .unchecked, $0) }
                ?? Entry(.settings, place, .works, "\(file.file) fits the files of the other nodes")
        }
        guard !known.isEmpty || !live.servers.isEmpty else { return [] }
        return known
            + ids.filter { id in !configurations.contains { $0.node == id } }.map { id in
                let reason = live.examined[id]?.latest.settingsObstacle
                return unchecked(
                    .settings, Finding.Place(node: id), reason ?? "its file is unknown", isImplied: reason == nil)
            }
    }
}
