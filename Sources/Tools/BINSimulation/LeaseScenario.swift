/// A simulated election of one flag's owner, with crashes, pauses, partitions, a bad network and clocks of different
/// speeds. It runs only the leases (`FlagState`), so it is about a thousand times as fast as ``GossipScenario``.
///
/// The rules: there are never two owners, each owner has a higher fencing number than the one before, and the flag has
/// an owner at the latest ``ownershipBound`` after the last fault, if a majority can communicate. A message that arrives
/// seconds late counts as a fault.
package struct LeaseScenario: Sendable {
    package let seed: UInt64
    /// The duration of a lease in the simulation, in nanoseconds.
    package static let lease: Int64 = 2_000_000_000
    /// The time within which the flag must have an owner, in nanoseconds.
    package static let ownershipBound: Int64 = 5_000_000_000

    private let changesVoters: Bool

    /// - Parameter changesVoters: whether operators change the list of voters, and restart nodes with it in any order.
    package init(seed: UInt64, changesVoters: Bool = false) { (self.seed, self.changesVoters) = (seed, changesVoters) }

    /// Runs the scenario and returns the violations of rules.
    package func run() -> [String] {
        var world = LeaseWorld(seed: seed)
        return changesVoters ? world.runWithChanges() : world.run()
    }
}
