import BINCapture
import BINMessages

/// Finds addresses of record that a node removes although another node has just registered them.
///
/// A server sends an AoR and its contact in two packets. If it is asked for the phone in between, a receiver finds an
/// AoR without contacts, takes it for empty, and removes it on all nodes.
struct RecentRegistrations: Sendable {
    private struct Registration {
        var time: CaptureTime
        /// Nil until the AoR is inserted.
        var node: Int32?
        /// The node that has deleted a contact just before the insertion. After a split, the late packets of two nodes
        /// interleave, so its removal of the AoR can follow the insertion.
        var formerDeleter: Int32?
        /// Whether a node has deleted a contact of the AoR. Its AoR may then be removed.
        var hasEnded = false
    }

    private var registrations: [UInt64: Registration] = [:]
    private var order: [(aor: UInt64, time: CaptureTime)] = []
    private var finished = 0
    private(set) var removals: [ObservedCluster.PrematureRemoval] = []

    /// The maximum time between registration and removal, in seconds.
    private static let period = 2.0
    private static let limit = 100_000

    /// Records a packet about an AoR.
    /// - Parameter aor: the hash of its name.
    mutating func note(
        _ kind: MessageKind, of aor: UInt64, by node: Int32, at time: CaptureTime, name: () -> String
    ) {
        let oldest = time.adding(seconds: -RecentRegistrations.period)
        while finished < order.count,
            order[finished].time < oldest || registrations.count > RecentRegistrations.limit
        {
            let (aor, time) = order[finished]
            if registrations[aor]?.time == time { registrations[aor] = nil }
            finished += 1
        }
        if finished > 4096, finished * 2 > order.count {
            order.removeFirst(finished)
            finished = 0
        }
        switch kind {
        case .aorInsert:
            guard case let former = registrations[aor], former?.node == nil else { return }
            registrations[aor] = Registration(time: time, node: node, formerDeleter: former?.formerDeleter)
            order.append((aor, time))
        case .contactDelete where registrations[aor] == nil:
            registrations[aor] = Registration(time: time, formerDeleter: node)
            order.append((aor, time))
        case .contactDelete: registrations[aor]?.hasEnded = true
        case .aorDelete:
            guard let registration = registrations[aor], let registrar = registration.node, registrar != node,
                !registration.hasEnded, registration.formerDeleter != node, removals.count < 1000
            else { return }
            // Further copies of the same removal do not count.
            registrations[aor]?.hasEnded = true
            removals.append(
                ObservedCluster.PrematureRemoval(
                    aor: name(), registered: registration.time, registrar: registrar, removed: time, remover: node))
        default: break
        }
    }
}
