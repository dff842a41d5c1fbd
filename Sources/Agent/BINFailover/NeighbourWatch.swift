package import BINMessages
package import BINWire

/// Finds out that an interface is cut off although it has a carrier, as that of a virtual machine always has (FO-17). This is
/// a state machine without sockets or clocks.
///
/// The interface is cut off if the neighbours that it knew answer no longer. They are asked if it receives nothing, or if another
/// host gets no answer from the address. Neither is proof: some drivers update their counters only every few seconds, and the
/// fault may be that of the other host.
///
/// A router can answer ARP in the wrong VLAN, too. So after a report of another host, a neighbour that usually answers pings
/// must answer one.
package struct NeighbourWatch: Sendable {
    package struct Neighbour: Hashable, Sendable {
        package let address: IPAddress
        /// Whether it has answered since it was last asked.
        package let isReachable: Bool

        package init(_ address: IPAddress, isReachable: Bool) {
            (self.address, self.isReachable) = (address, isReachable)
        }
    }

    package private(set) var isCutOff = false
    private var latest: (received: UInt64, time: Instant)?
    private var asked: [IPAddress] = []
    private var askedAt: Instant?
    /// When the asked neighbours were first pinged; nil if they were not.
    private var pingedAt: Instant?
    /// Whether only a neighbour's answer counts. An interface in the wrong VLAN still receives the broadcasts there.
    private var needsAnswer = false
    /// The time before which a doubt causes no new questions, because a neighbour has just answered.
    private var trustedUntil: Instant?
    private var pings = PingRecord()

    /// The time for which an interface may be silent, and the time between two looks at its neighbours.
    private static let patience = Duration.milliseconds(350)
    /// The time in which a neighbour answers. Linux repeats a lost request after a second.
    private static let timeout = Duration.milliseconds(1150)
    private static let trust = Duration.seconds(2)
    private static let mostAsked = 4

    package init() {}

    /// Returns whether the caller must pass the neighbours of the interface to ``take(_:at:)``.
    /// - Parameters:
    ///   - isOwner: only an owner begins to ask. The neighbours of a backup may be just that owner.
    ///   - isDoubted: whether another host gets no answer from the address.
    package mutating func needsNeighbours(
        of interface: InterfaceState?, isOwner: Bool, isDoubted: Bool = false, at now: Instant
    ) -> Bool {
        guard let interface, interface.hasCarrier, isOwner || isCutOff else {
            self = NeighbourWatch()
            return false
        }
        needsAnswer = needsAnswer && isCutOff || isDoubted && trustedUntil ?? now <= now
        if needsAnswer {
            let time = latest?.time ?? now
            latest = (interface.received, time)
            return asked.isEmpty || time.advanced(by: Self.patience) <= now
        }
        guard let latest, latest.received == interface.received else {
            (latest, asked, isCutOff) = ((interface.received, now), [], false)
            return false
        }
        return latest.time.advanced(by: Self.patience) <= now
    }

    /// Call this if a neighbour could not be asked, so that its silence shows nothing. An earlier result stays.
    package mutating func noteUnasked() { if !isCutOff { self = NeighbourWatch() } }

    /// Returns whether the caller must pass the neighbours to ``sample(_:at:)``.
    package func needsSample(at now: Instant) -> Bool { latest != nil && !isCutOff && pings.isDue(at: now) }

    /// Returns the neighbours that the caller must ping, to learn whether they usually answer.
    package mutating func sample(_ neighbours: [IPAddress], at now: Instant) -> [IPAddress] {
        pings.choose(among: neighbours.prefix(Self.mostAsked), at: now)
    }

    /// Call this when a neighbour has answered a ping.
    package mutating func noteEcho(from neighbour: IPAddress, sentAt time: Instant) {
        pings.noteEcho(from: neighbour, at: time)
    }

    /// Call this if a ping could not be sent, so that the missing echo shows nothing.
    package mutating func noteUnpinged(_ neighbour: IPAddress) { pings.forget(neighbour) }

    /// Whether the caller must also ping the neighbours that it asks.
    package var needsEcho: Bool { needsAnswer }

    private func hasAnswered(_ neighbour: Neighbour, at now: Instant) -> Bool {
        guard asked.contains(neighbour.address) else { return false }
        guard needsAnswer, let pingedAt, let echo = pings.latestEcho(of: neighbour.address, at: now) else {
            return neighbour.isReachable
        }
        return pingedAt <= echo
    }

    /// Returns the neighbours that the caller must ask.
    /// - Parameter neighbours: those whose hardware addresses the system knows, the most recently used one first.
    package mutating func take(_ neighbours: [Neighbour], at now: Instant) -> [IPAddress] {
        latest?.time = now
        if neighbours.contains(where: { hasAnswered($0, at: now) }) {
            (asked, isCutOff) = ([], false)
            if needsAnswer, pingedAt != nil { trustedUntil = now.advanced(by: Self.trust) }
            return []
        }
        if asked.isEmpty { (askedAt, pingedAt) = (now, nil) }
        if needsAnswer { pingedAt = pingedAt ?? now }
        // A single neighbour may be the backup, and the fault may be there.
        isCutOff = asked.count > 1 && askedAt.map { $0.advanced(by: Self.timeout) <= now } == true
        // Neighbours that have left for good must not keep the others from being asked.
        if isCutOff { asked = Array(asked.prefix(Self.mostAsked / 2)) }
        // The system forgets a silent neighbour after three seconds, and the report of another host can come later.
        for neighbour in neighbours.map(\.address) + (needsAnswer ? pings.pinged : [])
        where asked.count < Self.mostAsked && !asked.contains(neighbour) {
            asked.append(neighbour)
        }
        return asked
    }
}
