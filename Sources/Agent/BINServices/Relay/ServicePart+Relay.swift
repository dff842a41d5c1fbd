import BINRelay
package import BINWeb
import Scheduling

extension ServicePart {
    /// Runs a relay, and reports its events and whether the next server can be replaced. Its node is a part of its own.
    package static func relay(_ relay: RelayNode, _ output: any EventOutput, _ metrics: PrometheusRegistry)
        -> ServicePart
    {
        let events = relay.relayEvents()
        let readiness = Job {
            var last: [RelayStatus.Obstacle]?
            while true {
                let status = relay.status
                if status.obstacles != last { output.show(EventReport(status)) }
                last = status.obstacles
                try await Task.wait(for: .seconds(1))
            }
        }
        let reports = Job.reporting(to: output) { for await event in events { output.show(EventReport(event)) } }
        let currency = CurrencyReports(printer: output, longestPause: .milliseconds(250)) { relay.problem }
        return ServicePart(
            services: [relay, reports, readiness, currency],
            site: RelaySite(relay, metrics: metrics).respond)
    }
}
