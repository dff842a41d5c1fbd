package import BINMessages

// What keeps a member that is not a server from harming servers (Spec/extensions/guest.md).

extension ClusterMember {
    /// The time after which a guest repeats its announcement, in nanoseconds.
    private static let announcementInterval: Int64 = 10_000_000_000
    /// The longest pause between requests for capabilities, in nanoseconds. A node that has shown none is then left alone.
    private static let longestRequestPause: Int64 = 10_000_000_000
    /// The time in which a restarted server normally finds a donor by itself, in nanoseconds.
    static let donorDelay: Int64 = 1_000_000_000

    /// Whether this node tells others its links.
    var reportsLinks: Bool { configuration.relays && configuration.attractsRoutes && configuration.comesUp }

    /// The timers of the links. Each PING of a node that stays down makes a server probe its link, and log the failure.
    var linkTiming: ClusterTiming {
        var timing = configuration.timing
        if !configuration.comesUp {
            (timing.pingInterval, timing.nodeTimeout) = (.seconds(600), ClusterTiming().nodeTimeout)
        }
        return timing
    }

    /// Lets a member that stays down come up, or the reverse (GU-4).
    package mutating func setComesUp(_ comesUp: Bool, at now: Instant) {
        guard comesUp != configuration.comesUp, !awaitsStop else { return }
        (self.now, configuration.comesUp) = (now, comesUp)
        for index in table.indices {
            if comesUp { restartLink(index) } else { noteLinkBack(index, isUp: false) }
        }
        settle()
    }

    /// Takes the release that a server runs after an upgrade. Releases before 3.3 discard the syncs and requests of later ones.
    package mutating func note(release: Release, of node: Int32) {
        if let index = table.index(of: node), let dialect = try? Dialect(release) { table[index].dialect = dialect }
    }

    /// Sends a neighbour a packet of another node as it is (HE-19, HE-20).
    package mutating func pass(_ packet: [UInt8], to id: Int32) {
        if nextHop(to: id) == id { actions.append(.send(packet, to: id)) }
    }

    /// Keeps this member from becoming the first link of a restarted server (GU-9).
    mutating func stayDownIfServerMayRestart() {
        awaitsStop = false
        if configuration.sharesID { setComesUp(false, at: now) }
    }

    /// The contacts of this node, if it serves them without taking pings.
    private var standbyContacts: OwnCapability? {
        guard !configuration.takesPings else { return nil }
        return capabilities.first {
            $0.name == GuestMark.contacts && $0.configuration.servesSync && $0.configuration.isAnnounced
        }
    }

    /// Whether servers need the contacts of this node, because none of them has any (GU-2).
    private var standsIn: Bool {
        isStarted && standbyContacts?.announcedState == true
            && !table.nodes.contains { $0.isReachable && $0.isEnabled && $0.pingsPhones }
    }

    /// The capabilities of this node as it announces them.
    var announcement: [(name: WireName, isSynced: Bool)] {
        var own = capabilities.filter(\.configuration.isAnnounced).map { (name: $0.name, isSynced: $0.announcedState) }
        if configuration.acceptsEnvelopes { own.append((.envelopes, true)) }
        if let contacts = standbyContacts {
            return own.filter { $0.name != contacts.name }
                + [(contacts.name, standsIn), (GuestMark.standby, contacts.announcedState)]
        }
        guard !configuration.takesPings else { return own }
        let names = own.map(\.name)
        guard names.contains(GuestMark.contacts) else {
            return own + [(GuestMark.contacts, false), (GuestMark.observer, false)]
        }
        let looksLikeServer = names.contains(WireName(CapabilityName.dialogs)) && !names.contains(GuestMark.standIn)
        return looksLikeServer ? own + [(GuestMark.standIn, false)] : own
    }

    /// The time of the next repetition. It corrects outdated states that servers pass on to each other (GU-5).
    var announcementDueAt: Int64 {
        guard !configuration.comesUp || standbyContacts != nil else { return .max }
        return announcedAt.adding(Self.announcementInterval)
    }

    /// Announces the capabilities if this node begins or ceases to stand in, or if a repetition is due.
    mutating func updateAnnouncement() {
        if standsIn != stoodIn || announcementDueAt <= now.nanoseconds { announceAll() }
    }

    mutating func announceAll() {
        (stoodIn, announcedAt) = (standsIn, now.nanoseconds)
        announce(announcement)
    }

    /// Asks a neighbour for its capabilities. With a shared id, only the number 0 is certain to be accepted (GU-8).
    mutating func requestCapabilities(from index: Int) {
        let beginsAnew = configuration.sharesID && configuration.comesUp
        if beginsAnew { capabilitySequence = -1 }
        sendCapabilities(to: index, requiresReply: true)
        // The server does not forward update 0, so other guests need a second update.
        if beginsAnew { announceAll() }
    }

    /// Asks a neighbour for its capabilities until they are current. A server ignores a request whose number seems old:
    /// after a restart of this member (CL-23), or if a later update arrives first through another node.
    mutating func askAgainForCapabilitiesIfDue(_ index: Int) {
        let node = table[index]
        guard node.requestDueAt <= now.nanoseconds else { return }
        table[index].requestDueAt = .max
        guard !node.hasCurrentCapabilities, !node.knowsThisRun || node.hasShownCapabilities else { return }
        requestCapabilities(from: index)
        let pause = max(node.requestPause.multiplied(by: 2), 100_000_000)
        guard pause < Self.longestRequestPause || node.hasShownCapabilities else { return }
        table[index].askAgain(after: min(pause, Self.longestRequestPause), at: now)
    }

    /// Asks a donor for its capabilities if a server is not synced. This member floods the answer to that server (GU-12).
    mutating func showDonorIfDue(to index: Int) {
        let node = table[index]
        guard node.donorDueAt <= now.nanoseconds else { return }
        table[index].donorDueAt = .max
        guard !node.isGuest else { return }
        let lacking = node.capabilities.filter { !$0.isSynced }.map(\.name)
        let donor = table.nodes.firstIndex { $0.isNeighbour && lacking.contains(where: $0.hasSynced) }
        if let donor { requestCapabilities(from: donor) }
    }

    /// Returns when to tell a node that this member has restarted (CL-84).
    func restartNoticeDueAt(_ index: Int) -> Int64 {
        // The node sends its capabilities to the address that it has for this id. So no other node has the id.
        guard configuration.comesUp, !table[index].knowsThisRun, !table[index].linksBack, table[index].isNeighbour,
            table[index].announcesItself
        else { return .max }
        return table[index].oneWaySince.adding(configuration.timing.restartDelay.wholeNanoseconds)
    }

    /// Resets the link of a node that has missed the end of an earlier run. The node then sends its topology.
    mutating func sendRestartNoticeIfDue(to index: Int) {
        guard restartNoticeDueAt(index) <= now.nanoseconds else { return }
        table[index].knowsThisRun = true
        table[index].resetUntil = now.nanoseconds.adding(configuration.timing.restartDelay.wholeNanoseconds)
        reportLinkDown(to: index)
    }
}

extension Node {
    /// Whether the node is a server with all contacts. Reports of other nodes count, because they arrive first.
    fileprivate var pingsPhones: Bool {
        capabilities.contains { $0.name == GuestMark.contacts && $0.isSynced }
            && !capabilities.contains { $0.name == GuestMark.standby }
    }
}
