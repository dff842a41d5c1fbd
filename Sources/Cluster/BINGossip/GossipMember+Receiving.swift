public import BINMessages
public import BINWire

extension GossipMember {
    public mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from source: PacketSource, at now: Instant) {
        self.now = now
        do throws(GossipRefusal) {
            let (message, sender) = try open(bytes, header)
            guard sender != configuration.node else {
                // If this node is configured as its own neighbour, it receives its own packets. A packet from any other
                // address shows that another node uses the same ID.
                guard source.address != configuration.url.address else { throw .misrouted }
                actions.append(.event(.identityConflict))
                return
            }
            // A member that is down or has left may return from another address (GS-36).
            if let slot = table.slot(of: sender), table.records[slot].isPresent, !isAtHome(source, slot) {
                throw .wrongAddress
            }
            take(message, from: sender, source, at: now)
        } catch {
            actions.append(.event(.refused(error)))
        }
    }

    private func open(
        _ bytes: RawSpan, _ header: PacketHeader
    ) throws(GossipRefusal) -> (GossipMessage, sender: Int32) {
        guard let packet = try? OpenedPacket(bytes, header), let routing = packet.routing else { throw .malformed }
        guard routing.destinationCluster == nil, routing.cluster == configuration.cluster, routing.source > 0,
            routing.destination == configuration.node || routing.destination == 0
        else { throw .misrouted }
        return (try GossipMessage(packet), routing.source)
    }

    package mutating func take(_ message: GossipMessage, from sender: Int32, _ source: PacketSource, at now: Instant) {
        self.now = now
        guard !hasLeft, sender != configuration.node else { return }
        noteLateness()
        // Any packet shows that its sender is alive, but only heartbeats show how regularly the sender answers.
        if let index = watches.firstIndex(where: { $0.node == sender }) { watches[index].heard(at: now.nanoseconds) }
        let origin = Origin(node: sender, source: source)
        switch message {
        case .summary(let ranges): takeSummary(ranges, origin)
        case .digest(let ranges, let members): takeDigest(ranges: ranges, members: members, origin)
        case .delta(let delta) where delta.isOfTables: takeTables(delta, origin)
        case .delta(let delta): takeDelta(delta, origin)
        case .heartbeatRequest(let request): take(request, origin)
        case .heartbeat(let heartbeat): take(heartbeat, origin)
        case .probeRequest(let request): take(request, origin)
        case .probeResult(let result): take(result)
        case .leaseRequest(let sequence, let purpose, let flag, let fence):
            takeLeaseRequest(sequence, purpose, flag, fence, origin)
        case .leaseAnswer(let sequence, let outcome, let flag, let fence):
            takeLeaseAnswer(sequence, outcome, flag, fence, origin)
        }
        finish()
    }
}
