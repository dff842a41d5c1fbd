import BINCluster
import BINFormats
import BINMember
import BINMessages
import BINReplica
import BINSimulation
import BINTransport
import BINWire
import Foundation
import Logging
import Scheduling
import SimulatedHosts

/// One run of a server: the records of a `ModelServer`, a member with the default timers of OpenSIPS, and a management interface.
final class SimulatedServer: Sendable {
    struct State {
        var records: ModelServer
        var registrations = 0
        /// The number of syncs of contacts that the agent has got.
        var syncsForAgent = 0
        var areWorkersBlocked = false
    }

    static let loopbackNode = NodeConfiguration(node: 9, url: BINEndpoint(host: "127.0.0.1", port: 5566))
    /// The address at which the servers of a pair take SIP.
    static let floatingAddress = IPAddress(192, 0, 2, 50)
    static let port: UInt16 = 5555
    private static let capabilities = [CapabilityName.contacts, CapabilityName.dialogs]

    let id: Int32
    let state: SharedValue<State>
    let node: ClusterNode
    private let configurationFile: String
    private let sipAddress: IPAddress
    private let start = TimePoint.now
    private let startTime = NodeClock.unixMilliseconds

    static func url(of id: Int32) -> BINEndpoint {
        BINEndpoint(host: "\(SimulatedSite.address(of: id))", port: Int(port))
    }

    /// - Parameter linksToPeers: false for a server whose packets reach no other one, as before its first PING.
    init(_ id: Int32, _ options: SiteOptions, folder: URL, linksToPeers: Bool) throws {
        self.id = id
        let state = SharedValue(State(records: ModelServer(id, keepsTwins: options.keepsTwins)))
        self.state = state
        sipAddress =
            options.hasFloatingAddress && options.socketlessServer != id
            ? Self.floatingAddress : SimulatedSite.address(of: id)
        configurationFile = folder.appendingPathComponent("opensips-\(id).cfg").path
        if options.showsConfiguration {
            let lines = [
                #"loadmodule "clusterer.so""#, #"modparam("clusterer", "my_node_id", \#(id))"#,
                #"loadmodule "usrloc.so""#, #"modparam("usrloc", "matching_mode", \#(options.keepsTwins ? 1 : 0))"#,
                #"loadmodule "registrar.so""#,
            ]
            try lines.joined(separator: "\n").write(toFile: configurationFile, atomically: false, encoding: .utf8)
            // The agent ignores a file that is newer than the server.
            try FileManager.default.setAttributes(
                [.modificationDate: Date.distantPast], ofItemAtPath: configurationFile)
        }
        var member = MemberConfiguration(cluster: 1, node: id, url: Self.url(of: id), release: ModelServer.release)
        member.becomeFullMember()
        member.nodes = options.nodes.filter { $0 != id }.map { NodeConfiguration(node: $0, url: Self.url(of: $0)) }
        for index in member.nodes.indices where !linksToPeers { member.nodes[index].url.port += 1 }
        member.comesUp = linksToPeers
        member.nodes.append(Self.loopbackNode)
        member.isSeed = id == 1
        member.tags = options.tagOwner.map { [TagConfiguration("vip", isActive: $0 == id)] } ?? []
        if options.hasOwnTags {
            member.tags += options.nodes.map { TagConfiguration(WireName("host\($0)"), isActive: $0 == id) }
        }
        member.permissions.yieldsTags = true
        member.timing.nodeTimeout = .seconds(options.nodeTimeout)
        member.capabilities = Self.capabilities.map { name in
            var capability = CapabilityConfiguration(WireName(name))
            capability.isAnnounced = true
            capability.servesSync = true
            capability.syncsAtStart = true
            return capability
        }
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger = .silent
        node = try ClusterNode(configuration, handlers: Self.capabilities.map { Handler(capability: $0, state: state) })
    }

    /// Makes a change, and sends its packets to all nodes in reach.
    func perform(_ change: (inout ModelServer) -> [[UInt8]]) async {
        for packet in state.act({ change(&$0.records) }) { _ = try? await node.broadcast(packet) }
    }

    private struct Handler: CapabilityHandler {
        let capability: String
        let state: SharedValue<State>

        func receive(_ delivery: Delivery, on connection: PacketConnection?) {
            state.act { $0.records.apply(delivery.packet) }
        }

        func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int {
            state.act { $0.records.apply(sync: part.packet) }
            return part.count ?? 0
        }

        func chunks(for node: Int32) -> SyncChunkSource? {
            let isCounted = node == SimulatedServer.loopbackNode.node && capability == CapabilityName.contacts
            let (version, chunks) = state.act { state in
                state.syncsForAgent += isCounted ? 1 : 0
                return state.records.chunks(of: capability)
            }
            let rest = SharedValue(chunks[...])
            return SyncChunkSource(dataVersion: version) { rest.act { $0.popFirst() } }
        }
    }

    // MARK: The management interface

    private static let commands: [JSONValue] = [
        "version", "which", "uptime", "arg", "ps", "get_statistics", "sr_list_reports", "list_tcp_conns",
        "clusterer_list", "clusterer_list_topology", "clusterer_list_cap", "clusterer_list_shtags",
        "clusterer_shtag_set_active", "ul_dump",
        "ul_show_contact", "dlg_list", "dlg_list_ctx",
    ]

    @Sendable func result(of command: String, _ parameters: JSONValue?) async -> JSONValue? {
        let snapshot = await node.snapshot
        func cluster(_ name: String, _ items: [JSONValue]) -> JSONValue {
            ["Clusters": [["cluster_id": 1, name: .array(items)]]]
        }
        let linked = snapshot.nodes.filter { $0.link == .up }.map(\.node)
        switch command {
        case "version": return ["Server": .string("OpenSIPS (\(ModelServer.release) (x86_64/linux))")]
        case "which": return .array(Self.commands)
        case "uptime":
            return [
                "Up since": .string("\(startTime)"), "Up time": .string("\((.now - start).components.seconds) [sec]"),
            ]
        case "arg": return ["opensips", "-f", .string(configurationFile)]
        case "ps":
            return ["Processes": [["ID": 5, "Type": .string("SIP receiver udp:\(sipAddress):5060")]]]
        case "get_statistics": return statistics
        case "sr_list_reports": return syncReports(snapshot, of: parameters?["identifier"]?.string)
        case "list_tcp_conns":
            let own: JSONValue = ["Type": "bin", "Local": .string("\(SimulatedSite.address(of: id)):\(Self.port)")]
            let all = linked.map { peer -> JSONValue in
                [
                    "Type": "bin", "Local": own["Local"] ?? .null,
                    "Remote": .string("\(SimulatedSite.address(of: peer)):\(Self.port)"),
                ]
            }
            return ["Connections": .array(all)]
        case "clusterer_list": return cluster("Nodes", snapshot.nodes.map(Self.listing))
        case "clusterer_list_topology":
            let links = [(id, linked)] + snapshot.nodes.map { ($0.node, $0.neighbours) }
            return cluster("Nodes", links.map { ["node_id": .of($0), "Neighbours": .array($1.map { .of($0) })] })
        case "clusterer_list_cap":
            return cluster(
                "Capabilities",
                snapshot.capabilities.map {
                    ["name": .string("\($0.name)"), "state": $0.isSynced ? "Ok" : "not synced"]
                })
        case "clusterer_list_shtags":
            return .array(
                snapshot.tags.map {
                    ["Tag": .string("\($0.name)"), "Cluster": 1, "State": $0.isActive ? "active" : "backup"]
                })
        case "clusterer_shtag_set_active": return (try? await node.activate(tag: "vip")).map { "OK" }
        case "ul_show_contact": return .null
        case "dlg_list_ctx": return parameters.flatMap(tagsOfCalls)
        default: return nil
        }
    }

    /// Returns a page of the calls, with the fields that identify them, and their variables.
    private func tagsOfCalls(_ page: JSONValue) -> JSONValue? {
        guard let index = page["index"]?.integer, let count = page["counter"]?.integer else { return nil }
        let calls = state.act { $0.records.dialogs }.dropFirst(Int(index)).prefix(Int(count)).map { call -> JSONValue in
            let values = call.variables.map { JSONValue.object([($0, .string($1))]) }
            return [
                "ID": .string("\(call.number)"), "state": 4, "callid": .string(call.callID), "caller_tag": "a",
                "CALLEES": [["callee_tag": "b"]], "context": ["values": .array(values)],
            ]
        }
        return ["Dialogs": .array(calls)]
    }

    private var statistics: JSONValue {
        let state = state.act { $0 }
        return [
            "shmem:total_size": .of(32 << 20), "shmem:free_size": .of(30 << 20),
            "usrloc:location-contacts": .of(state.records.contacts.count),
            "dialog:active_dialogs": .of(state.records.dialogs.count),
            "registrar:accepted_regs": .of(state.registrations), "core:rcv_requests": .of(state.registrations),
            "load:load-proc-5": state.areWorkersBlocked ? 100 : 0,
        ]
    }

    private static func listing(of peer: ClusterSnapshot.NodeView) -> JSONValue {
        [
            "node_id": .of(peer.node), "db_id": .of(peer.node), "url": .string("\(peer.url)"),
            "link_state": peer.link == .up ? "Up" : peer.link == .down ? "Down" : "Probe", "state": "enabled",
            "next_hop": peer.nextHop.map { .string("\($0)") } ?? "none",
        ]
    }

    private func syncReports(_ snapshot: ClusterSnapshot, of identifier: String?) -> JSONValue {
        func reports(_ capability: ClusterSnapshot.CapabilityView) -> JSONValue {
            let text =
                capability.isSynced
                ? "Sync completed" : capability.isSyncing ? "Sync requested from a node" : "Sync request postponed"
            return [["Log": .string(text)]]
        }
        if let named = snapshot.capabilities.first(where: { "cap:\($0.name)" == identifier }) { return reports(named) }
        return .array(snapshot.capabilities.map { ["Name": .string("cap:\($0.name)"), "Reports": reports($0)] })
    }
}

extension Logger {
    static let silent = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
}
