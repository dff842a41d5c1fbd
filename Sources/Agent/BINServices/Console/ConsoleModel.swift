package import BINAnalysis
package import BINCapture
package import BINFormats
import BINTransport
import NIOPosix

/// A cluster that a ``ConsoleSite`` shows.
package protocol ConsoleModel: Sendable {
    /// Whether only the latest records are known, but neither nodes nor a past.
    var isStore: Bool { get }
    /// Whether the cluster goes on while it is shown.
    var isLive: Bool { get }
    /// Why the latest records of a live cluster or a store may be stale; nil if they are current.
    var staleness: String? { get async throws }
    /// The time of which the state is known.
    var period: ClosedRange<CaptureTime> { get }
    var rates: TrafficRates { get }
    /// The changes of the cluster. A capture has none.
    var events: EventLog { get }
    /// The periods with findings. The findings of a capture have their own times.
    var incidents: [Incident] { get }
    /// The host whose view this is, and what it knows of the other hosts; nil unless an agent shows the cluster.
    var view: JSONValue? { get }
    /// Returns the host names of the nodes whose URL has one, by node id.
    func hostNames() async throws -> [Int32: String]
    /// Returns the nodes, links and findings at a time; by default the latest ones.
    func picture(at time: CaptureTime?) async throws -> ClusterPicture
    /// Returns the contacts, dialogs and counters at a time; by default the latest ones.
    func data(at time: CaptureTime?) async throws -> any ConsoleData
    /// Returns the history of a user or call.
    func story(of subject: Timeline.Subject) async throws -> ClusterStory
    /// Returns the repairs of a user or call, oldest first; nil unless an agent heals.
    func repairs(of subject: Timeline.Subject) async throws -> [JSONValue]?
}

extension ConsoleModel {
    package var isStore: Bool { false }
    package var staleness: String? { nil }
    package var incidents: [Incident] { [] }
    package var view: JSONValue? { nil }
    package func hostNames() -> [Int32: String] { [:] }
    package func repairs(of subject: Timeline.Subject) -> [JSONValue]? { nil }
}

/// A capture for the console.
package final class CaptureConsole: ConsoleModel {
    private let cluster: CapturedCluster
    private let states: Task<CapturedData, any Error>
    private let hosts: Task<[Int32: String], any Error>
    private let pictures = RecentAnswers<ClusterPicture>()
    private let records = RecentAnswers<ClusterData>()

    package init(_ cluster: CapturedCluster) {
        self.cluster = cluster
        hosts = Task { try await NIOThreadPool.singleton.offload { cluster.hostNames() } }
        // Takes seconds for a long capture. Meanwhile, the page shows the nodes.
        states = Task { try await NIOThreadPool.singleton.offload { CapturedData(of: cluster) } }
    }

    deinit { states.cancel() }

    package var isLive: Bool { false }
    package var period: ClosedRange<CaptureTime> { cluster.period }
    package var rates: TrafficRates { cluster.rates }
    package let events = EventLog()

    package func hostNames() async throws -> [Int32: String] { try await hosts.value }

    package func picture(at time: CaptureTime?) async throws -> ClusterPicture {
        try await pictures.answer(at: time ?? cluster.period.upperBound) { [cluster] time in
            try await NIOThreadPool.singleton.offload { cluster.picture(at: time) }
        }
    }

    package func data(at time: CaptureTime?) async throws -> any ConsoleData {
        try await records.answer(at: time ?? cluster.period.upperBound) { [states] time in
            let states = try await states.value
            return try await NIOThreadPool.singleton.offload { states.data(at: time) }
        }
    }

    package func story(of subject: Timeline.Subject) async throws -> ClusterStory {
        try await NIOThreadPool.singleton.offload { [cluster] in cluster.story(of: subject) }
    }
}
