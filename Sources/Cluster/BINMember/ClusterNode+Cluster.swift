package import BINCluster
public import BINMessages
package import BINWire
import Logging
import Scheduling

extension ClusterNode {
    // MARK: Script messages

    /// Sends a message to the OpenSIPS script of another node and returns the reply.
    public func request(
        _ message: [UInt8], of node: Int32, within timeout: Duration = .seconds(5)
    ) async throws(NodeError) -> [UInt8] {
        let start = clock.now
        // Waits until the other node has a link to this one, over which it can reply. After half of the timeout, sends
        // the request anyway: the reply may come through other nodes.
        if member.nextHop(to: node) != nil {
            do { try await waitUntilLinkedBack(node, timeout / 2) } catch .notLinkedBack {}
        }
        let tag = newTag()
        try sendMessage(message, tag: tag, isRequest: true, to: node)
        let left = timeout - .nanoseconds(clock.now.nanoseconds - start.nanoseconds)
        return try await wait(for: .reply(tag), within: left, else: .noReply(node))
    }

    /// Sends a message to the OpenSIPS script of another node, without waiting for a reply.
    /// - Parameter tag: the tag of the request that this message answers; nil to create a new tag.
    public func sendMessage(
        _ message: [UInt8], tag: [UInt8]? = nil, isRequest: Bool, to node: Int32
    ) throws(NodeError) {
        let tag = tag ?? newTag()
        try attempt { member, now throws(SendFailure) in
            try member.sendMessage(message, tag: tag, isRequest: isRequest, to: node)
        }
    }

    /// Returns a new message tag: cluster, node and 24 random characters (Spec/clusterer.md, GENERIC_MSG).
    private func newTag() -> [UInt8] {
        let letters = Array("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789".utf8)
        let random = (0..<24).map { _ in letters[Int.random(in: 0..<letters.count)] }
        return Array("\(configuration.member.cluster)-\(configuration.member.node)-".utf8) + random
    }

    // MARK: Sharing tags

    /// Activates a sharing tag on this node. The node where it was active then deactivates it.
    /// - Throws: ``NodeError/notSent(_:)`` if the OpenSIPS release has no sharing tags, or if this node is disabled.
    public func activate(tag: WireName) throws(NodeError) {
        try attempt { member, now throws(SendFailure) in try member.activate(tag, at: now) }
    }

    /// Deactivates a sharing tag on this node. Other nodes are not told, because the protocol has no message for it.
    public func deactivate(tag: WireName) {
        act { member, _ in member.deactivate(tag) }
    }

    /// Makes another node deactivate a sharing tag. This works even while the link to that node is not up.
    public func deactivate(tag: WireName, on node: Int32) throws(NodeError) {
        try attempt { member, _ throws(SendFailure) in try member.deactivate(tag, on: node) }
    }

    // MARK: Syncs

    /// Requests all data of a capability from another node. ``events()`` reports the progress.
    /// - Parameter donor: the node to ask; nil for any node that the configuration allows.
    /// - Returns: false if this node does not have the capability, or if the release cannot sync it.
    @discardableResult
    public func requestSync(_ capability: WireName, from donor: Int32? = nil) -> Bool {
        act { member, now in member.requestSync(capability, from: donor, at: now) }
    }

    /// Sets whether this node has all data of the capability. If so, other nodes may request a sync from it.
    package func setSynced(_ capability: WireName, _ isSynced: Bool) {
        act { member, now in member.setSynced(capability, isSynced, at: now) }
    }

    package func requestSync(_ capability: WireName, from donor: Int32?, isInsistent: Bool) -> Bool {
        act { member, now in member.requestSync(capability, from: donor, isInsistent: isInsistent, at: now) }
    }

    /// Requests a sync, unless the node cannot give one now.
    package func requestSyncNow(_ capability: WireName, from donor: Int32) -> Bool {
        act { member, now in
            member.requestSync(capability, from: donor, at: now)
            let isAsked = member.snapshot.capabilities.contains { $0.name == capability && $0.donor == donor }
            if !isAsked { member.setSynced(capability, true, at: now) }
            return isAsked
        }
    }

    /// Sends a node all data of a capability unasked. Returns false if that failed.
    package func push(_ capability: WireName, to node: Int32) async -> Bool {
        let offer: SyncOffer? = act { member, now in
            guard (try? member.offerSync(capability, to: node, at: now)) != nil,
                case .provideSync(let offer)? = member.actions.popLast()
            else { return nil }
            return offer
        }
        guard let offer else { return false }
        return await serve(offer)
    }

    /// Sends all data of a capability to a node that requested a sync.
    /// - Returns: whether all data were sent.
    @discardableResult
    func serve(_ offer: SyncOffer) async -> Bool {
        guard let source = await waitForChunks(of: offer) else {
            configuration.logger.warning(
                "cannot serve a sync: the handler has no data",
                metadata: ["capability": "\(offer.capability)", "node": "\(offer.node)"])
            act { member, _ in member.abandonSync(offer) }
            return false
        }
        do throws(NodeError) {
            try await makeRoom(for: offer.node)
            let damagedSyncs = pacing[offer.node]?.damagedSyncs
            while let chunk = source.next() {
                try await makeRoom(for: offer.node)
                guard pacing[offer.node]?.damagedSyncs == damagedSyncs else { throw .notConfirmed(offer.node) }
                let isPacketSent = try provide(chunk, source.dataVersion, offer)
                if isPacketSent {
                    noteSent(nil, to: offer.node)
                    // Lets the actor process received packets between two sync packets.
                    await Task.yield()
                }
            }
            try await makeRoom(for: offer.node)
            guard pacing[offer.node]?.damagedSyncs == damagedSyncs else { throw .notConfirmed(offer.node) }
            try attempt { member, now throws(SendFailure) in try member.endSync(offer, at: now) }
            return true
        } catch {
            configuration.logger.warning(
                "a sync to another node failed",
                metadata: [
                    "capability": "\(offer.capability)", "node": "\(offer.node)", "reason": "\(error)",
                ])
            act { member, _ in member.abandonSync(offer) }
            return false
        }
    }

    /// Returns the data of a sync when they can be sent; nil if the handler has none in time.
    private func waitForChunks(of offer: SyncOffer) async -> SyncChunkSource? {
        let waits = configuration.member.capabilities.contains { $0.name == offer.capability && $0.takesLateRequests }
        // The wait ends before a member repeats its request, so that only one task answers.
        let deadline = TimePoint.now + configuration.member.timing.syncTimeout * 0.9
        // A request can arrive before the direct link is up. Packets on it would overtake those that others forward.
        try? await waitUntilLinked(offer.node, .seconds(3))
        while true {
            if let source = handlers[offer.capability]?.chunks(for: offer.node) { return source }
            guard waits, .now < deadline, (try? await Task.wait(for: .milliseconds(100))) != nil else { return nil }
        }
    }

    /// Adds a chunk to the next sync packet. Returns true if a full packet was sent.
    private func provide(_ chunk: [UInt8], _ dataVersion: Int16, _ offer: SyncOffer) throws(NodeError) -> Bool {
        return try attempt { member, now throws(SendFailure) in
            try member.provide(chunk.span.bytes, dataVersion: dataVersion, to: offer, at: now)
            return !member.actions.isEmpty
        }
    }

    // MARK: Node list

    /// Adds a node to the cluster, or changes its configuration.
    /// - Throws: ``BINCluster/ConfigurationFault`` if the configuration is invalid. The node then stays as it was.
    package func setNode(_ node: NodeConfiguration) throws(ConfigurationFault) {
        try act { member, now throws(ConfigurationFault) in try member.setNode(node, at: now) }
    }

    /// Replaces the configured nodes of the cluster with `nodes`.
    /// - Throws: ``BINCluster/ConfigurationFault`` for the first invalid node.
    package func reload(_ nodes: [NodeConfiguration]) throws(ConfigurationFault) {
        try act { member, now throws(ConfigurationFault) in try member.reload(nodes, at: now) }
    }

    package func setSyncTimeout(_ timeout: Duration) { act { member, _ in member.setSyncTimeout(timeout) } }

    package func setComesUp(_ comesUp: Bool) { act { $0.setComesUp(comesUp, at: $1) } }

    package func askWhoSharesDialogs(_ node: Int32) { act { $0.askWhoSharesDialogs(node, at: $1) } }

    package func unlinkUntilRestart() { act { $0.unlinkUntilRestart(at: $1) } }

    package func note(otherServers: [Int32]) { act { member, _ in member.note(otherServers: otherServers) } }

    /// Tells a starting server on another host that `server` has a link to this member (GU-13).
    /// - Parameter address: the BIN address of `server`. Servers accept packets only from the addresses of their nodes.
    package func sendRouteNotice(through server: Int32, from address: String, to url: BINEndpoint) async {
        await connections.sendOnce(member.routeNotice(through: [server]), from: address, to: url)
    }

    package func note(release: Release, of node: Int32) { act { member, _ in member.note(release: release, of: node) } }

    package func noteListing(of node: Int32, linksBack: Bool, synced: [WireName]) {
        act { member, now in
            member.noteListing(of: node, linksBack: linksBack, at: now)
            member.noteListing(of: node, synced: synced, at: now)
        }
    }

    /// Sends a neighbour a packet of another node as it is.
    package func pass(_ packet: [UInt8], to node: Int32) { act { member, _ in member.pass(packet, to: node) } }

    /// Enables or disables this node. A disabled node sends no packets and ignores received ones.
    package func setEnabled(_ isEnabled: Bool) {
        act { member, now in member.setEnabled(isEnabled, at: now) }
    }
}
