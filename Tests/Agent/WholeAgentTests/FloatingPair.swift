import BINFormats
import BINWeb
import BINWire
import NIOHTTP1
import Scheduling
import SimulatedHosts
import Testing

@testable import SimulatedAgents

/// The pair of the manual: two servers whose agents move a floating address, and a witness.
struct FloatingPair: Sendable {
    let site: AgentCluster

    static let address = SimulatedServer.floatingAddress

    /// Runs `body` when the pair is healthy, and node 1 has the address.
    /// - Parameter socketless: a server without a socket at the address, with which the pair cannot be healthy.
    static func run(socketless: Int32? = nil, _ body: @Sendable (FloatingPair) async throws -> Void) async throws {
        var options = SiteOptions(nodes: 1...2)
        options.socketlessServer = socketless
        (options.tagOwner, options.hasFloatingAddress) = (1, true)
        options.settings = """
            tags: [{name: vip, preference: [1, 2], address: \(address)/24, interface: eth1}]
            failover: {witnesses: [{id: 3, ip: \(SimulatedSite.address(of: 3))}]}
            """
        try await AgentCluster.run(options) { site in
            let pair = FloatingPair(site: site)
            for id: Int32 in 1...3 { try await site.startAgent(id) }
            if socketless == nil { try await pair.expectHealth() } else { try await Task.wait(for: .seconds(40)) }
            try #require(pair.holders == [1] && pair.isServed)
            try await body(pair)
        }
    }

    subscript(id: Int32) -> PhoneInterface { site.network.host(id).interface }

    var holders: [Int32] { [1, 2].filter { self[$0].addresses.contains(Self.address) } }
    var isServed: Bool { site.network.router.isServed(at: Self.address) }

    /// Lets a phone ask every 10 ms. Returns the seconds without an answer, and those in which both hosts had the address.
    func watch(for seconds: Int) async throws -> (outage: Double, overlap: Double) {
        var (unanswered, doubled) = (0.0, 0.0)
        for _ in 0..<seconds * 100 {
            unanswered += isServed ? 0 : 1
            doubled += holders.count > 1 ? 1 : 0
            try await Task.wait(for: .milliseconds(10))
        }
        return (unanswered / 100, doubled / 100)
    }

    func expectHealth() async throws {
        try await site.settle(within: .seconds(150)) {
            var complaints: [String] = []
            for id: Int32 in [1, 2] { complaints += try await site.agents[id]?.complaints() ?? [] }
            return complaints
        }
    }

    /// Returns the rule and the summary of each finding that an agent has.
    func findings(at id: Int32) async throws -> [String] {
        let findings = try await site.agents[id]?.get("/v1/findings")?.first?["findings"]?.array ?? []
        return findings.map { "\($0["rule"]?.string ?? ""): \($0["summary"]?.string ?? "")" }
    }

    /// Returns the kinds of the orders that an agent shows.
    func orders(at id: Int32) async throws -> [String] {
        (try await site.agents[id]?.get("/v1/planned")?.first?["orders"]?.array ?? []).compactMap { $0["kind"]?.string }
    }

    func order(at id: Int32, _ method: HTTPMethod, _ path: String) async throws -> HTTPResponseStatus? {
        try await site.agents[id]?.call.ask(method, "/v1/planned/\(path)").status
    }

    /// The servers that answer a load balancer with the status 200.
    var serving: [Int32] {
        get async throws {
            var nodes: [Int32] = []
            for id: Int32 in 1...3 where try await site.agents[id]?.call.ask(.GET, "/serving/vip").status == .ok {
                nodes.append(id)
            }
            return nodes
        }
    }

    func powerOff(_ id: Int32) async {
        await site.killServer(id)
        await site.endAgent(id, isKilled: true)
        self[id].addresses = []
    }
}
