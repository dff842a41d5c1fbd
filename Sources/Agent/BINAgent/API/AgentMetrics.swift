import AgentProtocol
import BINAnalysis
import BINFormats
import BINMember
import BINServices
import ManagementProtocol
import Metrics
import OpenSIPSBIN

/// Brings the metrics of an agent up to date before they are served.
struct AgentMetrics {
    let agent: Agent

    static func takeovers(arePlanned: Bool) -> Counter {
        Counter(label: "bin_agent_takeovers", dimensions: [("planned", "\(arePlanned)")])
    }

    private func measureService(in picture: ClusterPicture) {
        let present = OverallState(picture.findings, blindSpots: picture.blindSpots)
        for state in OverallState.allCases {
            Gauge(label: "bin_agent_status", dimensions: [("state", state.rawValue)]).record(state == present ? 1 : 0)
        }
        // A counter must exist before its first step, or Prometheus misses that.
        for arePlanned in [false, true] { Self.takeovers(arePlanned: arePlanned).increment(by: 0) }
        let holdings = agent.localServer?.report.holdings
        for (label, count) in [("bin_agent_phones", holdings?.contacts), ("bin_agent_calls", holdings?.dialogs)] {
            if let count { Gauge(label: label).record(count) } else { Gauge(label: label).destroy() }
        }
    }

    func update(_ doctor: DoctorSite) async {
        for lease in await agent.localServer?.clientAPI.act({ $0 })?.leases() ?? [] {
            Gauge(label: "bin_agent_lease_holder", dimensions: [("lease", lease.name)]).record(lease.node ?? 0)
        }
        await agent.failoverSite?.measure()
        agent.localServer?.healing?.measure()
        let console = AgentConsole(agent)
        let (picture, planner) = (console.picture(at: nil), agent.operations.planner)
        doctor.update(
            picture.findings, picture.verdict, runningNodes: picture.nodes.count(where: \.isRunning), at: picture.time)
        measureService(in: picture)
        Gauge(label: "bin_agent_not_checked").record(picture.blindSpots.count)
        Gauge(label: "bin_agent_behind").record(agent.localServer?.isBehind == true ? 1 : 0)
        Gauge(label: "bin_agent_silenced_findings").record(picture.silenced.count)
        Gauge(label: "bin_agent_failover_paused").record(planner.isPaused ? 1 : 0)
        // A drain without an end must not hide a dead host for good.
        let drain = planner.node.flatMap { planner.order(for: .drain($0)) }
        Gauge(label: "bin_agent_drained_until_seconds").record(drain.map { $0.until ?? Chronicle.now + 86_400 } ?? 0)
        guard agent.operations.settings.current.keys != nil else { return }
        let drained = planner.drained
        Gauge(label: "bin_agent_hosts_unknown").record(
            console.view?["others"]?.array?.count {
                $0["known"] != .bool(true) && !drained.contains($0["node"]?.int32 ?? 0)
            }
                ?? 0)
    }
}
