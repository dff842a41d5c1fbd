import BINMessages
import BINWire
import ManagementProtocol
import Phrases
import ServerFacts

/// Checks that the servers can find each other: their ids, their BIN sockets, and their lists of nodes.
struct NodeListCheck: SettingsCheck {
    private typealias Socket = ServerSettings.Socket

    let cluster: ObservedCluster

    var findings: [Finding] { nodeIDs + transports + urls + seeds + findings(of: ownNeighbour) }
    /// None, because ids and sockets are just what people move into an include for each node.
    var likelyFindings: [Finding] { [] }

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

    private var nodeIDs: [Finding] {
        Dictionary(grouping: files.filter { $0.node != nil }) { $0.node ?? 0 }.filter { $1.count > 1 }.sorted {
            $0.key < $1.key
        }.map { id, files in
            finding(
                .duplicateNodeID, .critical, files.map { ($0, "my_node_id \(id)") },
                summary: "The files \(names(files)) have the same node id, \(id).",
                effect:
                    "One of these servers has no links. Its phones and calls are unknown to the others, and theirs to it.",
                remedy: "Give each server its own my_node_id. If the files belong to one server, name only one of them."
            )
        }
    }

    private func ownNeighbour(in file: ServerSettings) -> [SettingsFault] {
        guard let entry = file.ownNeighbours.last(where: { file.owns($0) != false }) else { return [] }
        let losesSeed =
            !entry.isSeed
            && file.knownEntries(ServerSettings.ownEntries).contains { $0.isSeed && $0.cluster == entry.cluster }
        return [
            SettingsFault(
                severity: losesSeed ? .warning : .notice,
                text: "the server is its own neighbour: a neighbor_node_info has its node id",
                effect: "That entry replaces a my_node_info above it."
                    + (losesSeed
                        ? " The server then is no seed, and after a start of all nodes none may ever sync." : ""),
                remedy: "Remove that neighbor_node_info.")
        ]
    }

    /// The servers whose BIN socket is missing, or of no use to the others.
    private var transports: [Finding] {
        let servers = files.filter { $0.loads("clusterer") }.compactMap { file in
            file.possibleSockets.map { (file: file, sockets: $0.filter(\.isBIN)) }
        }
        func isLocal(_ sockets: [Socket]) -> Bool {
            sockets.allSatisfy { IPAddress($0.host)?.isLoopback == true && !$0.isAdvertised }
        }
        let faults = servers.reversed().compactMap { file, sockets -> (file: ServerSettings, fault: String)? in
            // Sockets can also come from the command line.
            if sockets.isEmpty {
                return file.possibleSockets?.isEmpty == false ? (file, "has no socket for bin: or bins:") : nil
            }
            if file.all(ServerSettings.modules) != nil,
                let socket = sockets.first(where: { !file.loads("proto_\($0.transport)") })
            {
                return (file, "does not load proto_\(socket.transport)")
            }
            let others = servers.filter { $0.file != file && !$0.sockets.isEmpty }.map(\.sockets)
            if isLocal(sockets), !others.isEmpty, !others.contains(where: isLocal),
                !others.joined().contains(where: \.isOpen)
            {
                return (file, "has its BIN socket on a loopback address")
            }
            let isApart =
                !others.isEmpty && Set(sockets.map(\.transport)).isDisjoint(with: others.joined().map(\.transport))
            return isApart ? (file, "has only \(sockets[0].transport):, which no other node has") : nil
        }
        return faults.prefix(1).map { file, fault in
            finding(
                .wrongSetting, .critical, [(file, fault)], summary: "\(name(file)) \(fault).",
                effect: "The server does not start, or has no links.",
                remedy:
                    "Give each node a socket of the same transport, at an address that the others reach, and load its module."
            )
        }
    }

    private var urls: [Finding] {
        files.flatMap { file in
            file.knownEntries(ServerSettings.otherEntries).compactMap { entry -> Finding? in
                guard let url = entry.url, let node = entry.node, case let peers = files.filter({ $0.node == node }),
                    peers.count == 1, node != file.node,
                    file.node.flatMap({ cluster.live.servers[$0]?.link(to: node) }) != .up,
                    let severity = misses(url, peers[0])
                else { return nil }
                var result = finding(
                    .wrongURL, severity,
                    [(file, "node \(node) at \(url)"), (peers[0], "listens at \(binSockets(of: peers[0]))")],
                    summary: "\(name(file)) looks for node \(node) at \(url), where that node does not listen.",
                    effect: (severity == .notice
                        ? "None if an unread part of its file has that socket. "
                        : severity == .warning ? "None if a router forwards that address. " : "")
                        + ObservedCluster.linkEffect,
                    remedy:
                        "Correct neighbor_node_info on \(name(file)), or the socket of node \(node), and restart. Without their link, each of these nodes can have phones and calls that the other lacks."
                )
                result.place.link = file.node.map { NodePair($0, node) }
                return result
            }
        } + strangers
    }

    /// Returns how bad it is that a server does not listen at a URL; nil if it does, or may.
    private func misses(_ url: BINEndpoint, _ file: ServerSettings) -> Finding.Severity? {
        let sockets = (file.possibleSockets ?? file.knownSockets).filter(\.isBIN)
        guard !sockets.isEmpty, !sockets.contains(where: \.isAdvertised) else { return nil }
        let hosts = sockets.filter { socket in
            guard let own = socket.ip, let listed = IPAddress(url.host) else { return true }
            return own == listed
        }
        if hosts.contains(where: { $0.transport == "\(url.transport)" && $0.port ?? url.port == url.port }) {
            return nil
        }
        // An unread part can add a second socket, although few servers have one.
        if file.possibleSockets == nil { return .notice }
        return hosts.contains { IPAddress($0.host) != nil && IPAddress($0.host) == IPAddress(url.host) }
            ? .critical : .warning
    }

    private func binSockets(of file: ServerSettings) -> String {
        (file.possibleSockets ?? file.knownSockets).filter(\.isBIN).map(\.text).listed(atMost: 4)
    }

    /// Findings for servers that list no peer, and that no peer lists.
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
                apart == nil ? .halfConfiguredNode : .wrongClusterID, .critical,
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

    private var seeds: [Finding] {
        let syncing = files.filter { $0.shares("usrloc") || $0.shares("dialog") || $0.shares("b2b_entities") }
        guard areComplete, syncing.count > 1, files.allSatisfy({ $0.clusters != nil }),
            !files.contains(where: { $0.knownEntries(ServerSettings.ownEntries).contains(where: \.isSeed) })
        else { return [] }
        var result = finding(
            .noSeed, .warning, files.map { ($0, "my_node_info without flags=seed") },
            summary: "No node has the flag seed.",
            effect: "After a start of all nodes, each waits for another one, and no later start gets any data.",
            remedy: "Add flags=seed to my_node_info of one node.")
        result.place = Finding.Place(capability: syncing[0].shares("usrloc") ? CapabilityName.contacts : nil)
        return [result]
    }
}
