/// A simulated election of one flag's owner, with crashes, pauses, partitions, a bad network and clocks of different
/// speeds. It runs only the leases (`FlagState`), so it is about a thousand times as fast as ``GossipScenario``.
///
/// The rules: there are never two owners, each owner has a higher fencing number than the one before, and the flag has
/// an owner at the latest ``ownershipBound`` after the last fault, if a majority can communicate. A message that arrives
/// seconds late counts as a fault. Slow disks and distant nodes are not faults: they extend the bound by ``slowRounds``.
package struct LeaseScenario: Sendable {
    package let seed: UInt64
    /// The duration of a lease in the simulation, in nanoseconds.
    package static let lease: Int64 = 2_000_000_000
    /// The time within which the flag must have an owner, in nanoseconds.
    package static let ownershipBound: Int64 = 5_000_000_000
    /// The number of rounds that an election may take in addition, each with two writes and a round trip.
    package static let slowRounds: Int64 = 12

    private let changesVoters: Bool
    private let isSlow: Bool

    /// - Parameters:
    ///   - changesVoters: whether operators change the list of voters, and restart nodes with it in any order.
    ///   - isSlow: whether disks are slow, or nodes are far apart.
    package init(seed: UInt64, changesVoters: Bool = false, isSlow: Bool = false) {
        (self.seed, self.changesVoters, self.isSlow) = (seed, changesVoters, isSlow)
    }

    /// Runs the scenario and returns the violations of rules.
    package func run() -> [String] {
        var world = LeaseWorld(seed: seed, isSlow: isSlow)
        return changesVoters ? world.runWithChanges() : world.run()
    }
}
