package import BINCapture
package import BINCluster
package import BINMessages
package import BINReplica
package import BINWire
package import ManagementProtocol

/// Fills an ``ObservedCluster`` with the observations of a member, or with the reports of servers and the traffic of one.
///
/// A member sees the packets that it receives, and the links that every node reports. It does not see packets between
/// two other nodes, so its cluster has no ``ObservedCluster/links``. The traffic of a server is read as a capture is.
package struct LiveClusterObserver: Sendable {
    let clusterID: Int32
    let node: Int32
    private let address: IPEndpoint
    let release: Release?
    /// The nodes that the operator named.
    package var namedNodes: Set<Int32>
    let start: CaptureTime
    private(set) var now: CaptureTime
    /// Reads the packets of the recent past. Its successor takes over when it is old, so that the memory stays small
    /// and old evidence is forgotten.
    private(set) var packets: ClusterObserver
    private var successor: ClusterObserver
    private var successorStart: CaptureTime
    private(set) var nodes: [Int32: ObservedCluster.Node] = [:]
    private(set) var live = LiveObservations()
    /// The nodes that reported their links. A server does not repeat them if this member soon returns after it left.
    private var reporters: Set<Int32> = []
    /// The links that were reported as up since the servers started.
    private var heardLinks: Set<NodePair> = []
    private var refusals: [Int32: CaptureTime] = [:]
    /// The sockets of all dialogs that each node had in the latest comparison.
    private(set) var dialogSockets: [Int32: [String: ObservedCluster.SocketUse]] = [:]

    /// The traffic of the server on this machine, if it is watched without a member.
    package var local: LocalLinks?
    /// The nodes at the addresses that the local server lists.
    package var addresses: [IPAddress: Int32] = [:]

    /// The differences that agents have found; nil without agents.
    package var lastingDifferences: [LiveObservations.DataDifference]?

    /// The nodes that the configuration names as members of this toolkit.
    package var namedGuests: Set<Int32> = []
    /// Whether an agent heals the observed server.
    package var isHealed = false

    /// The age at which a successor takes over, in seconds.
    private static let generation = 600.0

    /// - Parameters:
    ///   - node: the id of the member itself, which is not a part of the observed cluster; 0 without a member.
    ///   - address: the endpoint at which the member listens.
    ///   - release: the release of all nodes; nil to detect it.
    ///   - namedNodes: the nodes that the operator named. They count as servers when they do not run.
    package init(
        cluster: Int32, node: Int32, address: IPEndpoint, release: Release? = nil, namedNodes: Set<Int32> = [],
        at time: CaptureTime
    ) {
        (clusterID, self.node, self.address, self.release) = (cluster, node, address, release)
        self.namedNodes = namedNodes
        (start, now, successorStart) = (time, time, time)
        packets = ClusterObserver(release: release)
        successor = packets
        live.isPassive = node == 0
    }

    // MARK: Packets

    /// Processes a packet that the member received.
    /// - Parameter source: the address from which it came.
    package mutating func receive(
        _ bytes: RawSpan, _ header: PacketHeader, from source: IPAddress, at time: CaptureTime
    ) {
        receive(
            bytes, header,
            from: PacketOrigin(time: time, transport: .tcp, source: IPEndpoint(source, port: 0), destination: address))
    }

    /// Processes a packet in the traffic of the local server.
    package mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        let (source, time) = (origin.source.address, origin.time)
        observe(at: time) { $0.receive(bytes, header, from: origin) }
        guard !packets.capture.description.hasFailure, let kind = packets.capture.description.candidate?.kind,
            case .node(_, let sender) = packets.capture.description.sender
        else { return }
        if kind == .fullTopologyUpdate || kind == .linkStateUpdate, reporters.count < ClusterObserver.limit {
            reporters.insert(sender)
        }
        if live.heard.count < ClusterObserver.limit { live.heard[sender] = time }
        if sender == local?.node, nodes[sender]?.address == nil { nodes[sender]?.address = source }
        local?.notePacket(of: sender, at: time)
    }

    /// Passes a packet or an event of the traffic to the observers of the recent past.
    package mutating func observe(at time: CaptureTime, _ body: (inout ClusterObserver) -> Void) {
        now = max(now, time)
        // Agents compare the records themselves.
        (packets.broadcasts.isWanted, successor.broadcasts.isWanted) = (
            lastingDifferences == nil, lastingDifferences == nil
        )
        body(&packets)
        if now.seconds(since: successorStart) > Self.generation / 2 { body(&successor) }
        if now.seconds(since: successorStart) > Self.generation {
            for (node, role) in packets.roles { successor.note(role, of: node) }
            successor.standbys = packets.standbys
            (packets, successor) = (successor, ClusterObserver(release: release))
            successorStart = now
        }
    }

    /// Records that the capture has lost frames.
    package mutating func noteLoss(at time: CaptureTime) {
        local?.noteGap(at: time)
        observe(at: time) { $0.noteLoss(at: time) }
    }

    /// Returns the newest release that fits the packets of a node.
    package func release(of node: Int32) -> Release { packets.capture.release(of: CapturedNode(id: node)) }

    // MARK: State

    /// Updates nodes, links and capabilities from the knowledge of the member.
    package mutating func note(_ snapshot: ClusterSnapshot, at time: CaptureTime) {
        now = max(now, time)
        for peer in snapshot.nodes {
            var known = nodes[peer.node] ?? ObservedCluster.Node(id: peer.node)
            known.address = IPAddress(peer.url.host)
            known.port = UInt16(clamping: peer.url.port)
            if peer.link == .up { live.urls[peer.node] = peer.url }
            let isHearsay = peer.nextHop != nil && peer.link != .up && live.servers[peer.node] == nil
            let isUnheard = isHearsay && namedNodes.contains(peer.node) && live.heard[peer.node] == nil
            live.unheard[peer.node] = isUnheard ? live.unheard[peer.node] ?? time : nil
            if peer.nextHop != nil {
                known.firstSign = known.firstSign ?? time
                known.lastSign = time
                let capabilities = peer.capabilities.map { ("\($0.name)", $0.isSynced) }
                known.note(capabilities, at: time)
                // After a restart, a node can announce its capabilities one by one.
                let latest = known.capabilities.values.map(\.since).max()
                known.hasAnnouncedAll = latest.map { time.seconds(since: $0) > 3 } ?? false
                live.lostNodes[peer.node] = nil
            }
            nodes[peer.node] = known
        }
        let current = Set(snapshot.nodes.map(\.node)).union(live.servers.keys)
        nodes = nodes.filter { current.contains($0.key) }
        live.lostNodes = live.lostNodes.filter { current.contains($0.key) }
        live.urls = live.urls.filter { current.contains($0.key) }
        let reported = snapshot.nodes.filter { reporters.contains($0.node) }
        noteLinks(Dictionary(reported.map { ($0.node, Set($0.neighbours)) }) { first, _ in first })
    }

    /// Updates the state of a server from its management interface.
    package mutating func note(_ report: ServerReport, of id: Int32) {
        now = max(now, report.time)
        var report = report
        // The member itself is not a part of the cluster.
        report.links[node] = nil
        refusals = refusals.filter { live.servers[$0.key] == nil && now.seconds(since: $0.value) < 6 }
        for dead in refusals.keys where report.links[dead] != nil {
            if report.link(to: dead) == .up { report.links[dead] = "\(ListedLink.refused)" }
            report.neighbours[dead] = nil
        }
        noteFallenLinks(in: report, of: id)
        live.servers[id] = report
        live.silences[id] = nil
        live.hasReported.insert(id)
        var server = nodes[id] ?? ObservedCluster.Node(id: id)
        server.firstSign = server.firstSign ?? report.time
        server.lastSign = report.time
        if !server.hasAnnouncedAll {
            server.note(report.capabilities.map { ($0, $1) }, at: report.time)
        }
        nodes[id] = server
        live.lostNodes[id] = nil
        noteLinks(live.isPassive ? noteListedNodes() : [:])
        if local?.node == id { local?.note(report) }
    }

    private mutating func noteFallenLinks(in report: ServerReport, of id: Int32) {
        guard !report.links.isEmpty, report.links.keys.allSatisfy({ report.link(to: $0) == .down }) else {
            return live.allLinksDown[id] = nil
        }
        // No fault of the network takes a loopback link, and a link that fails is tried again before it is Down.
        let former = live.servers[id]?.linkedNodes ?? []
        let wasSudden = !former.isDisjoint(with: namedGuests) && !former.isSubset(of: namedGuests)
        live.allLinksDown[id] = live.allLinksDown[id] ?? (report.time, wasSudden)
    }

    /// Returns whether ``note(addressesOfMachine:for:)`` has a use for the addresses of this machine.
    package func runsHere(_ id: Int32) -> Bool { live.examined[id]?.latest.isLocal == true }

    /// Compares the sockets of a server that runs on this machine with the addresses of that machine.
    package mutating func note(addressesOfMachine machine: [IPAddress: AddressState], for id: Int32) {
        guard let examination = live.examined[id]?.latest, let report = live.servers[id] else { return }
        let sockets = ObservedSockets(examination)
        // A server in a container with a network of its own can share a FIFO or a port with this machine.
        let sharesNetwork =
            sockets.addresses.union(sockets.fixedAddresses).contains { machine[$0] != nil }
            || report.linkedNodes.contains { report.urls[$0]?.isLoopback == true }
            || live.url(of: id).flatMap { IPAddress($0.host) }.flatMap { machine[$0] } != nil
            || live.hosts.states[id] != nil
        let states = Dictionary(uniqueKeysWithValues: sockets.addresses.map { ($0, machine[$0] ?? .missing) })
        live.hosts.note(sharesNetwork ? states : nil, of: id)
    }

    /// Records which addresses the host of another agent has; nil if that agent cannot tell.
    package mutating func note(addresses: [IPAddress: AddressState]?, of id: Int32) {
        live.hosts.note(live.servers[id] == nil ? nil : addresses, of: id)
    }

    package mutating func note(_ sockets: RecordSockets) { live.recordSockets = sockets }

    package mutating func note(_ phones: ConnectedPhones, of node: Int32) { live.connectedPhones[node] = phones }

    package mutating func note(_ records: UnusualRecords) { live.unusualRecords = records }

    /// Replaces the unusual records by those in the copies of the nodes.
    package mutating func note(unusualRecordsOf data: ClusterData) {
        live.unusualRecords = UnusualRecords()
        for node in data.nodes {
            live.unusualRecords.merge(
                ReplicaSurvey.of(node.contacts, node.dialogs, at: data.time.secondsSinceEpoch).unusual)
        }
    }

    /// Replaces the periods in which each node was drained.
    package mutating func note(drains: [Int32: [ClosedRange<CaptureTime>]]) { live.drains = drains }

    /// Records the sharing tags that agents move.
    package mutating func note(movedTags: [String: IPAddress?]) { live.movedTags = movedTags }

    /// Adds what a server has told about its memory, lists and settings. A repeated examination is ignored.
    package mutating func note(_ examination: ServerExamination, of id: Int32, at time: CaptureTime) {
        guard live.servers[id] != nil, live.examined[id]?.latest.number != examination.number else { return }
        if live.restarts[id, default: ServerRestarts()].note(examination, at: time) {
            heardLinks = []
            noteLinks(live.isPassive ? noteListedNodes() : [:])
            packets.forgetSettings(of: id)
            successor.forgetSettings(of: id)
        }
        if live.examined[id]?.add(examination, at: time) == nil {
            live.examined[id] = ExaminedServer(examination, at: time)
        }
        live.lists = ListComparison.all(on: live.examined, live.servers, after: live.lists)
    }

    /// Records the peers to which another agent has shown the packets of its server to get through.
    package mutating func note(reached peers: Set<Int32>, from id: Int32) { live.reached[id] = peers }

    /// Records the nodes whose phones or calls were compared with those of another one.
    package mutating func note(compared nodes: Set<Int32>, in capability: String) { live.compared[capability] = nodes }

    /// Adds the nodes that the servers list, and returns the links of those that run.
    private mutating func noteListedNodes() -> [Int32: Set<Int32>] {
        var links = live.servers.mapValues { _ in Set<Int32>() }
        var listed = Set(links.keys)
        for report in live.servers.values {
            listed.formUnion(report.links.filter { $0.value != ServerReport.disabled }.keys)
            links.merge(report.neighbours) { $0.union($1) }
            for id in report.linkedNodes { links[id] = links[id] ?? [] }
        }
        // Guests report no links (GU-1), so the report of either end counts.
        for (from, others) in links { for to in others { links[to]?.insert(from) } }
        nodes = nodes.filter { listed.contains($0.key) }
        live.unreached = live.unreached.filter { listed.contains($0.key) && links[$0.key] == nil }
        for id in listed {
            var known = nodes[id] ?? ObservedCluster.Node(id: id)
            if let url = live.url(of: id) {
                (known.address, known.port) = (IPAddress(url.host) ?? known.address, UInt16(clamping: url.port))
            }
            if links[id] == nil {
                live.unreached[id] = live.unreached[id] ?? now
            } else {
                (known.firstSign, known.lastSign) = (known.firstSign ?? now, now)
            }
            nodes[id] = known
        }
        return links
    }

    /// Lets time pass, so that nodes cease to count as running when all sources are silent.
    package mutating func advance(to time: CaptureTime) { now = max(now, time) }

    /// Replaces the results of the latest comparison.
    /// - Parameter synced: the dialogs that nodes have sent in syncs. Lists do not name sockets as packets do.
    package mutating func note(_ differences: [LiveObservations.DataDifference], dialogsOf synced: ClusterData) {
        live.differences = differences
        dialogSockets = [:]
        for node in synced.nodes {
            for dialog in node.dialogs.handles.compactMap(node.dialogs.dialog) {
                for socket in Set([dialog.text(\.caller.socket), dialog.text(\.callee.socket)]) where !socket.isEmpty {
                    dialogSockets[node.id, default: [:]][socket, default: .init(first: now, count: 0)].count += 1
                }
            }
        }
    }

    /// Replaces what the contacts of the nodes show about their sockets.
    package mutating func note(contactsOf data: ClusterData) {
        (live.socketlessPhones, live.connectedPhones) = ([:], [:])
        for node in data.nodes {
            live.connectedPhones[node.id] =
                ReplicaSurvey.of(node.contacts, node.dialogs, at: data.time.secondsSinceEpoch).connected
            live.socketlessPhones[node.id] = SocketlessPhones(
                on: node, among: data.nodes, at: data.time.secondsSinceEpoch)
        }
    }

    /// Records that the management interface of a server does not answer. Its last report no longer counts.
    package mutating func noteSilence(of id: Int32) {
        (live.servers[id], live.reached[id]) = (nil, nil)
        live.allLinksDown[id] = nil
        live.hosts.note(nil, of: id)
        if live.examined.removeValue(forKey: id) != nil {
            live.lists = ListComparison.all(on: live.examined, live.servers, after: live.lists)
        }
    }

    /// Like ``noteSilence(of:)``. Without a member, the silence is also a finding.
    package mutating func noteSilence(of id: Int32, reason: String, at time: CaptureTime) {
        noteSilence(of: id)
        guard live.isPassive else { return }
        live.silences[id] = Finding.Evidence(live.silences[id]?.time ?? time, nil, reason)
        // Forgets the nodes that only this server knew. Their state is unknown now, not down.
        noteLinks(noteListedNodes())
    }

    /// Forgets what another agent has told of a server.
    package mutating func forgetServer(_ id: Int32) {
        noteSilence(of: id)
        live.silences[id] = nil
        noteLinks(noteListedNodes())
    }

    /// Records that a node refuses connections. For some seconds, the word of servers that call it up does not count (CL-88).
    package mutating func noteRefusal(by id: Int32, at time: CaptureTime) { refusals[id] = time }

    /// Records an attempt to connect to a node to which no other node has a link.
    package mutating func noteConnection(
        to id: Int32, at url: BINEndpoint, _ result: LiveObservations.ConnectionResult, at time: CaptureTime
    ) {
        now = max(now, time)
        var attempts = live.lostNodes[id]?.attempts
        attempts.add(time)
        live.lostNodes[id] = attempts.map { LiveObservations.LostNode(attempts: $0, result: result, url: "\(url)") }
    }

    /// The nodes that run and replicate data. Relays and other observers need no links to all nodes.
    private var servers: [Int32] {
        nodes.values.filter { node in
            guard node.isRunning(at: now) else { return false }
            // Servers do not list the capabilities of other nodes.
            return live.isPassive
                ? live.unreached[node.id] == nil : node.capabilities.keys.contains { !$0.hasPrefix("ext-") }
        }.map(\.id).sorted()
    }

    /// - Parameter reported: the neighbours of each node, as it reported them to the other nodes.
    private mutating func noteLinks(_ reported: [Int32: Set<Int32>]) {
        let running = servers
        var missing: [NodePair: LiveObservations.MissingLink] = [:]
        var heard: Set<NodePair> = []
        live.unheardLinks = []
        for from in running {
            for to in running where to != from {
                let pair = NodePair(from, to)
                let state = live.servers[from].map { $0.links[to] ?? "unknown" }
                let isMissing: Bool
                if let state {
                    isMissing = ListedLink(state) != .up
                } else if let neighbours = reported[from] {
                    isMissing = !neighbours.contains(to)
                } else {
                    isMissing = live.missingLinks[pair] != nil
                }
                if !isMissing || heardLinks.contains(pair) { heard.insert(pair) }
                guard isMissing else { continue }
                // A server that has restarted may never learn of the links between others (MI-19).
                if live.isPassive, state == nil, live.servers[to] == nil, !heard.contains(pair), !hasDetour(pair) {
                    live.unheardLinks.insert(pair)
                    continue
                }
                missing[pair] = LiveObservations.MissingLink(
                    since: live.missingLinks[pair]?.since ?? now, state: state)
            }
        }
        (live.missingLinks, heardLinks) = (missing, heard)
    }

    private func hasDetour(_ pair: NodePair) -> Bool {
        [pair, pair.reversed].contains {
            (packets.detours[$0] ?? nil).map { now.seconds(since: $0.last) < 30 } ?? false
        }
    }
}

extension ObservedCluster.Node {
    /// Replaces the capabilities, and keeps the times of unchanged states.
    fileprivate mutating func note(_ current: [(name: String, isSynced: Bool)], at time: CaptureTime) {
        let known = capabilities
        capabilities = [:]
        for (name, isSynced) in current {
            let isUnchanged = known[name]?.isSynced == isSynced
            capabilities[name] =
                isUnchanged ? known[name] : ObservedCluster.Capability(isSynced: isSynced, since: time)
        }
    }
}
