import BINMessages

/// The failure detector for one member: when the member was last heard, and how regularly it answers.
///
/// This is the accrual failure detector of Hayashibara et al. Its suspicion level φ is the negative decimal logarithm
/// of the probability that a live member is silent for so long. It assumes that the intervals between heartbeats are
/// normally distributed, so each φ corresponds to a number of standard deviations (``PhiScale``).
struct ArrivalWatch: Sendable {
    enum Phase: Hashable, Sendable {
        case heard
        /// The member is silent, and this node has asked others `rounds` times (1 or 2) to reach it. `denials` is the
        /// number of others that answered that they could not.
        case probing(since: Int64, rounds: Int, denials: Int)
        case suspected(since: Int64)
    }

    let node: Int32
    var lastHeard: Int64
    var lastHeartbeat: Int64?
    private(set) var mean: Double
    private(set) var variance: Double
    var phase = Phase.heard
    /// The sequence number of the last heartbeat. Late and duplicate heartbeats are ignored.
    var heartbeatSequence: Int32 = 0
    /// The sequence number of the last request that asked other members to reach ``node``. Answers to earlier requests
    /// are ignored.
    var probeSequence: Int32 = 0

    init(_ node: Int32, interval: Double, at now: Int64) {
        self.node = node
        lastHeard = now
        mean = interval
        variance = interval * interval / 4
    }

    /// The weight of the newest interval in the moving mean and variance.
    private static let weight = 0.1

    mutating func heartbeat(at now: Int64, interval: Double) {
        if let last = lastHeartbeat {
            // Limits the length of one interval, because an outage says nothing about how regularly the node answers.
            let seconds = Swift.min(Double(now - last) / 1e9, 5 * interval)
            let difference = seconds - mean
            mean += ArrivalWatch.weight * difference
            variance = (1 - ArrivalWatch.weight) * (variance + ArrivalWatch.weight * difference * difference)
        }
        lastHeartbeat = now
        heard(at: now)
    }

    mutating func heard(at now: Int64) {
        lastHeard = now
        phase = .heard
    }

    /// Moves all stored times forward, so that a pause of this process does not count as silence of the member.
    mutating func forgive(_ nanoseconds: Int64) {
        lastHeard = lastHeard.adding(nanoseconds)
        if let last = lastHeartbeat { lastHeartbeat = last.adding(nanoseconds) }
        switch phase {
        case .heard: break
        case .probing(let since, let rounds, let denials):
            phase = .probing(since: since.adding(nanoseconds), rounds: rounds, denials: denials)
        case .suspected(let since): phase = .suspected(since: since.adding(nanoseconds))
        }
    }

    /// The standard deviation of the intervals; at least a fifth of a round, because a lower value causes false alarms.
    private func deviation(_ interval: Double) -> Double { Swift.max(variance.squareRoot(), interval / 5) }

    /// Returns φ for the current silence of the node, from 0.3 to 18.9.
    func phi(at now: Int64, interval: Double) -> Double {
        PhiScale.phi(deviations: (Double(now - lastHeard) / 1e9 - mean) / deviation(interval))
    }

    /// Whether the node has been silent for too long.
    /// - Parameters:
    ///   - deviations: how many standard deviations above the mean interval a silence may last.
    ///   - patience: the factor by which the permitted silence is extended.
    func isSilent(at now: Int64, deviations: Double, interval: Double, patience: Double) -> Bool {
        Double(now - lastHeard) / 1e9 > (mean + deviations * deviation(interval)) * patience
    }
}

/// Converts between standard deviations and φ, for a normal distribution: φ = −log10(½ erfc(z ÷ √2)).
/// Interpolates in a table, because `log` would make simulations differ between machines.
enum PhiScale {
    private static let values: [Double] = [
        0.30103, 0.39654, 0.51069, 0.64469, 0.79955, 0.97613, 1.17518, 1.3973, 1.64302, 1.91277, 2.20693, 2.52582,
        2.8697, 3.23881, 3.63334, 4.05346, 4.49933, 4.97108, 5.46882, 5.99264, 6.54265, 7.1189, 7.72149, 8.35045,
        9.00586, 9.68777, 10.39621, 11.13122, 11.89285, 12.68113, 13.49609, 14.33775, 15.20614, 16.10129, 17.02321,
        17.97193, 18.94746,
    ]

    /// Returns φ for a silence that is this many standard deviations longer than the mean.
    static func phi(deviations: Double) -> Double {
        guard deviations > 0 else { return values[0] }
        let place = deviations * 4
        guard place < Double(values.count - 1) else { return values[values.count - 1] }
        let index = Int(place)
        return values[index] + (values[index + 1] - values[index]) * (place - Double(index))
    }

    /// Returns the number of standard deviations above the mean at which a silence has this φ.
    static func deviations(phi: Double) -> Double {
        guard let index = values.firstIndex(where: { $0 >= phi }) else { return Double(values.count - 1) / 4 }
        guard index > 0 else { return 0 }
        let (low, high) = (values[index - 1], values[index])
        return (Double(index - 1) + (phi - low) / (high - low)) / 4
    }
}

/// How slow or cut off this node itself seems, from 0 (not at all) to 3. Lifeguard calls this local health.
struct LocalHealth: Hashable, Sendable {
    private(set) var score = 0
    static let worst = 3

    /// The factor by which timeouts for other nodes are extended.
    var patience: Double { Double(1 + score) }

    mutating func worsen() { score = Swift.min(score + 1, LocalHealth.worst) }
    mutating func improve() { score = Swift.max(score - 1, 0) }
}
