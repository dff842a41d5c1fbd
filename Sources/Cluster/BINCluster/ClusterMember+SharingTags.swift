public import BINMessages
import BINWire

// Sharing tags. The node on which a tag is active does the work that only one node may do (CL-62 to CL-67).

extension ClusterMember {
    /// Activates a sharing tag on this node and tells all nodes. The node on which it was active then deactivates it.
    /// - Throws: ``SendFailure/notInRelease`` before release 3.0, ``SendFailure/disabled`` while this node is disabled.
    public mutating func activate(_ name: WireName, at now: Instant) throws(SendFailure) {
        self.now = now
        guard dialect.layout?.hasSharingTags == true else { throw .notInRelease }
        guard isStarted, isEnabled else { throw .disabled }
        guard (1...WireName.maximumLength).contains(name.bytes.count) else { throw .tooLong }
        tags.add(name, isActive: false)
        guard let tag = tags.index(of: name) else { return }
        tags[tag].holder = nil
        if !tags[tag].isActive {
            tags[tag].isActive = true
            actions.append(.event(.tag(name, .taken)))
        }
        tags[tag].told = [:]
        for index in table.indices { announceTag(tag, to: index) }
    }

    /// Deactivates a sharing tag on this node. Other nodes are not told, because the protocol has no message for it.
    public mutating func deactivate(_ name: WireName) {
        guard let tag = tags.index(of: name) else { return }
        tags.stepDown(tag)
    }

    /// Makes another node deactivate a sharing tag. This works even while the link to that node is not up.
    /// - Throws: ``SendFailure`` if this node is disabled, or if the other node is unknown.
    public mutating func deactivate(_ name: WireName, on id: Int32) throws(SendFailure) {
        guard isStarted, isEnabled else { throw .disabled }
        guard let index = table.index(of: id) else { throw .unknownNode }
        var message = SharingTagActive()
        var texts = TextArena()
        message.tag = texts.add(name.bytes)
        guard let bytes = packet(message, texts: texts.bytes, for: table[index].dialect, destination: id) else {
            throw .notInRelease
        }
        actions.append(.send(bytes, to: id))
    }

    /// Returns whether a sharing tag is active on this node.
    public func isActive(_ name: WireName) -> Bool { tags.isActive(name) }

    private mutating func announceTag(_ tag: Int, to index: Int) {
        let id = table[index].id
        var message = SharingTagActive()
        var texts = TextArena()
        message.tag = texts.add(tags[tag].name.bytes)
        guard sendExtra(message, texts: texts.bytes, to: index) else { return }
        tags[tag].told[id] = now.nanoseconds
        tags[tag].unconfirmed.insert(id)
    }

    /// Announces this node's active tags to a node that became reachable. Configured tags are always announced, other
    /// tags only if the node does not know them yet.
    mutating func announcePendingTags(to index: Int) {
        let id = table[index].id
        for tag in tags.indices where tags[tag].isActive {
            let toldAt = tags[tag].told[id]
            guard toldAt == nil || tags[tag].isConfigured && toldAt != now.nanoseconds else { continue }
            announceTag(tag, to: index)
        }
    }

    /// Marks all tag announcements to a node as confirmed, because the node answered a later PING.
    mutating func tagsConfirmed(by id: Int32) {
        for tag in tags.indices { tags[tag].unconfirmed.remove(id) }
    }

    /// After a link went down, marks the tag announcements that the node did not confirm, so that they are repeated.
    mutating func tagsUnconfirmed(at id: Int32) {
        for tag in tags.indices where tags[tag].isActive {
            guard tags[tag].unconfirmed.remove(id) else { continue }
            tags[tag].told[id] = nil
            actions.append(.event(.tag(tags[tag].name, .unconfirmed(at: id))))
        }
    }

    mutating func takeTag(_ message: SharingTagActive, _ index: Int, _ packet: RawSpan) throws(Refusal) {
        let id = table[index].id
        guard (1...WireName.maximumLength).contains(Int(message.tag.length)),
            let bytes = try? message.tag.bytes(in: packet)
        else { throw Refusal(.badName, node: id) }
        let name = WireName(bytes: bytes.array)
        guard let tag = tags.index(of: name) else {
            guard tags.count < configuration.limits.tags else { throw Refusal(.tooManyTags, node: id) }
            tags.add(name, isActive: false)
            if let tag = tags.index(of: name) { tags[tag].holder = id }
            actions.append(.event(.tag(name, .announced(by: id))))
            return
        }
        guard tags[tag].isActive else {
            // Servers repeat the announcement for each new link. Only the first one is reported.
            if tags[tag].holder != id { actions.append(.event(.tag(name, .announced(by: id)))) }
            tags[tag].holder = id
            return
        }
        guard configuration.permissions.yieldsTags else {
            guard tags[tag].glareLimit.allows(at: now) else { throw Refusal(.rateLimited, node: id) }
            actions.append(.event(.tag(name, .doubled(with: id))))
            throw Refusal(.notPermitted, node: id)
        }
        // Both nodes have activated the tag. This counts as simultaneous if this node announced the tag to the other
        // node recently, or has not announced it yet.
        let window = configuration.timing.glareWindow.wholeNanoseconds
        let hasCrossed = tags[tag].told[id].map { now.nanoseconds.adding(-$0) <= window } ?? true
        guard hasCrossed else {
            tags.stepDown(tag)
            tags[tag].holder = id
            actions.append(.event(.tag(name, .moved(to: id))))
            return
        }
        // If both nodes deactivated the tag, as OpenSIPS does (CL-64), it would be active on neither. So this node
        // keeps the tag and announces it again. If both nodes do so, the node with the lower ID waits longer. The
        // other node then deactivates the tag, because the late announcement no longer counts as simultaneous.
        let isNew = tags[tag].repeatAt == .max
        let pause = configuration.node < id ? window.multiplied(by: 3) : window / 2
        tags[tag].repeatAt = Swift.min(tags[tag].repeatAt, now.nanoseconds.adding(pause))
        if isNew { actions.append(.event(.tag(name, .kept(against: id)))) }
    }

    /// Repeats due announcements of tags that two nodes activated at the same time.
    mutating func repeatTags() {
        for tag in tags.indices where tags[tag].repeatAt <= now.nanoseconds {
            tags[tag].repeatAt = .max
            for index in table.indices { announceTag(tag, to: index) }
        }
    }
}
