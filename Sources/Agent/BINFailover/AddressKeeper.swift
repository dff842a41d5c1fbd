package import BINMessages

/// A network interface and a floating address on it, at one moment.
package struct InterfaceState: Hashable, Sendable {
    package enum Presence: Hashable, Sendable {
        case absent, usable
        /// The system still checks whether another host has the address.
        case tentative
        /// The system has found it on another host, and will never use it.
        case duplicate
    }

    /// The index and the hardware address. The neighbours must learn of each change.
    package var identity: [UInt8] = []
    package var isUp = true
    package var hasCarrier = true
    package var address = Presence.absent
    /// The number of packets that the interface has received.
    package var received: UInt64 = 0

    package init() {}
}

/// Keeps one floating address in the state that its tag needs (FO-16). This is a state machine without sockets or clocks.
///
/// It remembers no success: each review compares the wish with the interface as it is now.
package struct AddressKeeper: Sendable {
    package enum Wish: Hashable, Sendable {
        case present, absent
        /// An operator or another program decides.
        case asItIs
        /// The host keeps the address without announcing it, because another host may have taken it.
        case silent
    }

    package enum Action: Hashable, Sendable { case add, remove, announce }

    /// A change that undoes the work of something else.
    package enum Correction: Hashable, Sendable { case added, removed }

    /// Whether the host has the address, or may still have it, because of its tag.
    package private(set) var isKept = false
    private var hasHadAddress = false
    private var announcement: (time: Instant, identity: [UInt8], voters: Set<Int32>)?
    /// The latest corrections, at most ``contest``.
    private var corrections: [(kind: Correction, time: Instant)] = []

    /// The time between two announcements. It limits the outage after a router has missed one, or has heard another host.
    package static let interval = Duration.milliseconds(800)
    private static let memory = Duration.seconds(60)
    /// The number of corrections within ``memory`` which show that something else keeps moving the address.
    private static let contest = 3

    package init() {}

    /// Returns the next step. Call ``performed(_:at:)`` after its success.
    /// - Parameters:
    ///   - interface: nil if the host has no such interface.
    ///   - voters: those that this host hears. One that returns may have had the address.
    package mutating func review(_ wish: Wish, _ interface: InterfaceState?, voters: Set<Int32>, at now: Instant)
        -> Action?
    {
        corrections.removeAll { $0.time.advanced(by: Self.memory) <= now }
        let presence = interface?.address ?? .absent
        guard wish != .silent else {
            announcement = nil
            return nil
        }
        guard wish == .present else {
            (hasHadAddress, announcement) = (false, nil)
            if presence == .absent { isKept = false }
            return presence != .absent && (isKept || wish == .absent) ? .remove : nil
        }
        isKept = true
        guard let interface, presence == .usable, interface.hasCarrier else {
            announcement = nil
            return interface == nil ? nil : presence == .absent ? .add : presence == .duplicate ? .remove : nil
        }
        hasHadAddress = true
        if let last = announcement, last.identity == interface.identity, voters.isSubset(of: last.voters),
            now < last.time.advanced(by: Self.interval)
        {
            announcement?.voters = voters
            return nil
        }
        announcement = (now, interface.identity, voters)
        return .announce
    }

    /// Returns the kind of correction that an action was, if any.
    package mutating func performed(_ action: Action, at now: Instant) -> Correction? {
        let isCorrection = action == .add ? hasHadAddress : action == .remove && !isKept
        if action == .add { hasHadAddress = true }
        guard isCorrection else { return nil }
        corrections = corrections.suffix(Self.contest - 1) + [(action == .add ? .added : .removed, now)]
        return corrections.last?.kind
    }

    package var nextAnnouncement: Instant? { announcement?.time.advanced(by: Self.interval) }

    /// The latest correction of the last minute, and whether there were several.
    package var recentCorrection: (kind: Correction, isRepeated: Bool)? {
        corrections.last.map { ($0.kind, corrections.count == Self.contest) }
    }
}

extension TagKeeper {
    /// Returns the state that the floating address of a tag must have on this host (FO-16).
    package func wish(forAddressOf name: WireName) -> AddressKeeper.Wish {
        guard let index = index(of: name), tags[index].adoption == nil else { return .asItIs }
        if tags[index].graceUntil != nil { return .silent }
        if tags[index].startedLease != nil { return .present }
        return isPaused || isWanted(index) ? .asItIs : .absent
    }
}
