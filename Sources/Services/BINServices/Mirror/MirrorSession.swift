package import BINMirror
package import BINNode
import BINReplica
package import BINReports
package import BINSources
import BINStore
import Metrics
import ServiceLifecycle

/// Runs a mirror, and reports its progress and health.
package struct MirrorSession: Service {
    private let follower: LiveFollower
    /// The mirror; nil if the records are only kept in memory.
    private let mirror: FollowingMirror?
    private let printer: any EventOutput

    package init(_ follower: LiveFollower, _ mirror: FollowingMirror?, printer: any EventOutput) {
        (self.follower, self.mirror, self.printer) = (follower, mirror, printer)
        follower.act { $0.follow(ClusterRecord.Kind.allCases) }
    }

    /// Returns why the copy may differ from the servers; nil if it is current.
    @Sendable package func problem() -> String? {
        guard let mirror else { return follower.act { $0.gap(in: ClusterRecord.Kind.allCases)?.reason } }
        return mirror.problem
    }

    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await cancelWhenGracefulShutdown { await mirror?.run() } }
            group.addTask { await CurrencyReports(printer, problem: problem).run() }
            group.addTask { await cancelWhenGracefulShutdown { await report() } }
        }
    }

    private func report() async {
        let (metrics, lost) = (MirrorMetrics(), Gauge(label: "bin_mirror_contacts_lost"))
        var last: (status: Mirror.Status, sequence: UInt64, counts: [Int]) = (Mirror.Status(), 0, [0, 0, 0, 0])
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            let status = mirror?.status ?? Mirror.Status()
            let (counts, sequence) = follower.act { (MirroredCounts($0.replica), $0.replica.sequence) }
            metrics.record(status, counts)
            lost.record(mirror?.lostContacts ?? 0)
            let next = (status, sequence, counts.counts.map(\.count))
            if next != last { printer.show(EventReport(status, counts)) }
            last = next
        }
    }
}
