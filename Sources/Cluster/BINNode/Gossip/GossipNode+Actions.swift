import BINGossip
package import BINMessages
package import BINTransport
import BINWire
import Logging
import NIOCore
import Scheduling

/// An action that the ``BINGossip/GossipMember`` requested.
struct GossipStep: Sendable {
    var action: GossipAction
    var time: Instant
    /// The connection for answers; nil if no received packet caused the action.
    var connection: PacketConnection?
}

/// The cached result of a host name lookup, and when it expires.
struct ResolvedHost {
    var address: SocketAddress?
    var until: Int64
}

extension GossipNode {
    /// Returns the actions that the member requested, and removes them from the member.
    func takeActions() -> [GossipAction] { exchange(&member.actions, with: []) }

    /// Performs the requested actions, except for those that must wait for the memory file.
    package func perform(at now: Instant, answering connection: PacketConnection?) {
        awaitPush()
        tellTableChanges()
        for action in takeActions() {
            let step = GossipStep(action: action, time: now, connection: connection)
            if !holds(step) { perform(step) }
        }
    }

    /// Ticks as soon as a push is due. ``keepTime()`` alone can be 100 ms late.
    private func awaitPush() {
        let due = member.nextPush
        guard due < awaitedPush else { return }
        awaitedPush = due
        tasks.start { await self.push(at: due) }
    }

    private func push(at due: Int64) async {
        try? await Task.wait(until: clock.moment(due))
        guard awaitedPush == due, !isStopped else { return }
        awaitedPush = .max
        act { $0.tick(at: $1) }
    }

    func perform(_ step: GossipStep) {
        switch step.action {
        case .store(let bytes): remember(bytes)
        case .send(let packet): tasks.start { await self.transmit(packet, answering: step.connection) }
        case .event(let event): take(event, step.time)
        }
    }

    // MARK: Sending

    /// Sends a packet. Ignores errors, because a later gossip round makes up for lost packets (GS-4).
    func transmit(_ packet: GossipPacket, answering connection: PacketConnection?) async {
        // A lease must be in the memory file before it is sent. Otherwise, a restarted node would forget it (GS-34).
        if disk.failure != nil, packet.isLease { return }
        do throws(WireError) {
            for bytes in try encode(packet) { await transmit(bytes, of: packet, answering: connection) }
        } catch {
            configuration.logger.error("cannot encode a packet", metadata: ["reason": "\(error)"])
        }
    }

    private func transmit(_ bytes: [UInt8], of packet: GossipPacket, answering connection: PacketConnection?) async {
        let peer: String
        var isStream = packet.isStream
        switch packet.target {
        case .source:
            guard let connection else { return }
            isStream = connection.transport != .udp
            peer = connection.peer
            try? await connection.send(bytes)
        case .member(_, let text):
            guard let url = BINEndpoint(nodeURL: String(decoding: text, as: UTF8.self)) else { return }
            peer = url.description
            isStream = await send(bytes, to: url, isStream: isStream)
        case .neighbour(let url):
            peer = url.description
            isStream = await send(bytes, to: url, isStream: isStream)
        }
        note(
            GossipTraffic(
                time: clock.now, isSent: true, kind: packet.kind, peer: peer, bytes: bytes.count, isStream: isStream))
    }

    /// Returns the encoded packet; while keys are being introduced, twice: unencrypted and encrypted (GS-47).
    private func encode(_ packet: GossipPacket) throws(WireError) -> [[UInt8]] {
        var encrypted: [[UInt8]] = []
        #if Sodium
            if let bytes = try seal?.seal(packet, at: clock.now) {
                encrypted = [bytes]
                guard configuration.acceptsUnencrypted, !encryptingNodes.contains(packet.destination) else {
                    return encrypted
                }
            }
        #endif
        // The source address of a request may be forged, so the answer is one packet only (GS-3).
        if case .source = packet.target { encrypted = [] }
        var writer = PacketWriter()
        try packet.encode(into: &writer)
        return [writer.copyBytes()] + encrypted
    }

    /// - Parameter isStream: whether to use TCP. Has no effect if this node or the receiver requires TLS.
    /// - Returns: whether the packet was sent over TCP or TLS.
    private func send(_ bytes: [UInt8], to url: BINEndpoint, isStream: Bool) async -> Bool {
        if isStream || url.transport == .bins || configuration.member.url.transport == .bins {
            connections.offer(bytes, to: url, run: start)
            return true
        }
        if let datagrams, let address = await address(of: url) { try? await datagrams.send(bytes, to: address) }
        return false
    }

    nonisolated func start(_ client: any StreamClient) {
        tasks.start { try? await client.run() }
        tasks.start { [connectionEvents] in
            for await _ in client.events { connectionEvents.ring() }
            connectionEvents.ring()
        }
    }

    /// Returns the UDP address of a node. Caches resolved host names for one minute, and failed look-ups for 5 seconds.
    private func address(of url: BINEndpoint) async -> SocketAddress? {
        let now = clock.now
        if let known = resolved[url], known.until > now.nanoseconds { return known.address }
        let address = url.address != nil ? try? SocketAddress(ipAddress: url.host, port: url.port) : await url.resolve()
        if resolved.count >= 32_768 { resolved = [:] }
        let lifetime: Duration = url.address != nil ? .seconds(86_400) : .seconds(address == nil ? 5 : 60)
        resolved[url] = ResolvedHost(address: address, until: now.advanced(by: lifetime).nanoseconds)
        if address == nil {
            configuration.logger.warning("cannot resolve the host of a node", metadata: ["url": "\(url)"])
        }
        return address
    }

    // MARK: Reports

    /// Counts a packet and reports it to readers of ``packets()``.
    func note(_ packet: GossipTraffic) {
        metrics.note(packet)
        traffic.post(packet)
    }

    func take(_ event: GossipEvent, _ time: Instant) {
        switch event {
        case .refused(let refusal):
            metrics.note(refusal)
            // Reports each kind of refusal at most once per second, because peers can cause any number of them.
            if let last = refusalsReported[refusal], time < last.advanced(by: .seconds(1)) { return }
            refusalsReported[refusal] = time
        case .identityConflict: configuration.logger.warning("another node seems to have this node's id")
        case .stateChanged(let node, let keys): tellChanges(of: node, keys)
        case .acquired(let flag, let fence):
            configuration.logger.info("acquired", metadata: ["flag": "\(flag)", "fence": "\(fence)"])
        case .lost(let flag, let reason):
            configuration.logger.info("lost", metadata: ["flag": "\(flag)", "reason": "\(reason)"])
        case .joined, .memberUp, .memberDown, .memberLeft, .memberSuspected, .memberForgotten: break
        }
        metrics.note(members: member.countByStatus, owned: member.ownedCount)
        hub.post(GossipNodeEvent(time: time, event: event))
    }

    private func tellTableChanges() {
        for (node, key) in member.takeTableChanges() where tableChanges.hasReaders {
            let value = member.sharedKeys(of: node, named: key, at: clock.now).last?.value
            tableChanges.post(GossipStateChange(node: node, key: key, value: value))
        }
    }

    func tellChanges(of node: Int32, _ keys: [[UInt8]]) {
        guard changes.hasReaders else { return }
        for key in keys where key != GossipKey.table {
            changes.post(GossipStateChange(node: node, key: key, value: member.value(key, of: node)))
        }
    }
}
