import BINCluster
import BINMessages
import Scheduling

/// The requests for a sync that donors have not begun to answer. Each can occupy a worker of its server (GU-10).
struct OpenSyncRequests {
    private var requests: [Int32: [WireName: (count: Int, latest: TimePoint)]] = [:]

    /// One request may be lost, so it is repeated once.
    private static let limit = 2
    /// The pause before each further request.
    private static let pause = Duration.seconds(300)

    mutating func note(_ event: ClusterEvent, at now: TimePoint) {
        switch event {
        case .sync(let name, .requested(let donor)):
            let count = requests[donor]?[name]?.count ?? 0
            requests[donor, default: [:]][name] = (count + 1, now)
        case .sync(let name, .began(let donor)), .sync(let name, .finished(let donor?, _)): requests[donor]?[name] = nil
        // The answer has come after its timeout.
        case .refused(let refusal) where refusal.reason == .unexpectedSync: forget(refusal.node)
        default: break
        }
    }

    /// Call this when requests or answers may be lost.
    mutating func forget(_ donor: Int32) { requests[donor] = nil }

    func allows(_ name: WireName, from donor: Int32, at now: TimePoint) -> Bool {
        requests[donor]?[name].map { $0.count < Self.limit || now - $0.latest >= Self.pause } ?? true
    }
}
