package import BINCapture
import BINMessages
import Phrases
import ServerFacts

extension ObservedCluster {
    /// The parts of the cluster about which the observations say too little, as phrases after "not checked".
    package func blindSpots(beside findings: [Finding]) -> [String] {
        limits(beside: findings) + verdict(beside: findings).blindSpots(of: [.node, .link, .capability])
    }

    private func limits(beside findings: [Finding]) -> [String] {
        let named = guests.union(findings.flatMap(\.place.nodes))
        let running = servers
        guard live.isPassive else { return captureLimits(among: running.filter { !named.contains($0) }, beside: named) }
        var spots: [String] = []
        if live.servers.isEmpty { spots.append("the whole cluster, because no server answers") }
        let unasked = running.filter { live.servers[$0] == nil && live.silences[$0] == nil }
        if !unasked.isEmpty, !live.hasAgents {
            spots.append("the data and sharing tags of \(names(unasked)); name each server with --mi")
        }
        let unlinked = live.missingLinks.keys.map { [$0.from, $0.to] }.filter(named.isDisjoint).joined()
        let unsynced = live.servers.filter { $0.value.capabilities.values.contains(false) }.keys
        let unsettled = Set(live.unreached.keys).union(unlinked).union(unsynced).subtracting(named)
        if !unsettled.isEmpty {
            spots.append(
                "whether a missing link or sync of \(names(unsettled)) lasts; that shows after 30 seconds")
        }
        return spots
    }

    /// The result of a capture without findings: its links, its duration and its limits, as sentences.
    package var scope: String {
        let seconds = Int(end.seconds(since: period.lowerBound))
        let guests = guests
        let seen = Set(links.values.flatMap(\.keys).map { min($0, $0.reversed) }).filter {
            guests.isDisjoint(with: [$0.from, $0.to])
        }
        let namesLinks = !seen.isEmpty && !coverage.isOneSided && !coverage.isRagged
        let found = "No fault found\(namesLinks ? " on \(Self.phrase(seen.sorted()))" : "") in \(seconds) s."
        return limitsOfScope.map { "\(found) \($0)" } ?? found
    }

    /// The result of configurations and logs without findings, as sentences.
    package var scopeOfFiles: String {
        let files = configurations.map(\.file).listed(atMost: 6)
        let shared = SharedData.all.filter { data in configurations.contains { $0.cluster(of: data) ?? 0 > 0 } }.map(
            \.noun)
        let partial = configurations.filter { $0.obstacle != nil }.map(\.file)
        var sentences: [String] = []
        if !configurations.isEmpty {
            sentences.append(
                "No fault found in \(partial.isEmpty ? "" : "what was read of ")\(files). "
                    + (shared.isEmpty
                        ? "No module there is known to share data." : "Shared: \(shared.joined(separator: ", "))."))
        }
        if !partial.isEmpty {
            sentences.append(
                "Parts of \(partial.listed(atMost: 6)) were not read, so the files were not fully compared: give the "
                    + "generated files, with their includes.")
        } else if configurations.count == 1 {
            sentences.append("One file is compared with nothing: name those of the other nodes, too.")
        }
        sentences += logs.map(\.scope)
        sentences.append("Files do not show that a cluster works: run 'opensips-bin doctor' on a server.")
        return sentences.joined(separator: "\n")
    }

    /// The limits of a capture, as sentences; nil if the capture is complete.
    var limitsOfScope: String? {
        let unseen = unrecordedLinks(among: servers)
        var sentences: [String] = []
        if !unseen.isEmpty {
            sentences.append(
                "\(Self.phrase(unseen).capitalizedFirst) \(unseen.count == 1 ? "was" : "were") not recorded.")
        }
        if !unseen.isEmpty, hasInterruption {
            sentences.append("A link was interrupted, and changes of that time may be lost.")
        }
        if let pair = silentDirections.first?.pair {
            sentences.append("The capture has no packet in the direction \(pair) for 20 s or more.")
        }
        if coverage.isOneSided {
            sentences.append("Only one direction was recorded, so links and syncs were not checked.")
        }
        if coverage.isRagged {
            sentences.append("Many packets are cut or missing, so links and syncs were not checked.")
        }
        return sentences.isEmpty ? nil : sentences.joined(separator: " ")
    }

    private var hasInterruption: Bool { allLinks.contains { !$0.link.outages.isEmpty } }

    /// Returns the links between nodes of one cluster id of which the capture has no packet, each in one direction.
    func unrecordedLinks(among nodes: [Int32]) -> [NodePair] {
        let pairs = links.values.flatMap { links in
            let ends = Set(links.keys.flatMap { [$0.from, $0.to] })
            let members = nodes.filter(ends.contains).prefix(128)
            return members.flatMap { from in members.filter { $0 > from }.map { NodePair(from, $0) } }
                .filter { links[$0] == nil && links[$0.reversed] == nil }
        }
        return Set(pairs).sorted()
    }

    private func captureLimits(among running: [Int32], beside named: Set<Int32>) -> [String] {
        var spots: [String] = []
        if case let unseen = unrecordedLinks(among: running), !unseen.isEmpty {
            spots.append("\(Self.phrase(unseen)), of which the capture has no packet")
            if hasInterruption { spots.append("whether changes were lost while a link was interrupted") }
        }
        for (_, pair, _) in silentDirections.prefix(6) where !named.contains(pair.from) && !coverage.isOneSided {
            spots.append("the direction \(pair): its node is mute, or the filter of the capture leaves out its port")
        }
        if coverage.isOneSided || !coverage.halfSeen.isEmpty {
            spots.append(
                "links and syncs\(coverage.isOneSided ? "" : " of \(names(coverage.halfSeen))"), because the capture has "
                    + "only one direction of their connections")
        }
        if isCaptured, end.seconds(since: period.lowerBound) < 20 {
            spots.append("silent nodes, stuck links and waiting syncs; they show after 20 seconds")
        }
        if coverage.holes > 0 { spots.append("what the capture lacks at \(coverage.holes.counted("place"))") }
        if coverage.isRagged { spots.append("links and syncs, because many packets are cut or missing") }
        if !sharedIDs.isEmpty { spots.append("links and syncs, because a node id is not unique") }
        let clocks = running.compactMap { id in nodes[id]?.clockOffset.map { (id: id, offset: $0) } }
        if isCaptured, clocks.count == 1, let (id, offset) = clocks.first, abs(offset) > 60 {
            spots.append(
                "the clocks: that of node \(id) differs from the capture's by \(Int(offset)) s, and no other node shows its own"
            )
        }
        for id in running where startedWithoutSync(id) {
            spots.append("the phones that node \(id) had at its start: it began without a sync, as from a database")
        }
        return spots
    }

    /// Returns whether a node called its contacts complete from its start on, while other nodes had been running.
    private func startedWithoutSync(_ id: Int32) -> Bool {
        guard let start = nodes[id]?.latestStart, let state = nodes[id]?.capabilities[CapabilityName.contacts] else {
            return false
        }
        return state.isSynced && nodes[id]?.restartedAt != nil && !(nodes[id]?.hasWaited ?? false)
            && !coverage.hasHole(from: id, after: start)
    }

    /// The nodes of which the capture lacks a link. They may have got records that it does not show.
    var partlySeen: Set<Int32> { Set(unrecordedDataLinks.flatMap { [$0.from, $0.to] }) }

    /// The unrecorded links between nodes that had data, including stopped ones.
    private var unrecordedDataLinks: [NodePair] { unrecordedLinks(among: ids.filter { roles[$0] == .server }) }

    /// Returns why the records of a node may differ from those that its captured packets give, as sentences.
    package func doubts(about capability: String, on id: Int32, at time: CaptureTime) -> [String] {
        var doubts = findings(by: [.syncOverrun, .syncDropsCalls]).filter {
            $0.place.node == id && $0.place.capability == capability && $0.since.map { $0 <= time } ?? true
        }.map { "\($0.summary) Node \(id) may lack some of the data that are listed here" }
        if capability == CapabilityName.contacts, startedWithoutSync(id), nodes[id]?.hasStarted(after: time) == false {
            doubts.append("node \(id) started without a sync, and may have more contacts from a database")
        }
        doubts += findings(by: [.differentSettings, .muteNode]).filter {
            $0.place.capability == capability || ($0.place.capability == nil && $0.place.node == id)
        }.map { "\($0.summary) Node \(id) may have dropped some of the data that are listed here" }
        let unseen = unrecordedDataLinks.filter { $0.from == id || $0.to == id }
        if !unseen.isEmpty {
            doubts.append("the capture lacks \(Self.phrase(unseen)), so node \(id) may have other records")
        }
        return doubts
    }

    static func phrase(_ links: [NodePair]) -> String {
        let shown = links.map { "\($0.from)–\($0.to)" }.listed(atMost: 6)
        return "\(links.count == 1 ? "link" : "links") \(shown)"
    }
}
