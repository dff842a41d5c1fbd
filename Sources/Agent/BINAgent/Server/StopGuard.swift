import BINMessages
import ManagementProtocol

/// Decides whether the link to the loopback node can make the server hang when it stops (GU-18).
struct StopGuard {
    /// The latest examination; nil before the first one.
    private var examination: ServerExamination?
    private var isUnlinked: Bool
    /// The process of the server that was last shown to stop safely.
    private var clearedProcess: Int32?
    private var wasCleared = false

    /// The seconds after the start of a server in which the hook of its service may not be active yet.
    private static let startTime: Int32 = 30

    /// - Parameter isUnlinked: whether the operator has stated that a script unlinks the node.
    init(isUnlinked: Bool) { self.isUnlinked = isUnlinked }

    /// - Parameter isUnlinked: whether something runs `agent unlink` before this process of the server stops.
    mutating func note(_ examination: ServerExamination, of clusters: [ClusterListing], isUnlinked: Bool) {
        let traffic = StopTraffic(clusters, examination.settings)
        let isSameRun = examination.process != nil && examination.process == clearedProcess
        let isStarting = examination.age.map { $0 < Self.startTime } ?? false
        self.examination = examination
        if isUnlinked || traffic == .absent {
            clearedProcess = examination.process
            wasCleared = true
        } else if !isSameRun, !isStarting {
            wasCleared = false
        }
        self.isUnlinked = isUnlinked
    }

    /// Whether the server was examined. Until then, an obstacle is no fault.
    var hasLooked: Bool { examination != nil }

    /// Returns why the node must stay down, as a phrase after "because"; nil if it may come up.
    func obstacle(beside clusters: [ClusterListing], release: Release?) -> String? {
        isUnlinked || wasCleared ? nil : StopTraffic(clusters, examination?.settings).hazard(in: release)
    }
}
