package import BINMessages

/// Follows the trunks of one tag while a server owns it (FO-13). This is a state machine without I/O.
///
/// A server registers the trunks of a new tag only at its next timer, by default up to 100 seconds later. Trunks that
/// no command can name safely are left to that timer.
package struct TrunkWatch: Sendable {
    package enum Action: Hashable, Sendable {
        /// Make the server register a trunk now.
        case register(Trunk.Name)
        /// Make a trunk idle that has failed before this ownership. The server would wait for a whole lifetime.
        case reload(Trunk.Name)
    }

    private struct Record {
        var sentAt: String
        /// When the latest REGISTER was first seen.
        var since: Instant
        /// When this node last made the server register the trunk.
        var startedAt: Instant?
        /// Whether an attempt has ended during this ownership.
        var hasTried = false
        /// Whether the latest reading showed neither a request nor a failure.
        var wasAtRest = false
    }

    /// How long a provider may take to answer, and the least time between two actions for one trunk.
    private static let timeout = Duration.seconds(15)
    /// The default of `timer_interval`.
    private static let serverTimer = Duration.seconds(100)

    private var records: [Trunk.Name: Record] = [:]
    /// The trunks that are not registered, as a phrase; nil if all are, or are about to be.
    package private(set) var faults: String?
    /// True if all trunks have failed, false if one is registered, otherwise nil.
    package private(set) var hasFailed: Bool?

    package init() {}

    /// Takes a reading of the trunks of the tag.
    /// - Parameter ignoresTags: whether the server is known to lack `enable_clustering`. It would never renew a registration.
    package mutating func read(_ trunks: [Trunk], ignoresTags: Bool, at now: Instant) -> [Action] {
        var (actions, judged, former) = ([Action](), [(trunk: Trunk, fault: String?)](), records)
        var awaitsTimer = false
        records = [:]
        for trunk in trunks where trunk.isEnabled && records[trunk.name] == nil {
            var record = former.removeValue(forKey: trunk.name) ?? Record(sentAt: trunk.sentAt, since: now)
            if record.sentAt != trunk.sentAt {
                (record.sentAt, record.since) = (trunk.sentAt, now)
                if trunk.isAmbiguous { record.hasTried = true }
            } else if record.wasAtRest, trunk.state == .unanswered {
                // A request of an earlier ownership has timed out.
                (record.hasTried, record.startedAt) = (false, nil)
            }
            record.wasAtRest = trunk.state == .idle || trunk.state == .registered
            let isLeftToTimer = trunk.isAmbiguous && !ignoresTags
            // The timer may be slower than its default. Giving the tag away would then keep all servers from registering.
            if isLeftToTimer, trunk.state == .idle { awaitsTimer = true }
            let action = ignoresTags || isLeftToTimer ? nil : Self.action(for: trunk, &record, at: now)
            if let action {
                actions.append(action)
                (record.since, record.hasTried) = (now, true)
                if case .register = action { record.startedAt = now }
            }
            let isPending = action != nil || isLeftToTimer && Self.isBeforeTimer(trunk, record, at: now)
            judged.append((trunk, isPending ? nil : Self.fault(of: trunk, record, at: now)))
            records[trunk.name] = record
        }
        faults = Trunk.summary(of: judged)
        let works = judged.contains { $0.trunk.state == .registered && $0.fault == nil }
        let areAllFaulty = !judged.isEmpty && judged.allSatisfy { $0.fault != nil }
        hasFailed = works ? false : areAllFaulty && !awaitsTimer ? true : nil
        return actions
    }

    private static func action(for trunk: Trunk, _ record: inout Record, at now: Instant) -> Action? {
        switch trunk.state {
        case .registered: record.hasTried = true
        // A short loss of the tag, or a reload, makes a trunk idle again.
        case .idle where record.startedAt.map { $0.advanced(by: timeout) <= now } ?? true: return .register(trunk.name)
        // Further attempts are left to the server, because providers block those who repeat a wrong password.
        case .failed where !record.hasTried: return .reload(trunk.name)
        case .idle, .failed, .asking: break
        }
        return nil
    }

    /// Returns whether the server may yet make its first attempt of this ownership by itself.
    private static func isBeforeTimer(_ trunk: Trunk, _ record: Record, at now: Instant) -> Bool {
        trunk.fault != nil && !record.hasTried && now < record.since.advanced(by: serverTimer + timeout)
    }

    private static func fault(of trunk: Trunk, _ record: Record, at now: Instant) -> String? {
        let isOverdue = record.since.advanced(by: timeout) <= now
        switch trunk.state {
        case .asking: return isOverdue ? "no answer" : nil
        case .registered:
            return record.since.advanced(by: .seconds(trunk.expires) + timeout) <= now ? "not renewed" : nil
        case .idle, .failed: return trunk.fault
        }
    }
}
