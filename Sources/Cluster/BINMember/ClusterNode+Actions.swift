import BINCluster
package import BINMessages
package import BINTransport
import BINWire
import Logging
import Metrics
import NIOCore

/// The handler of one capability, together with the counter of its received packets.
final class PacketReceiver: Sendable {
    let name: WireName
    let handler: any CapabilityHandler
    let packets: Counter

    init(name: WireName, handler: any CapabilityHandler, packets: Counter) {
        self.name = name
        self.handler = handler
        self.packets = packets
    }
}

extension ClusterNode {
    /// Carries out all actions that ``member`` requested, including those that it adds during this call.
    package func perform(at now: Instant, answering connection: PacketConnection?) {
        guard !isPerforming else { return }
        isPerforming = true
        defer { isPerforming = false }
        var index = 0
        while index < member.actions.count {
            switch member.actions[index] {
            case .deliver(let delivery): deliver(delivery, on: delivery.wasHeld ? nil : connection)
            case .applySync(let part): apply(part, on: connection)
            case .send(_, let node):
                let packets = packets(to: node, from: index)
                transmit(packets, to: node)
                index += packets.count - 1
            case .answer(let bytes, _):
                if let connection { tasks.start { try? await connection.send(bytes) } }
            case .sendOverBridge(let bytes, let urls): transmitOverBridge(bytes, urls)
            case .provideSync(let offer): tasks.start { await self.serve(offer) }
            case .runCommand(let command, let parameters, let node):
                configuration.runCommand?(command.description, parameters, node)
            case .resolve(let node, let url): tasks.start { await self.resolve(node, url) }
            case .event(let event): take(event)
            }
            index += 1
        }
        member.actions.removeAll(keepingCapacity: true)
    }

    private func deliver(_ delivery: Delivery, on connection: PacketConnection?) {
        let name = delivery.capability
        if lastReceiver?.name.isEqual(to: name) != true { lastReceiver = receiver(of: WireName(bytes: name.array)) }
        guard let receiver = lastReceiver else {
            metrics.unhandled.increment()
            return
        }
        receiver.packets.increment()
        receiver.handler.receive(delivery, on: connection)
    }

    private func receiver(of name: WireName) -> PacketReceiver? {
        guard let handler = handlers[name] ?? others else { return nil }
        // All packets for `others` share one counter, because peers can invent any number of capability names.
        return PacketReceiver(name: name, handler: handler, packets: metrics.received(handler.capability))
    }

    private func apply(_ part: SyncPart, on connection: PacketConnection?) {
        guard let handler = handlers[part.capability] ?? others else {
            member.syncRefused(part.capability, at: clock.now)
            return
        }
        let applied = handler.apply(part, on: connection)
        metrics.chunksApplied.increment(by: applied)
        // Reads the clock again, so that the time spent in the handler does not count towards the sync timeout.
        member.syncApplied(part.capability, chunks: applied, at: clock.now)
    }

    /// Returns the packets to `node` that follow each other in the actions, beginning with the action at `index`, up to 64 KiB.
    private func packets(to node: Int32, from index: Int) -> [[UInt8]] {
        var packets: [[UInt8]] = []
        var size = 0
        for action in member.actions[index...] {
            guard case .send(let bytes, node) = action, packets.isEmpty || size + bytes.count <= 1 << 16 else { break }
            packets.append(bytes)
            size += bytes.count
        }
        return packets
    }

    private func transmit(_ packets: [[UInt8]], to node: Int32) {
        guard let url = member.url(of: node) else { return }
        metrics.sent.increment(by: packets.count)
        // The connection sends all packets with one write, which also wakes the receiver only once.
        let bytes = packets.count == 1 ? packets[0] : packets.reduce(into: []) { $0 += $1 }
        if configuration.compression != nil {
            connections.client(to: url)?.peerAccepts(envelopesWith: member.envelopeRouting(to: node))
        }
        let isQueued = connections.offer(bytes, to: url) { client in
            start(client)
            tasks.start { await self.watch(client, of: node) }
        }
        guard !isQueued else { return }
        for receiver in pacing.keys where pacing[receiver]?.route?.hop == node { pacing[receiver]?.route = nil }
        member.sendFailed(to: node, packets: packets, at: clock.now)
    }

    private func transmitOverBridge(_ bytes: [UInt8], _ urls: [BINEndpoint]) {
        metrics.sent.increment()
        _ = urls.contains { connections.offer(bytes, to: $0, run: start) }
    }

    private nonisolated func start(_ client: any StreamClient) { tasks.start { try? await client.run() } }

    /// Tells ``member`` when a connection to `node` opens, fails or ends.
    private func watch(_ client: any StreamClient, of node: Int32) async {
        for await event in client.events {
            switch event {
            case .connected:
                act { $0.connectionOpened(to: node, at: $1) }
                routesChanged()
            case .connectFailed(let reason, _):
                explainClose(by: node)
                if reason == SocketFailure.refusal { member.connectionRefused(by: node) }
                act { $0.sendFailed(to: node, at: $1) }
            case .disconnected(let reason, _, _):
                member.forgetEnvelopes(of: node)
                client.acknowledgeBreak()
                if reason != .shutdown { noteClose(by: node) }
            default: break
            }
        }
    }

    private func take(_ event: ClusterEvent) {
        // Ignores events during the shutdown, because they only report that this node loses its own links.
        guard !isStopped else { return }
        let now = clock.now
        switch event {
        case .pong(let node, let ping, _): confirmed(node, ping)
        case .nodeUp, .nodeDown, .linkChanged, .linkedBack: routesChanged()
        case .nodeRemoved(let node):
            senderConnections[node] = nil
            connections.keep(member.snapshot.nodes.map(\.url))
            routesChanged()
        case .message(let message) where !message.isRequest:
            waits.resume(message.message) { $0 == .reply(message.tag) }
        case .sync(let capability, .requested): (handlers[capability] ?? others)?.syncRequested()
        case .refused(let refusal):
            metrics.refused(refusal)
            configuration.logger.notice(
                "refused", metadata: ["reason": "\(refusal.reason.rawValue)", "node": "\(refusal.node)"])
        default: break
        }
        if let node = event.interruptedNode {
            // A connection from before the break can still deliver old packets, long after newer ones.
            senderConnections[node] = senderConnections[node]?.suffix(1)
            let isOutgoing = if case .linkChanged = event { true } else { false }
            noteBreak(isOutgoing ? .outgoing : member.hasLeft(node) ? .leave : .other, of: node)
        }
        configuration.observer?.note(event)
        metrics.noted(event)
        hub.post(NodeEvent(time: now, event: event))
    }

    private func resolve(_ node: Int32, _ url: BINEndpoint) async {
        guard let address = await url.resolve() else {
            configuration.logger.warning("cannot resolve the host of a node", metadata: ["url": "\(url)"])
            return
        }
        member.resolved(node, to: [IPAddress(address)])
    }
}
