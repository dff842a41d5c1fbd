import BINFormats
import Metrics
import Scheduling
import ServiceLifecycle

/// Says when a copy becomes current or stale, as events and as the metric `bin_copy_current`.
struct CurrencyReports: Service {
    let printer: any EventOutput
    /// Learn when ``problem`` may have changed.
    var changes: [Subscribers] = []
    /// The time after which it looks without an event. A store that does not answer causes none.
    var longestPause = Duration.seconds(2)
    /// Returns why the copy may be wrong; nil if it is current.
    let problem: @Sendable () -> String?

    func run() async {
        await cancelWhenGracefulShutdown {
            let gauge = Gauge(label: "bin_copy_current")
            let alarm = Alarm()
            for subscribers in changes { subscribers.add(alarm) }
            var last = problem()
            repeat {
                let reason = problem()
                gauge.record(reason == nil ? 1 : 0)
                if reason != last { printer.show(EventReport(staleBecause: reason)) }
                last = reason
            } while (try? await alarm.wait(until: .now + longestPause)) != nil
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
