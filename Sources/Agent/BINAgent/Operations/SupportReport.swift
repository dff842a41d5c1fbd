import AgentProtocol
import BINAnalysis
import BINFormats
import BINGossip
import BINMember
import BINProvisioning
import BINServices
import BINWire
import LibC
import ManagementProtocol
import ServerFacts

/// The versions, settings, findings and history of an agent, for people outside of the operator's company.
///
/// Only named parts enter it. Evidence, commands and the reasons of operators never do, because they can hold anything.
struct SupportReport {
    let agent: Agent

    private static func summary(_ text: String, of rule: String?) -> JSONValue {
        rule.map { DiagnosticRule.named($0)?.summary == .plain } == false ? .null : Finding.masked(text)
    }

    private static func object(_ finding: Finding, isSilenced: Bool) -> JSONValue {
        [
            "rule": .string(finding.rule), "severity": .string(finding.severity.rawValue), "where": finding.place.json,
            "since": finding.since.map { .seconds($0) } ?? .null, "summary": summary(finding.summary, of: finding.rule),
            "silenced": .bool(isSilenced),
        ]
    }

    private static func object(_ entry: HistoryEntry) -> JSONValue {
        guard case .object(let members) = entry.json else { return .null }
        let text = entry.kind == .planned ? .string(entry.subject) : summary(entry.summary, of: entry.rule)
        return .object(members.map { $0.name == "summary" ? ($0.name, text) : $0 })
    }

    private static func object(_ report: HostReport, of node: Int32) -> JSONValue {
        // The keys of the routes can have the names of customers.
        let values = (report.examination?.settings?.withoutSecrets.values ?? [:]).filter {
            !$0.key.hasPrefix("script.") && $0.key != "core.fault"
        }
        let parameters = values.sorted { $0.key < $1.key }.map { ($0, JSONValue.array($1.map(Finding.masked))) }
        let links = (report.listing?.peers ?? [:]).sorted { $0.key < $1.key }.map {
            ("\($0)", JSONValue.string("\($1.link)"))
        }
        return [
            "node": .of(node), "host": .string(report.host),
            "release": report.release.map { .string("\($0)") } ?? .null,
            "answers": .bool(report.listing != nil), "contacts": report.contacts.map { .of($0) } ?? .null,
            "dialogs": report.dialogs.map { .of($0) } ?? .null, "links": .object(links),
            "activeTags": .array((report.listing?.activeTags ?? []).sorted().map { .string($0) }),
            "settings": .object(parameters),
        ]
    }

    private var servers: [JSONValue] {
        guard case .running(let own, let others) = agent.state.act({ $0 }) else { return [] }
        var reports = others.table.act { $0.hosts }.filter(\.value.isKnown).mapValues(\.report)
        reports[own.node] = own.report
        return reports.sorted { $0.key < $1.key }.map { Self.object($1, of: $0) }
    }

    func json() async throws -> JSONValue {
        let (picture, service) = (AgentConsole(agent).picture(at: nil), agent.operations.settings.current)
        let (history, omissions) = try await ClusterHistory(since: 0, limit: History.limit.entries).ask(agent)
        let kernel = (try? WholeFile("/proc/sys/kernel/osrelease").contents(upTo: 100)) ?? []
        var settings = service.settings.agentSettings(plan: service.plan).map { ($0.key, JSONValue.string($0.shown)) }
        settings += [
            ("keys", .of(service.keys?.fingerprints.count ?? 0)), ("token", service.token == nil ? "none" : "set"),
        ]
        let findings =
            picture.findings.map { Self.object($0, isSilenced: false) }
            + picture.silenced.map { Self.object($0.finding, isSilenced: true) }
        return [
            "format": "opensips-bin report", "version": 1, "time": .seconds(picture.time),
            "agent": [
                "version": .string(service.version), "host": .string(LocalServer.name),
                "node": agent.operations.planner.node.map { .of($0) } ?? .null,
                "kernel": .string(String(wire: Array(kernel.prefix { $0 != 10 }))), "settings": .object(settings),
            ],
            "servers": .array(servers), "failover": agent.status.failover.view?.json["tags"] ?? .null,
            "planned": .array(agent.operations.planner.active.map { .string($0.statement) }),
            "findings": .array(findings), "notChecked": .array((picture.blindSpots + omissions).map(Finding.masked)),
            "history": .array(history.map(Self.object)),
        ]
    }
}
