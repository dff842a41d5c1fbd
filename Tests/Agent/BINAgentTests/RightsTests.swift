import AgentProtocol
import BINAnalysis
import BINCluster
import BINFormats
import BINGossip
import BINMessages
import BINNode
import BINProvisioning
import BINWire
import Foundation
import Logging
import NIOHTTP1
import TestSupport
import Testing

@testable import BINAgent
@testable import BINServices
@testable import BINWeb

/// Each route of each service needs the right that `rights.txt` states for it.
@Suite(.timeLimit(.minutes(5))) struct RightsTests {
    private struct Silence: EventOutput {
        var isClosed: Bool { false }
        func show(_ report: EventReport) {}
        func complain(_ sentence: String) {}
    }

    private static let services = ["agent", "console", "doctor", "failover", "gossip", "member", "relay"]
    private let access = HTTPAccess(token: "writing-0123456789", readToken: "reading-0123456789")
    private let stranger = HTTPCaller(origin: .unknown, isCertified: false)

    private func service(_ name: String) async throws -> (routes: [HTTPRoute], respond: ServicePart.Site) {
        let (metrics, url) = (PrometheusRegistry(), BINEndpoint(host: "127.0.0.1", port: TestPort.next()))
        let member = GossipConfiguration(cluster: 1, node: 1, url: url)
        switch name {
        case "agent":
            let runner = ServiceRunner(http: nil, logger: Logger(label: "test")) { _ in }
            let part = try await AgentAssembly.part(AgentService(Provisioning()), in: runner, Silence()) { _ in }
            let own = AgentRoute.all.map(\.http)
            return (own + ConsoleSite.routes.filter { !own.map(\.path).contains($0.path) }, try #require(part.site))
        case "console":
            let capture = try CapturedCluster([Repository.path("Tests/Corpus/captures/4.0.1/usrloc.pcap")])
            return (ConsoleSite.routes, ConsoleSite(CaptureConsole(capture)).respond)
        case "doctor": return (DoctorSite.routes, DoctorSite(metrics: metrics).respond)
        case "failover":
            let cluster = FailoverSite.Cluster(1, try GossipNode(.init(member: member)))
            return (FailoverSite.routes, FailoverSite([cluster], metrics: metrics).respond)
        case "gossip":
            return (
                GossipSite.routes, GossipSite(try GossipNode(.init(member: member)), member, metrics: metrics).respond
            )
        case "member": return (ClusterSite.routes, ClusterSite(of: nil, metrics: metrics) { nil }.respond)
        default:
            let own = MemberConfiguration(cluster: 1, node: 9, url: url, release: .newest)
            return (RelaySite.routes, RelaySite(try RelayNode(.init(member: own), flags: []), metrics: metrics).respond)
        }
    }

    private func request(_ method: HTTPMethod, _ path: String, token: String?, from caller: HTTPCaller) throws
        -> HTTPRequest
    {
        var request = try #require(HTTPRequest(method, target: path.replacing(/\{\w+\}/, with: "1"), body: []))
        if path == AgentMessage.path { request.body = try AgentMessage(.askReport(), number: 1, node: 1).encoded() }
        request.headers["authorization"] = token.map { "Bearer \($0)" }
        request.has = { [request] in await access.grants($0, to: caller, request) }
        return request
    }

    @Test(arguments: services) func `each route needs its stated right`(name: String) async throws {
        let table = try String(
            contentsOfFile: Repository.path("Tests/Agent/BINAgentTests/rights.txt"), encoding: .utf8)
        let stated = table.split(separator: "\n").map { $0.split(separator: " ").map(String.init) }.filter {
            $0[0] == name
        }
        let (routes, respond) = try await service(name)
        #expect(Set(routes.map { "\($0.method.rawValue) \($0.path)" }) == Set(stated.map { "\($0[2]) \($0[3])" }))
        let callers: [(token: String?, rights: Set<String>)] = [
            (nil, ["health", "metrics"]), ("another-0123456789", ["health", "metrics"]),
            (access.readToken, ["health", "metrics", "status", "records"]),
            (access.token, ["health", "metrics", "status", "records", "write"]),
        ]
        for line in stated {
            for (token, rights) in callers {
                let status = await respond(try request(.init(rawValue: line[2]), line[3], token: token, from: stranger))
                    .status
                let isRefused = status == .unauthorized || status == .forbidden
                #expect(isRefused != rights.contains(line[1]), "\(line) with \(token ?? "no token"): \(status)")
            }
        }
        #expect(await respond(try request(.GET, "/unlisted", token: access.token, from: stranger)).status == .notFound)
    }

    @Test(
        arguments: [
            (0, false, HTTPRight.control), (60_001, false, .records), (60_002, false, .status), (0, true, .control),
            (60_001, true, .health),
        ] as [(uid_t, Bool, HTTPRight)])
    func `the control socket goes by the user`(user: uid_t, isClosed: Bool, highest: HTTPRight) async throws {
        var access = HTTPAccess(token: "writing-0123456789", isClosed: isClosed)
        access.mayRead = { $0 == 60_001 }
        let request = try #require(HTTPRequest(.GET, target: "/", body: []))
        for right in HTTPRight.allCases {
            let caller = HTTPCaller(origin: .control(user: user), isCertified: false)
            #expect(await access.grants(right, to: caller, request) == (right <= highest), "\(right)")
        }
    }

    @Test func `the own user reads at the port, but writes only at the control socket`() async throws {
        let address = HostAndPort("127.0.0.1", TestPort.next())
        let respond: ServicePart.Site = { request in
            var rights: [HTTPRight] = []
            for right in HTTPRight.allCases where await request.has(right) { rights.append(right) }
            return .text(.ok, "\(rights.max() ?? .health)")
        }
        let configuration = HTTPListener.Configuration(address)
        let listeners = [
            try await HTTPListener.bind(configuration, respond: respond),
            try await HTTPListener.bind(configuration.at(ControlSocket(of: address)), respond: respond),
        ]
        defer { withExtendedLifetime(listeners) {} }
        #expect(try await HTTPCall(address, timeout: busyLimit).ask(.GET, "/").body == Array("records\n".utf8))
        #expect(try await HTTPCall(service: address, timeout: busyLimit).ask(.GET, "/").body == Array("control\n".utf8))
        #expect(ControlSocket.addresses().contains(address))
    }

    @Test func `a reader can only ask the other agents`() async throws {
        var order = try request(.POST, AgentMessage.path, token: access.readToken, from: stranger)
        order.body = []
        #expect(try await service("agent").respond(order).status == .unauthorized)
    }

    @Test func `a proxy does not lend its user to its clients`() async throws {
        var request = try #require(HTTPRequest(.GET, target: "/", body: []))
        let end = IPEndpoint(IPAddress(127, 0, 0, 1), port: 1)
        let caller = HTTPCaller(origin: .network(client: end, server: end), isCertified: false)
        #expect(await access.grants(.status, to: caller, request))
        #expect(await !access.grants(.records, to: caller, request), "no process has that socket")
        request.headers["x-forwarded-for"] = "192.0.2.1"
        #expect(await !access.grants(.status, to: caller, request))
    }

    @Test func `the status names no phone`() throws {
        let findings = [
            ("different-data", "Node 2 lacks 1 phone."), ("different-aor-format", "Node 2 calls it +15550100."),
        ]
        .compactMap { rule, summary in
            Finding(json: [
                "rule": .string(rule), "severity": "warning", "summary": .string(summary), "effect": "Calls fail.",
                "evidence": [["time": 1, "text": "+15550100 is missing"]], "remedy": "Look.\ncontacts --aor +15550100",
            ])
        }
        let answer: JSONValue = [
            "findings": .array(findings.map(\.json)), "reason": "not ready, because node 2 calls it +15550100",
        ]
        let shown = Finding.withholding(findings, in: answer).text
        #expect(answer.text.contains("+15550100") && !shown.contains("+15550100"), "\(shown)")
        #expect(shown.contains("Node 2 lacks 1 phone.") && shown.contains("different-aor-format"), "\(shown)")
    }
}
