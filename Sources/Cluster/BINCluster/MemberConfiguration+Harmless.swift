extension MemberConfiguration {
    /// The things that a harmless member can keep.
    package enum Duty: Sendable, CaseIterable {
        /// Other nodes may route packets through it.
        case routes
        /// It has the capabilities, sharing tags and the role of a seed that its configuration names.
        case settings
    }

    /// Makes this a member like a server: other nodes route packets through it, and leave a share of the NAT pings to it.
    public mutating func becomeFullMember() {
        takesPings = true
        attractsRoutes = true
    }

    /// Makes this a member that takes no work from the servers (Spec/extensions/guest.md).
    ///
    /// Servers leave no NAT pings to it, and no route leads through it. It has no sharing tags and is not a seed. Its
    /// capabilities are removed, so add those that it needs afterwards.
    public mutating func becomeHarmless() { becomeHarmless(keeping: []) }

    package mutating func becomeHarmless(keeping duties: [Duty]) {
        takesPings = false
        attractsRoutes = duties.contains(.routes)
        // A member that passes no messages on may misread some.
        if !attractsRoutes { allowsMisreading = true }
        if !duties.contains(.settings) { (capabilities, tags, isSeed) = ([], [], false) }
    }
}
