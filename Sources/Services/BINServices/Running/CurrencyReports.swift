import BINFormats
import BINReports
import Metrics
import Scheduling
import ServiceLifecycle

/// Says when a copy becomes current or stale, as events and as the metric `bin_copy_current`.
struct CurrencyReports: Service {
    let printer: any EventOutput
    /// Returns why the copy may be wrong; nil if it is current.
    let problem: @Sendable () -> String?

    func run() async {
        await cancelWhenGracefulShutdown {
            let gauge = Gauge(label: "bin_copy_current")
            var last = problem()
            repeat {
                let reason = problem()
                gauge.record(reason == nil ? 1 : 0)
                if reason != last { printer.show(EventReport(staleBecause: reason)) }
                last = reason
            } while (try? await Task.wait(for: .milliseconds(250))) != nil
        }
    }
}

extension EventReport {
    /// - Parameter reason: why a copy may be wrong; nil if it is current.
    init(staleBecause reason: String?) {
        guard let reason else {
            self.init("the copy is current", "current", [])
            return
        }
        self.init("the copy may be stale: \(reason)", "stale", [("reason", .string(reason))])
    }
}
