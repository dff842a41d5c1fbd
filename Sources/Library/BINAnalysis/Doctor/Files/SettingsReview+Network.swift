import BINMessages
import BINWire
import ManagementProtocol
import ServerFacts

// The settings about nodes, sockets and sharing tags.

extension SettingsReview {
    private typealias Socket = ServerSettings.Socket

    /// Whether the files cover each node that they name. Only then does the lack of something count.
    private var areComplete: Bool {
        let ids = Set(files.compactMap(\.node))
        guard cluster.live.servers.isEmpty else {
            return ids.isSuperset(of: Set(cluster.ids).subtracting(cluster.guests))
        }
        // A node on loopback is the row of the agents.
        let named = files.flatMap { $0.nodes?.others ?? [] }.filter {
            $0.url.flatMap { IPAddress($0.host) } != IPAddress(127, 0, 0, 1)
        }
        return files.count > 1 && ids.isSuperset(of: named.compactMap(\.node))
    }

    var nodeIDs: [Finding] {
        Dictionary(grouping: files.filter { $0.node != nil }) { $0.node ?? 0 }.filter { $1.count > 1 }.sorted {
            $0.key < $1.key
        }.map { id, files in
            finding(
                "duplicate-node-id", .critical, files.map { ($0, "my_node_id \(id)") },
                summary: "The files \(names(files)) have the same node id, \(id).",
                effect:
                    "One of these servers has no links. Its phones and calls are unknown to the others, and theirs to it.",
                remedy: "Give each server its own my_node_id. If the files belong to one server, name only one of them."
            )
        }
    }

    /// The servers whose BIN socket is missing, or of no use to the others.
    var transports: [Finding] {
        let servers = files.filter { $0.loads("clusterer") }.compactMap { file in
            file.listening.map { (file: file, sockets: $0.filter(\.isBIN)) }
        }
        func isLocal(_ sockets: [Socket]) -> Bool {
            sockets.allSatisfy { IPAddress($0.host)?.isLoopback == true && !$0.isAdvertised }
        }
        let faults = servers.reversed().compactMap { file, sockets -> (file: ServerSettings, fault: String)? in
            // Sockets can also come from the command line.
            if sockets.isEmpty {
                return file.listening?.isEmpty == false ? (file, "has no socket for bin: or bins:") : nil
            }
            if let socket = sockets.first(where: { !file.loads("proto_\($0.transport)") }) {
                return (file, "does not load proto_\(socket.transport)")
            }
            let others = servers.filter { $0.file != file && !$0.sockets.isEmpty }.map(\.sockets)
            if isLocal(sockets), !others.isEmpty, !others.contains(where: isLocal) {
                return (file, "has its BIN socket on a loopback address")
            }
            let isApart =
                !others.isEmpty && Set(sockets.map(\.transport)).isDisjoint(with: others.joined().map(\.transport))
            return isApart ? (file, "has only \(sockets[0].transport):, which no other node has") : nil
        }
        return faults.prefix(1).map { file, fault in
            finding(
                "wrong-setting", .critical, [(file, fault)], summary: "\(name(file)) \(fault).",
                effect: "The server does not start, or has no links.",
                remedy:
                    "Give each node a socket of the same transport, at an address that the others reach, and load its module."
            )
        }
    }

    var urls: [Finding] {
        files.flatMap { file in
            let listed = (file.nodes?.others ?? []).compactMap { entry -> Finding? in
                guard let url = entry.url, let node = entry.node, case let peers = files.filter({ $0.node == node }),
                    peers.count == 1,
                    file.node.flatMap({ cluster.live.servers[$0]?.link(to: node) }) != .up,
                    let severity = misses(url, peers[0])
                else { return nil }
                var result = finding(
                    "wrong-url", severity,
                    [(file, "node \(node) at \(url)"), (peers[0], "listens at \(binSockets(of: peers[0]))")],
                    summary: "\(name(file)) looks for node \(node) at \(url), where that node does not listen.",
                    effect: (severity == .critical ? "" : "None if a router forwards that address. ")
                        + ObservedCluster.linkEffect,
                    remedy: "Correct neighbor_node_info on \(name(file)), or the socket of node \(node), and restart.")
                result.place.link = file.node.map { NodePair($0, node) }
                return result
            }
            let own = (file.nodes?.own ?? []).compactMap(\.url).filter { misses($0, file) != nil }.map { url in
                finding(
                    "wrong-setting", .warning,
                    [(file, "my_node_info has \(url); it listens at \(binSockets(of: file))")],
                    summary: "\(name(file)) gives \(url) as its own URL, but does not listen there.",
                    effect: "Unless a router forwards that address, nodes that learn the URL from it cannot connect.",
                    remedy: "Correct my_node_info, or the socket.")
            }
            return listed + own
        } + strangers
    }

    /// Returns how bad it is that a server does not listen at a URL; nil if it does, or may.
    private func misses(_ url: BINEndpoint, _ file: ServerSettings) -> Finding.Severity? {
        guard let sockets = file.listening?.filter(\.isBIN), !sockets.isEmpty, !sockets.contains(where: \.isAdvertised)
        else { return nil }
        let hosts = sockets.filter { socket in
            guard let own = IPAddress(socket.host), let listed = IPAddress(url.host), own != .unspecified,
                own != IPAddress(0, 0, 0, 0)
            else { return true }
            return own == listed
        }
        if hosts.contains(where: { $0.transport == "\(url.transport)" && $0.port ?? url.port == url.port }) {
            return nil
        }
        return hosts.contains { IPAddress($0.host) != nil && IPAddress($0.host) == IPAddress(url.host) }
            ? .critical : .warning
    }

    private func binSockets(of file: ServerSettings) -> String {
        (file.listening ?? []).filter(\.isBIN).map(\.address).listed
    }

    /// The servers that no other one knows, and that know none.
    private var strangers: [Finding] {
        let known = files.filter { $0.nodes != nil && $0.node != nil }
        guard known.count == files.count, files.count > 1, areComplete, cluster.live.servers.isEmpty else { return [] }
        func clusters(_ file: ServerSettings) -> Set<Int32> { Set(file.nodes?.own.map(\.cluster) ?? []) }
        func lists(_ file: ServerSettings, _ other: ServerSettings) -> Bool {
            file.nodes?.others.contains { $0.node == other.node } == true
        }
        let apart = known.last { file in
            !known.contains { $0.node != file.node && !clusters($0).isDisjoint(with: clusters(file)) }
        }
        let alone = known.last { file in !known.contains { lists($0, file) || lists(file, $0) } }
        guard let file = apart ?? alone, Set(known.map(\.node)).count == known.count else { return [] }
        return [
            finding(
                apart == nil ? "half-configured-node" : "wrong-cluster-id", .critical,
                ([file] + known.filter { $0 != file }).map {
                    (
                        $0,
                        "in cluster \(clusters($0).sorted().map(String.init).listed), with \($0.nodes?.others.count.counted("neighbour") ?? "")"
                    )
                },
                summary: apart == nil
                    ? "\(name(file)) knows no other node, and none knows it."
                    : "\(name(file)) is in no cluster of the other nodes.",
                effect: ObservedCluster.linkEffect, remedy: "Compare my_node_info and neighbor_node_info on all nodes.")
        ]
    }

    var seeds: [Finding] {
        let syncing = files.filter { $0.shares("usrloc") || $0.shares("dialog") || $0.shares("b2b_entities") }
        guard areComplete, syncing.count > 1, files.allSatisfy({ $0.nodes?.own.contains(where: \.isSeed) == false })
        else { return [] }
        var result = finding(
            "no-seed", .warning, files.map { ($0, "my_node_info without flags=seed") },
            summary: "No node has the flag seed.",
            effect: "After a start of all nodes, each waits for another one, and no later start gets any data.",
            remedy: "Add flags=seed to my_node_info of one node.")
        result.place = Finding.Place(capability: syncing[0].shares("usrloc") ? CapabilityName.contacts : nil)
        return [result]
    }

    var tags: [Finding] {
        let declared = Set(files.flatMap { $0.tags?.keys.map(\.self) ?? [] }).sorted()
        let names = declared.map { String($0.prefix { $0 != "/" }) }
        let twice = declared.compactMap { tag -> Finding? in
            guard case let owners = files.filter({ $0.tags?[tag] == true }), owners.count > 1 else { return nil }
            return finding(
                "wrong-setting", .warning, owners.reversed().map { ($0, "sharing_tag \(tag)=active") },
                summary: "\(self.names(owners)) each start as the owner of the sharing tag \(tag).",
                effect:
                    "Each restart takes the tag away from a running node. If they start together, both may give it up.",
                remedy: "Let at most one node start with the tag active.")
        }
        let misspelt = files.flatMap { file in
            (SharedSetting.tagKeys + [ServerSettings.callTags]).compactMap { key -> Finding? in
                guard let tag = file.values[key]?.last(where: { !names.contains($0) }), file.tags != nil,
                    let near = tag.nearest(in: names)
                else { return nil }
                return finding(
                    "wrong-setting", .warning, [(file, "\(key) \(tag)")],
                    summary:
                        "On \(name(file)), \(key == ServerSettings.callTags ? "the script" : key) names the sharing tag \(tag), but the declared one is \(near).",
                    effect: "The module waits for a tag that no node activates, so its work is not done.",
                    remedy: "Spell both alike.")
            }
        }
        return twice + misspelt + files.reversed().lazy.compactMap(strayTag).prefix(1)
    }

    /// Returns a finding if a server declares a tag for a cluster that it is not in, or spells one unlike the others.
    private func strayTag(in file: ServerSettings) -> Finding? {
        let own = file.tags?.keys.sorted() ?? []
        let others = Set(files.filter { $0 != file }.flatMap { $0.tags?.keys.map(\.self) ?? [] })
        let clusters = file.nodes?.own.map { "/\($0.cluster)" }
        for tag in own {
            let near = others.contains(tag) ? nil : tag.nearest(in: others.subtracting(own).sorted())
            // Each node may declare only a tag of its own, such as host1 and host2.
            let isMisspelt =
                near.map { $0.filter(\.isLetter) != tag.filter(\.isLetter) && file.tags?[tag] == false } == true
            let isForeign = clusters?.contains(where: tag.hasSuffix) == false
            guard isMisspelt || isForeign else { continue }
            return finding(
                "wrong-setting", .warning, [(file, "sharing_tag \(tag)")],
                summary: "\(name(file)) declares the sharing tag \(tag), but "
                    + (isForeign ? "is not in that cluster." : "the others declare \(near ?? "")."),
                effect: "If that is a mistake, the node cannot take the work of the tag over.",
                remedy: "Write the tag alike on all nodes.")
        }
        return nil
    }

    /// The servers that can store no call of another, because none of its sockets has an equal there (DL-20).
    var dialogSockets: [Finding] {
        let servers = files.compactMap { file -> (file: ServerSettings, sockets: [Socket])? in
            guard SharedData.named(CapabilityName.dialogs).flatMap(file.cluster) ?? 0 > 0,
                let sockets = file.listening?.filter(\.isSIP),
                !sockets.isEmpty, sockets.allSatisfy({ $0.tag != nil || IPAddress($0.host) != nil })
            else { return nil }
            return (file, sockets)
        }
        func has(_ socket: Socket, _ others: [Socket]) -> Bool {
            others.contains { socket.tag == nil ? $0.address == socket.address : $0.tag == socket.tag }
        }
        for sender in servers.reversed() {
            for receiver in servers where receiver.file != sender.file {
                let foreign = sender.sockets.filter { !has($0, receiver.sockets) }
                // A server can have a socket of its own for probes. A tag, however, is meant to be shared.
                let isTotal = foreign.count == sender.sockets.count
                guard isTotal || foreign.contains(where: { $0.tag != nil && !$0.isAnycast }) else { continue }
                var result = finding(
                    "foreign-dialog-socket", isTotal ? .critical : .warning,
                    [sender, receiver].map { ($0.file, $0.sockets.map(Self.text).listed) },
                    capability: CapabilityName.dialogs,
                    summary:
                        "\(name(receiver.file)) has no socket like \(foreign.map(Self.text).listed(atMost: 3)) of \(name(sender.file)).",
                    effect:
                        "It refuses the calls on such a socket. If their node fails, no other node can continue or end them.",
                    remedy: "Give the SIP socket the same tag on every node, and restart one after the other.")
                if files.count == 2 { result.place.node = nil }
                return [result]
            }
        }
        return []
    }

    private static func text(_ socket: Socket) -> String {
        socket.address + (socket.isAnycast ? " anycast" : "") + (socket.tag.map { " tag \($0)" } ?? "")
    }

    /// The servers that cannot use the messages which `tm` forwards.
    var anycast: [Finding] {
        let servers = files.compactMap { file in file.listening.map { (file: file, sockets: $0) } }
        let shared = servers.flatMap { server in
            server.sockets.filter(\.isAnycast).map { (file: server.file, socket: $0) }
        }
        func broken(_ shown: [(ServerSettings, String)], _ summary: String, _ remedy: String, isVital: Bool = true)
            -> Finding
        {
            finding(
                "wrong-setting", isVital ? .critical : .warning, shown, capability: SharedData.transactions,
                summary: summary,
                effect:
                    "A message that reaches another node than its transaction is lost, so calls fail or do not end.",
                remedy: remedy)
        }
        for (file, sockets) in servers.reversed() {
            for (other, socket) in shared where other != file {
                guard let own = sockets.first(where: { $0.address == socket.address }), own != socket else { continue }
                return [
                    broken(
                        [(file, Self.text(own)), (other, Self.text(socket))],
                        "The anycast socket \(socket.address) \(own.isAnycast ? "has another tag" : "lacks the flag anycast") on \(name(file)).",
                        "Write this socket alike on all nodes.")
                ]
            }
        }
        let owners = servers.filter { $0.sockets.contains(where: \.isAnycast) }.map(\.file)
        if let first = owners.first,
            owners.allSatisfy({ SharedData.named(SharedData.transactions).flatMap($0.cluster) == 0 && $0.loads("tm") })
        {
            return [
                broken(
                    [(first, "no tm_replication_cluster")],
                    "\(names(owners)) use anycast without tm_replication_cluster.", "Set that parameter of tm.",
                    isVital: false)
            ]
        }
        return owners.filter { $0.shares("tm") && $0.calls("t_anycast_replicate") == false }.map { file in
            broken(
                [(file, "no call of t_anycast_replicate()")],
                "The script of \(name(file)) never calls t_anycast_replicate().",
                "Call it for an ACK that matches no transaction.", isVital: false)
        }
    }
}
