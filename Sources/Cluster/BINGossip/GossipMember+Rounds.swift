public import BINMessages
package import BINWire

extension GossipMember {
    mutating func round() {
        roundsDone &+= 1
        exchangesLeft = configuration.limits.burst
        followClock()
        expireTombstones()
        tendTables()
        if roundsDone % 32 == 0 { forgetOld() }
        if let peer = nearPeer() {
            partner = table.records[peer].node
            beginExchange(with: peer, isStream: false)
        }
        contactDown()
        contactNeighbour()
        contactRemembered()
        requestHeartbeats()
        evaluateFlags()
    }

    /// Returns the table index of a random present member. In three of four rounds, prefers this node's site.
    mutating func nearPeer() -> Int? {
        let site = own.value(GossipKey.site)
        let prefersNear = site != nil && random.happens(3, of: 4)
        var any: Int?
        for _ in 0..<(prefersNear ? 8 : 1) {
            guard let slot = randomMember(where: \.isPresent) else { return any }
            if !prefersNear || table.records[slot].value(GossipKey.site) == site { return slot }
            any = any ?? slot
        }
        return any
    }

    /// Returns the table index of a random other member that satisfies the condition, or nil.
    mutating func randomMember(where holds: (MemberRecord) -> Bool) -> Int? {
        let count = table.count
        guard count > 1 else { return nil }
        for _ in 0..<8 {
            let slot = 1 + random.below(count - 1)
            if holds(table.records[slot]) { return slot }
        }
        let start = random.below(count - 1)
        for step in 0..<(count - 1) {
            let slot = 1 + (start + step) % (count - 1)
            if holds(table.records[slot]) { return slot }
        }
        return nil
    }

    /// Sometimes contacts a member that is down, so that the two sides of a partition find each other again.
    private mutating func contactDown() {
        guard table.downCount > 0, random.happens(table.downCount, of: table.presentCount + 1),
            let slot = randomMember(where: { $0.standing.status == .down })
        else { return }
        beginExchange(with: slot, isStream: false)
    }

    /// Contacts a configured neighbour in every round until this node has joined, and sometimes afterwards. After a
    /// long partition, the members on the other side may no longer be in the table.
    private mutating func contactNeighbour() {
        let neighbours = configuration.neighbours
        guard !neighbours.isEmpty else { return }
        guard !hasJoined || random.happens(1, of: Swift.max(8, table.presentCount)) else { return }
        let neighbour = neighbours[random.below(neighbours.count)]
        guard neighbour != configuration.url else { return }
        send(rootSummary(), to: .neighbour(neighbour), isStream: true)
    }

    /// Sometimes contacts members from before the restart, so that nodes that restart together find each other.
    /// A node that is alone does so in every round, because the others do not contact a node that has left.
    private mutating func contactRemembered() {
        guard !rememberedPlaces.isEmpty,
            random.happens(rememberedPlaces.count, of: table.presentCount + 1) || table.presentCount == 1
        else { return }
        let age = now.nanoseconds.subtractingClamped(startedAt)
        if age > configuration.timing.downRetention.wholeNanoseconds { rememberedPlaces = [] }
        rememberedPlaces.removeAll { $0.node == configuration.node || table.slot(of: $0.node) != nil }
        guard !rememberedPlaces.isEmpty else { return }
        let place = rememberedPlaces[random.below(rememberedPlaces.count)]
        send(rootSummary(), to: .member(place.node, url: place.url), isStream: true)
    }

    /// Contacts a node repeatedly until it is a member. Use this for nodes that were not discovered by gossip.
    package mutating func suggest(_ node: Int32, at url: BINEndpoint) {
        guard node > 0, node != configuration.node, table.slot(of: node) == nil,
            !rememberedPlaces.contains(where: { $0.node == node }),
            rememberedPlaces.count < configuration.limits.storedMembers
        else { return }
        rememberedPlaces.append((node, Array(url.description.utf8)))
    }

    /// Forgets members that went down or left long ago. Stores their last status, to refuse outdated updates.
    private mutating func forgetOld() {
        let down = configuration.timing.downRetention.wholeNanoseconds
        let left = configuration.timing.leftRetention.wholeNanoseconds
        var slot = table.count - 1
        while slot > GossipMember.ownSlot {
            let record = table.records[slot]
            let age = now.nanoseconds.subtractingClamped(record.since)
            if (record.standing.status == .down && age > down) || (record.standing.status == .left && age > left) {
                forget(slot)
            }
            slot -= 1
        }
    }

    private mutating func forget(_ slot: Int) {
        let known = table.records[slot].knowledge
        if forgotten.count >= 4096 { forgotten.removeAll() }
        forgotten[known.node] = known
        table.remove(slot)
        membersChanged = true
        actions.append(.event(.memberForgotten(known.node)))
    }

    /// Forgets a member that is down or has left, to make room for another one (GS-38).
    /// - Returns: false if all members are present.
    mutating func forgetAbsentMember() -> Bool {
        guard table.presentCount < table.count, let slot = randomMember(where: { !$0.isPresent }) else { return false }
        forget(slot)
        return true
    }

    /// Gives up all flags and tells some members that this node leaves.
    public mutating func leave(at now: Instant) {
        self.now = now
        guard !hasLeft else { return }
        giveUpFlags(.leaving)
        let incarnation = own.standing.incarnation
        table.update(GossipMember.ownSlot) { $0.standing = Standing(.left, incarnation: incarnation) }
        var told: Set<Int> = []
        for _ in 0..<8 {
            guard told.count < 5, let slot = randomMember(where: \.isPresent) else { break }
            guard told.insert(slot).inserted else { continue }
            var delta = GossipMessage.Delta()
            delta.updates = [MemberUpdate(own, after: nil)]
            send(.delta(delta), toMember: slot, isStream: false)
        }
        hasLeft = true
        store()
    }

    // MARK: Sending

    mutating func send(
        _ message: GossipMessage, to target: GossipPacket.Target, answering node: Int32 = 0, isStream: Bool
    ) {
        let mustStream = message.size > configuration.limits.datagramBytes
        let packet = GossipPacket(
            target: target, isStream: isStream || mustStream, message: message, cluster: configuration.cluster,
            sender: configuration.node, answered: node)
        actions.append(.send(packet))
    }

    mutating func send(_ message: GossipMessage, toMember slot: Int, isStream: Bool) {
        let record = table.records[slot]
        guard let url = record.value(GossipKey.url) else { return }
        send(message, to: .member(record.node, url: url), isStream: isStream)
    }
}
