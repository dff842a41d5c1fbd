import BINAgent
import BINFormats
import BINGossip
import BINManagement
import BINMember
import BINNode
import BINProvisioning
import BINServices
import BINStore
import BINWeb
import BINWire
import Foundation
import Logging
import NIOHTTP1
import Scheduling
import SimulatedHosts

/// One run of a complete agent, as `opensips-bin agent` starts it. It heals, keeps a mirror, and serves programs.
final class SimulatedAgent: Sendable {
    private struct Journal: EventOutput {
        let note: @Sendable (String) -> Void
        var isClosed: Bool { false }
        func show(_ report: EventReport) { note(report.sentence) }
        func complain(_ sentence: String) { note(sentence) }
    }

    let process: SimulatedProcess
    let call: HTTPCall
    let folder: URL
    /// The content that the configuration file has at the next reload.
    private let file = SharedValue("heal: on")
    private let reloads = SharedValue<[ServicePart.Action]>([])
    private let site = SharedValue<ServicePart.Site?>(nil)
    private let store: StoreLocation

    /// - Parameters:
    ///   - key: each byte of the key, in hexadecimal digits.
    ///   - witness: the id of an agent without a server.
    ///   - note: gets what the agent prints.
    ///   - fail: gets the reason if the agent ends by itself.
    init(
        on host: SimulatedHost, folder: URL, key: String, settings: String, witness: Int32?,
        note: @escaping @Sendable (String) -> Void,
        fail: @escaping @Sendable (String) -> Void
    ) throws {
        var service = AgentService(try Provisioning(yaml: Array(settings.utf8)))
        // Clients with the same address wait for each other's lists, also those of other simulations.
        service.interfaces = [(nil, try ManagementClient(address: "fifo:\(folder.path)/fifo"))]
        service.stateFolder = folder.path
        service.node = witness
        store = try StoreLocation(url: "sqlite:\(folder.path)/mirror.db")
        service.store = store
        service.prepareMember = { $0.logger = .silent }
        service.gossipLogger = .silent
        service.logger = .silent
        service.keys = try GossipKeys(parsing: String(repeating: key, count: 32))
        self.folder = folder
        service.reread = { [file, service] _ in
            var changed = service
            changed.settings = try Provisioning(yaml: Array(file.act { $0 }.utf8))
            return changed
        }
        call = HTTPCall(HostAndPort("\(host.address)", 5580), timeout: .seconds(60))
        process = host.launch { [service, reloads, site] in
            let runner = ServiceRunner(http: nil, logger: .silent, complain: note)
            do {
                let part = try await AgentAssembly.part(service, in: runner, Journal(note: note)) {
                    note("\($0)")
                }
                site.act { $0 = part.site }
                reloads.act { $0 = part.reloads }
                try await runner.runAlone(part)
            } catch {
                if !Task.isCancelled { fail("an agent has ended: \(error)") }
            }
        }
        process.serve { [site] request in await site.act { $0 }?(request) ?? Self.starting }
    }

    static let starting = HTTPResponse.text(.serviceUnavailable, "the agent is starting")

    /// Answers a request from outside the simulation.
    func respond(to request: HTTPRequest) async -> HTTPResponse {
        var response = await process.run { await site.act { $0 }?(request) ?? Self.starting }
        if case .stream(let body) = response.body {
            response.body = .stream { [process] write in try await process.run { try await body(write) } }
        }
        return response
    }

    func reload(with settings: String) async {
        file.act { $0 = settings }
        await process.run { [reloads] in for reload in reloads.act({ $0 }) { await reload() } }
    }

    /// Returns the JSON values in the lines of an answer; nil if the request fails.
    func get(_ target: String) async throws -> [JSONValue]? {
        let (status, body) = try await call.ask(.GET, target)
        return try status == .ok ? body.split(separator: 10).map { try JSONParser.parse(Array($0)) } : nil
    }

    /// Returns what keeps `status` from saying `healthy`.
    func complaints() async throws -> [String] {
        guard let answer = try await get("/v1/findings")?.first else { return ["no answer"] }
        let findings = (answer["findings"]?.array ?? []).filter { $0["severity"] != "notice" }
        return findings.map { "\($0["summary"]?.string ?? "")" }
            + (answer["notChecked"]?.array ?? []).compactMap(\.string)
    }

    /// Returns the Call-IDs of the contacts and calls that each reader of this agent has; nil for one that is stale.
    func copies(of node: Int32) async throws -> [String: [String]?] {
        func callID(_ record: JSONValue) -> String {
            (record["contact"]?["callid"] ?? record["dialog"]?["callid"] ?? record["callid"])?.string ?? record.text
        }
        var page: [String]? = []
        var api: [String]? = []
        for kind in ["contact", "dialog"] {
            let shown = try await get("/v1/\(kind)s?limit=1000")?.first
            let own = shown?["\(kind)s"]?.array?.filter { $0["nodes"]?.array?.contains(.of(node)) == true }
            if let own, shown?["stale"] == .null { page? += own.map(callID) } else { page = nil }
            if let lines = try await get("/v1/records?kind=\(kind)") { api? += lines.map(callID) } else { api = nil }
        }
        var mirror: [String] = []
        func add(_ record: ListedRecord) -> Bool {
            mirror.append(record.cell("callid"))
            return true
        }
        try store.forEachContact(add)
        try store.forEachDialog(add)
        return ["page": page?.sorted(), "API": api?.sorted(), "mirror": mirror.sorted()]
    }
}
