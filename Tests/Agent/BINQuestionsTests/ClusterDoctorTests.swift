import BINAnalysis
import BINCapture
import BINCluster
import BINFormats
import BINManagement
import BINMessages
import BINNode
import BINQuestions
import BINReplica
import BINServices
import BINSources
import BINTransport
import BINWire
import Logging
import NIOHTTP1
import ServiceLifecycle
import TestSupport
import Testing

@testable import BINWeb

/// Servers with contacts and dialogs, which are members of this package. Server N is at 127.0.0.N, and the observer at
/// 127.0.0.9.
private struct Patient {
    let port = TestPort.next()
    private let log = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    private func url(_ id: Int32) -> BINEndpoint { BINEndpoint(host: "127.0.0.\(id)", port: port) }

    private func configuration(_ id: Int32, knows: [Int32]) -> ClusterNode.Configuration {
        var member = MemberConfiguration(cluster: 1, node: id, url: url(id), release: .newest)
        member.becomeFullMember()
        member.nodes = knows.filter { $0 != id }.map { NodeConfiguration(node: $0, url: url($0)) }
        member.discoversNodes = true
        member.timing.seedFallback = .milliseconds(100)
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger = log
        return configuration
    }

    /// Returns a server that knows the servers `knows`, and has synced data of `capabilities`.
    func server(
        _ id: Int32, knows: [Int32] = [1, 2, 3], phones: [String] = ["alice", "bob", "carol"],
        _ capabilities: [String] = ["usrloc-contact-repl", "dialog-dlg-repl"]
    ) throws -> ClusterNode {
        var configuration = configuration(id, knows: knows)
        // Each server begins with its own data, so that they can differ.
        configuration.member.isSeed = true
        configuration.member.capabilities = capabilities.map { name in
            var capability = CapabilityConfiguration(WireName(name))
            capability.isAnnounced = true
            capability.servesSync = true
            return capability
        }
        let replica = LiveReplica(ReplicaConfiguration(release: .newest, seed: UInt64(id)))
        var producer = try ReplicationProducer(
            for: .newest, routing: Routing(cluster: 1, source: id, destination: id))
        for phone in phones {
            var contact = Contact(AddressOfRecord(phone), uri: "sip:\(phone)@192.0.2.1", expires: 4_000_000_000)
            contact.callID = "call-\(phone)"
            for packet in [try producer.insert(AoRRecord(contact.aor, label: 7)), try producer.insert(contact)] {
                let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
                replica.change { kept in
                    var changes = ReplicaChanges()
                    kept.apply(packet.span.bytes, header, from: id, release: .newest, at: replica.now, into: &changes)
                }
            }
        }
        return try ClusterNode(configuration, handlers: replica.handlers)
    }

    func doctor(_ servers: [Int32: ManagementClient] = [:]) throws -> ClusterDoctor {
        var options = MemberSource.Options()
        options.timeout = .seconds(60)
        if !servers.isEmpty { options.poll = ServerPoll(ServerGroup(), others: servers) }
        let source = try MemberSource(diagnosing: configuration(9, knows: [1]), options)
        return ClusterDoctor(of: 1, in: source, release: nil, servers: Set(servers.keys))
    }

    /// Returns the management interface of a server with fixed answers, at the port after that of the servers.
    func management(
        _ id: Int32, links: [Int32: String], tag: String? = nil, contacts: Int = 3
    ) async throws -> (HTTPListener, ManagementClient) {
        let address = HostAndPort("127.0.0.\(id)", port + 1)
        var configuration = HTTPListener.Configuration(address)
        configuration.logger = log
        let nodes = links.sorted { $0.key < $1.key }.map {
            #"{"node_id":\#($0.key),"link_state":"\#($0.value)","state":"enabled"}"#
        }
        let listener = try await HTTPListener.bind(configuration) { request in
            let result =
                switch (try? JSONParser.parse(request.body))?["method"]?.string {
                case "clusterer_list":
                    #"{"Clusters":[{"cluster_id":1,"Nodes":[\#(nodes.joined(separator: ","))]}]}"#
                case "clusterer_list_cap":
                    """
                    {"Clusters":[{"cluster_id":1,"Capabilities":[{"name":"usrloc-contact-repl","state":"Ok",\
                    "enabled":"yes"}]}]}
                    """
                case "clusterer_list_shtags":
                    tag.map { #"[{"Tag":"vip","Cluster":1,"State":"\#($0)"}]"# } ?? "[]"
                case "get_statistics": #"{"usrloc:location-contacts":\#(contacts)}"#
                default: "null"
                }
            return .json(#"{"jsonrpc":"2.0","result":\#(result),"id":1}"#)
        }
        return (listener, ManagementClient(address, path: "/mi"))
    }
}

/// Runs services while `body` runs.
private func running<Result: Sendable>(
    _ services: [any Service], _ body: @escaping @Sendable () async throws -> Result
) async throws -> Result {
    try await withThrowingTaskGroup(of: Result?.self) { group in
        for service in services {
            group.addTask {
                try await service.run()
                return nil
            }
        }
        group.addTask { try await body() }
        defer { group.cancelAll() }
        while let result = try await group.next() {
            if let result { return result }
        }
        throw CancellationError()
    }
}

/// Looks at a cluster until the findings are `expected`, or a minute has passed.
private func findings(_ doctor: ClusterDoctor, until expected: Set<String>) async throws -> [Finding] {
    try await doctor.source.run {
        try await doctor.look(for: .seconds(12))
        let end = ContinuousClock.now + .seconds(60)
        while ContinuousClock.now < end {
            if Set(doctor.cluster.findings().map(\.rule)) == expected { break }
            try await Task.sleep(for: .milliseconds(500))
            // On a busy machine, the first comparison can miss a node.
            if doctor.cluster.live.differences.isEmpty { try await doctor.compareData() }
        }
        return doctor.cluster.findings()
    }
}

@Suite(.timeLimit(.minutes(5)), .serialized) struct ClusterDoctorTests {
    @Test func `a healthy cluster has no finding, and gets no work from the observer`() async throws {
        let patient = Patient()
        let servers = try (1...3).map { try patient.server($0) }
        let doctor = try patient.doctor()
        let (found, capabilities) = try await running(servers) {
            try await doctor.source.run {
                try await doctor.look(for: .seconds(12))
                // On a busy machine, the observer takes longer to see all nodes.
                _ = await happens {
                    try? await doctor.look(for: .seconds(1))
                    return doctor.cluster.nodes.count == 3
                }
                let observer = await servers[0].snapshot.nodes.first { $0.node == 9 }
                return (doctor.cluster.findings(), observer?.capabilities)
            }
        }
        #expect(found.isEmpty, "\(found.map(\.summary))")
        #expect(capabilities == [])
        #expect(doctor.cluster.nodes.keys.sorted() == [1, 2, 3])
    }

    @Test func `a node that lacks phones is named, and so is one that does not run`() async throws {
        let patient = Patient()
        let servers = [
            try patient.server(1), try patient.server(2, phones: ["alice"]), try patient.server(4, knows: [1, 2]),
        ]
        let doctor = try patient.doctor()
        let found = try await running(servers) {
            try await findings(doctor, until: ["node-down", "different-data"])
        }
        // Node 3 has never run, so it may not be a server.
        #expect(found.map(\.rule) == ["different-data", "node-down"])
        #expect(found.map(\.place.node) == [2, 3])
        #expect(found.first?.evidence.map(\.text) == ["missing: bob and carol"])
    }

    @Test func `a capability that one node lacks is named`() async throws {
        let patient = Patient()
        let servers = [
            try patient.server(1), try patient.server(2, ["usrloc-contact-repl"]), try patient.server(3),
        ]
        let doctor = try patient.doctor()
        let found = try await running(servers) { try await findings(doctor, until: ["capability-missing"]) }
        #expect(found.map(\.rule) == ["capability-missing"])
        #expect(found.first?.place == Finding.Place(node: 2, capability: "dialog-dlg-repl"))
    }

    @Test func `management interfaces show missing links and sharing tags without an owner`() async throws {
        let patient = Patient()
        let one = try await patient.management(1, links: [2: "Probe", 3: "Up"], tag: "backup")
        let two = try await patient.management(2, links: [1: "Down", 3: "Up"], tag: "backup")
        let three = try await patient.management(3, links: [1: "Up", 2: "Up"], contacts: 90)
        let source = ServerSource(ServerGroup(), cluster: 1, others: [1: one.1, 2: two.1, 3: three.1])
        let doctor = ClusterDoctor(of: 1, in: source, release: nil, servers: [1, 2, 3])
        let expected: Set = ["missing-link", "tag-active-nowhere"]
        let found = try await running([one.0, two.0, three.0]) { try await findings(doctor, until: expected) }
        #expect(Set(found.map(\.rule)) == expected)
        #expect(found.first { $0.rule == "missing-link" }?.place.link == NodePair(1, 2))
        #expect(found.first { $0.rule == "tag-active-nowhere" }?.place.tag == "vip")
    }

    @Test func `findings are served with a metric for each rule`() async throws {
        let site = DoctorSite(metrics: PrometheusRegistry())
        func get(_ path: String) async throws -> (HTTPResponseStatus, String) {
            let response = await site.respond(try #require(HTTPRequest(.GET, target: path, body: [])))
            guard case .bytes(let bytes) = response.body else { return (response.status, "") }
            return (response.status, String(decoding: bytes, as: UTF8.self))
        }
        #expect(try await get("/healthz").0 == .serviceUnavailable)
        let time = CaptureTime(nanosecondsSinceEpoch: 1_800_000_000_000_000_000)
        var cluster = ObservedCluster(period: time...time)
        cluster.nodes[1] = ObservedCluster.Node(id: 1)
        cluster.nodes[1]?.lastSign = time
        var report = ServerReport(at: time)
        report.tags = ["vip/1": false]
        cluster.live.servers[1] = report
        site.update(cluster.findings(), of: cluster)
        #expect(try await get("/healthz").0 == .ok)
        let answer = try JSONParser.parse(Array(try await get("/findings").1.utf8))
        #expect(answer["findings"]?.array?.first?["rule"]?.string == "tag-active-nowhere")
        #expect(answer["nodes"]?.integer == 1)
    }
}
