import BINCapture
import BINCluster
import BINFormats
import BINMember
import BINMessages
import BINReplica
import BINTransport
import BINWire
import Logging
import Scheduling
import SimulatedHosts
import TestSupport
import Testing

/// Three stand-ins for servers, each on a simulated host. Server 1 has a management interface.
///
/// A change reaches the records of all running servers in any case, so that there is one right answer. Its packets
/// go only where a link is up.
actor Stage {
    private struct Server {
        let node: ClusterNode
        let process: SimulatedProcess
    }

    /// The ways in which a cluster differs from the usual one.
    enum Given: String {
        /// Each server is a site of its own, and shares contacts only within it.
        case federation
        /// The member has the SIP address of server 1.
        case site
        /// Server 1 listens on another port than the others.
        case port
        /// The member names only server 1.
        case one
        /// The member admits no further nodes.
        case closed
        /// The servers keep their contacts only in a database.
        case database
    }

    nonisolated let given: Set<Given>
    nonisolated let site: SimulatedSite
    private var servers: [Int32: Server] = [:]
    private var replicas: [Int32: LiveReplica] = [:]
    private var cut: Set<Int32> = []
    private var registrations = 0
    private var queries = 0
    private var phone: (task: Task<Void, any Error>, isOn: Bool)?
    /// The servers that have got the packet of the latest change, which is given without its routing.
    private let arrival = SharedValue<(packet: [UInt8], servers: Set<Int32>)>(([], []))
    private static let release = Release(4, 0, 1)
    private static let contacts = WireName(CapabilityName.contacts)

    nonisolated var tap: Tap { site.host(1).tap }

    init(given: Set<Given>, on site: SimulatedSite) {
        self.given = given
        self.site = site
    }

    nonisolated func url(_ id: Int32) -> BINEndpoint {
        BINEndpoint(host: "\(SimulatedSite.address(of: id))", port: id == 1 && given.contains(.port) ? 5557 : 5555)
    }

    private nonisolated func sipAddress(_ id: Int32) -> String {
        id > 3 ? given.contains(.site) ? sipAddress(1) : "" : given.contains(.federation) ? "203.0.113.\(id)" : ""
    }

    nonisolated func configuration(_ id: Int32) -> ClusterNode.Configuration {
        var member = MemberConfiguration(cluster: 1, node: id, url: url(id), release: Self.release)
        member.becomeFullMember()
        member.nodes = (id > 3 && given.contains(.one) ? [1] : [1, 2, 3]).filter { $0 != id }.map { other in
            var node = NodeConfiguration(node: other, url: url(other))
            if id <= 3 { node.sipAddress = sipAddress(other) }
            return node
        }
        member.sipAddress = sipAddress(id)
        member.discoversNodes = id <= 3 || !given.contains(.closed)
        member.timing.pingInterval = .seconds(1)
        member.timing.nodeTimeout = .seconds(1)
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        return configuration
    }

    // MARK: Servers

    /// - Parameter isEmpty: whether the server has lost its records, and gets them from another one.
    func start(_ id: Int32, isEmpty: Bool) throws {
        if isEmpty || replicas[id] == nil {
            replicas[id] = LiveReplica(ReplicaConfiguration(release: Self.release, seed: 1))
        }
        var configuration = configuration(id)
        var capability = CapabilityConfiguration(Self.contacts)
        (capability.isAnnounced, capability.servesSync, capability.syncsAtStart) = (true, true, isEmpty)
        configuration.member.capabilities = [capability]
        configuration.observePacket = { [arrival] bytes, _, _ in
            let content = bytes.array.dropLast(12)
            arrival.act { if $0.packet.elementsEqual(content) { $0.servers.insert(id) } }
        }
        let node = try ClusterNode(configuration, handlers: replicas[id]?.handlers ?? [])
        servers[id] = Server(node: node, process: site.host(id).launch { try? await node.run() })
        if id == 1 { site.host(1).management = { command, _ in await self.result(of: command) } }
    }

    func stop(_ id: Int32) async {
        guard let server = servers.removeValue(forKey: id) else { return }
        site.host(id).management = nil
        await server.process.kill()
    }

    /// Drops the records of a server, and stops it.
    func kill(_ id: Int32) async {
        replicas[id] = nil
        await stop(id)
    }

    func setReachable(_ isReachable: Bool, _ id: Int32) async {
        if isReachable { cut.remove(id) } else { cut.insert(id) }
        await servers[id]?.node.setEnabled(isReachable)
    }

    func sync(_ id: Int32, from donor: Int32) async { await servers[id]?.node.requestSync(Self.contacts, from: donor) }

    /// Waits until the running servers have their records, and links to each other.
    func settle() async throws {
        let (nodes, ids) = (servers.values.map(\.node), Set(servers.keys))
        try #require(
            await happens {
                for node in nodes {
                    let snapshot = await node.snapshot
                    let linked = snapshot.nodes.filter { $0.link == .up }.map(\.node) + [snapshot.node]
                    guard ids.isSubset(of: linked), snapshot.capabilities.allSatisfy(\.isSynced) else { return false }
                }
                return true
            })
    }

    // MARK: Phones

    /// Lets a phone register at several servers, each time with the Call-ID of that server, until ``switchOffPhone()``.
    func keepRegistering(_ user: String, on ids: [Int32]) {
        let task = Task(executorPreference: Current.executor) {
            repeat {
                for id in ids { try await self.change(user, registers: true, on: id, missing: nil, callID: "at \(id)") }
                try await Task.wait(for: .milliseconds(300))
            } while await self.phone?.isOn == true
        }
        phone = (task, true)
    }

    func switchOffPhone() async {
        phone?.isOn = false
        if case .failure(let error) = await phone?.task.result { Issue.record(error) }
    }

    /// - Parameter missing: a server that gets neither the change nor its packet.
    func change(_ user: String, registers: Bool, on id: Int32, missing: Int32?, callID: String? = nil) async throws {
        registrations += id == 1 ? 1 : 0
        guard !given.contains(.database) else { return }
        var producer = try ReplicationProducer(
            for: Self.release, routing: Routing(cluster: 1, source: id, destination: id))
        var contact = Contact(AddressOfRecord(user), uri: "sip:\(user)@192.0.2.1", expires: 0)
        if let callID { (contact.callID, contact.lastModified) = (callID, CaptureTime.now.secondsSinceEpoch) }
        let packet = registers ? try producer.insert(contact) : try producer.delete(contact.key)
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        let isFederated = given.contains(.federation)
        for (other, replica) in replicas where other != missing && (other == id || !isFederated) {
            _ = replica.apply(packet, header, from: id, chunks: nil)
        }
        guard let node = servers[id]?.node else { return }
        arrival.act { $0 = (packet.dropLast(12), []) }
        for peer in await node.snapshot.nodes.map(\.node) where peer != missing && sipAddress(peer) == sipAddress(id) {
            if servers[peer] == nil || !cut.isDisjoint(with: [id, peer]) {
                _ = await node.sendDirectly(packet, to: peer)
            } else {
                try #require(await node.sendDirectly(packet, to: peer))
                let hasArrived = await happens { [arrival] in arrival.act { $0.servers.contains(peer) } }
                try #require(hasArrived)
            }
        }
    }

    /// Lets server 1 pass on the packet with which a producer tells the member that it has missed a change.
    func forwardSignal(of producer: Int32) async throws {
        var encoder = try ReplicationProducer(
            for: Self.release, routing: Routing(cluster: 1, source: producer, destination: 9))
        let packet = try encoder.delete(AddressOfRecord("nobody"))
        await servers[1]?.node.forward(packet, to: 9)
    }

    // MARK: The management interface of server 1

    private func result(of method: String) async -> JSONValue? {
        guard let snapshot = await servers[1]?.node.snapshot, let store = replicas[1]?.snapshot().contacts else {
            return nil
        }
        func cluster(_ name: String, _ items: [JSONValue]) -> JSONValue {
            ["Clusters": [["cluster_id": 1, name: .array(items)]]]
        }
        switch method {
        case "version", "core:version": return ["Server": "OpenSIPS (4.0.1 (x86_64/linux))"]
        case "core:which": return ["clusterer:list"]
        case "clusterer:list":
            return cluster(
                "Nodes",
                snapshot.nodes.map {
                    [
                        "node_id": .of($0.node), "url": .string("\($0.url)"),
                        "link_state": $0.link == .up ? "Up" : "Down",
                    ]
                })
        case "clusterer:list_topology": return cluster("Nodes", [["node_id": 1]])
        case "clusterer:list_cap":
            let state: JSONValue = snapshot.capabilities.allSatisfy(\.isSynced) ? "Ok" : "not synced"
            return cluster("Capabilities", [["name": .string(CapabilityName.contacts), "state": state]])
        case "statistics:get" where given.contains(.database):
            return ["usrloc:location-contacts": 0, "sql:sql_total_queries": .of(queries)]
        case "statistics:get": return ["registrar:accepted_regs": .of(registrations)]
        case "usrloc:show_contact":
            queries += 1
            return .null
        case "tcp:list":
            // A server has connections only while it has a peer.
            let own: JSONValue = ["Type": "bin", "Local": .string("\(url(1).host):\(url(1).port)")]
            return ["Connections": .array(snapshot.nodes.contains { $0.link == .up } ? [own] : [])]
        case "usrloc:dump":
            let aors = store.registered(at: 0).compactMap { store.copy(of: $0) }.map { contact -> JSONValue in
                [
                    "AOR": .string(contact.aor.name),
                    "Contacts": [
                        [
                            "Contact": .string(contact.uri), "Callid": .string(contact.callID),
                            "Cseq": .of(contact.cseq), "Expires": "permanent",
                        ]
                    ],
                ]
            }
            return ["Domains": [["name": "location", "AORs": .array(aors)]]]
        default: return .null
        }
    }
}

extension ClusterNode {
    fileprivate func forward(_ packet: [UInt8], to peer: Int32) {
        act { member, _ in member.actions.append(.send(packet, to: peer)) }
    }

    /// Returns whether a packet was sent on the direct link. On another route, the tap would see it twice.
    fileprivate func sendDirectly(_ packet: [UInt8], to peer: Int32) -> Bool {
        member.nextHop(to: peer) == peer && (try? send(packet, to: peer)) != nil
    }
}
