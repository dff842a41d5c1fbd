import BINCluster
package import BINMember
import BINMessages
package import BINRelay
import BINReplica
import Logging
import Scheduling
import ServiceLifecycle

/// A ``BINRelay/Relay`` with a cluster node: it translates contacts between servers of different releases.
///
/// Run the relay and its ``node`` at the same time, for example in one `ServiceGroup`.
package final class RelayNode: Service {
    package let node: ClusterNode
    private let relay: SharedRelay
    private let otherRelays: Set<Int32>
    private let events: AsyncStream<NodeEvent>
    private let hub = NodeEvents<RelayEvent>()
    private let metrics = RelayMetrics()
    private let logger: Logger

    private static let ownCapability = WireName(Relay.capability)

    /// Creates a relay for the servers in `configuration`. Their releases may change while the relay runs.
    /// - Parameters:
    ///   - flags: the branch flags in the order of their bits; nil to learn the order from the contacts.
    ///   - relays: the nodes that are relays, too.
    ///   - detectsReleases: whether to derive the releases of the servers from their packets.
    /// - Throws: see ``ClusterNode/init(_:handlers:others:)``.
    package init(
        _ configuration: ClusterNode.Configuration, flags: [String]?, relays: Set<Int32> = [],
        detectsReleases: Bool = false
    ) throws {
        var configuration = configuration
        let member = configuration.member
        // Not announced, because servers share the pings of phones among all nodes that announce this capability.
        let subjects = RelayAction.Subject.allCases.map { subject in
            var capability = CapabilityConfiguration(WireName(subject.capability))
            // While records are read, the relay must go on translating.
            (capability.delaysLivePackets, capability.repeatsSyncs) = (false, false)
            return capability
        }
        var own = CapabilityConfiguration(RelayNode.ownCapability)
        own.isAnnounced = true
        own.servesSync = true
        configuration.member.capabilities = subjects + [own]
        configuration.member.allowsMisreading = true
        // A request that gets no answer fails after this time.
        configuration.member.timing.syncTimeout = .seconds(5)
        logger = configuration.logger
        otherRelays = relays
        var settings = Relay.Configuration(cluster: member.cluster, node: member.node, seed: .random(in: 0 ... .max))
        settings.flags = flags
        settings.detectsReleases = detectsReleases
        relay = SharedRelay(settings)
        configuration.report(to: relay)
        node = try ClusterNode(configuration, handlers: relay.handlers)
        events = node.events()
    }

    /// Returns a new stream of the events that happen after this call.
    package func relayEvents() -> AsyncStream<RelayEvent> { hub.stream() }

    package var status: RelayStatus { relay.act { $0.status(at: $1) } }

    /// Why the records of the relay may be wrong; nil if they are current.
    package var problem: String? {
        relay.act { relay, _ in relay.gap?.reason ?? (relay.isComplete ? nil : "\(RelayStatus.Obstacle.incomplete)") }
    }

    /// Runs until the task is cancelled or a graceful shutdown begins.
    package func run() async {
        await node.setSynced(RelayNode.ownCapability, false)
        await updateNodes()
        await withDiscardingTaskGroup { group in
            group.addTask { await self.followEvents() }
            group.addTask { await self.performActions() }
            await cancelWhenGracefulShutdown { await self.keepTime() }
            relay.stop()
            hub.finish()
            group.cancelAll()
        }
    }

    private func keepTime() async {
        while !Task.isCancelled {
            for _ in 0..<5 {
                relay.act { $0.tick(at: $1) }
                try? await Task.wait(for: .milliseconds(200))
            }
            await updateNodes()
            metrics.record(status)
        }
    }

    /// Tells the relay which servers the cluster has, and which releases they run.
    private func updateNodes() async {
        let servers = await node.snapshot.nodes.filter { $0.isEnabled && !otherRelays.contains($0.node) }
        let releases = Dictionary(servers.map { ($0.node, $0.release) }) { $1 }
        relay.act { relay, _ in relay.setNodes(releases) }
    }

    /// Tells the relay what happens in the cluster.
    private func followEvents() async {
        for await event in events {
            switch event.event {
            case .nodeUp(let id):
                await updateNodes()
                relay.act { $0.reachabilityChanged(of: id, isReachable: true, at: $1) }
            case .nodeDown(let id):
                // These packets would undo later changes when the node returns.
                await node.abandonTransfer(to: id)
                relay.act { $0.reachabilityChanged(of: id, isReachable: false, at: $1) }
            case .refused(let refusal) where refusal.reason == .unknownNode:
                relay.act { $0.strangerHeard(refusal.node, at: $1) }
            case .capabilityChanged(let id, RelayNode.ownCapability, let isSynced):
                relay.act { $0.relayChanged(id, isComplete: isSynced, at: $1) }
            case .capabilityChanged(let id, let name, let isSynced):
                guard let subject = RelayAction.Subject(rawValue: name.description) else { continue }
                relay.act { $0.syncStateChanged(of: id, subject, isSynced: isSynced, at: $1) }
            case .sync(let name, let step):
                guard let subject = RelayAction.Subject(rawValue: name.description) else { continue }
                switch step {
                case .finished(let id?, _): endReading(subject, from: id, isComplete: true)
                case .failed(let id, _): endReading(subject, from: id, isComplete: false)
                default: break
                }
            default: break
            }
        }
    }

    private func performActions() async {
        await withDiscardingTaskGroup { group in
            for await action in relay.actions {
                switch action {
                case .deliver(let id): group.addTask { await self.deliver(to: id) }
                case .read(let subject, let id): group.addTask { await self.read(subject, from: id) }
                case .push(let subject, let id):
                    group.addTask {
                        let isComplete = await self.node.push(WireName(subject.capability), to: id)
                        self.relay.act { $0.pushEnded(subject, to: id, isComplete: isComplete, at: $1) }
                    }
                case .announce(let isComplete): await node.setSynced(RelayNode.ownCapability, isComplete)
                case .event(let event): hub.post(event)
                }
            }
            group.cancelAll()
        }
    }

    private func read(_ subject: RelayAction.Subject, from id: Int32) async {
        do throws(NodeError) {
            // Before, a server refuses the request, because this node does not announce the capability.
            try await node.waitUntilLinkedBack(id, .seconds(5))
            guard relay.act({ relay, _ in relay.donor(of: subject) }) == id else { return }
            guard await node.requestSyncNow(WireName(subject.capability), from: id) else { throw .notReached(id) }
        } catch {
            endReading(subject, from: id, isComplete: false)
        }
    }

    private func endReading(_ subject: RelayAction.Subject, from id: Int32, isComplete: Bool) {
        relay.act { if $0.donor(of: subject) == id { $0.readingEnded(subject, isComplete: isComplete, at: $1) } }
    }

    /// Sends the waiting packets of a node, no faster than the node reads them.
    private func deliver(to id: Int32) async {
        while let packet = relay.act({ $0.nextPacket(for: id, at: $1) }) {
            do throws(NodeError) {
                try await node.sendPaced(packet, to: id)
            } catch {
                logger.notice("cannot send contacts", metadata: ["node": "\(id)", "reason": "\(error)"])
                await node.abandonTransfer(to: id)
                relay.act { $0.deliveryFailed(to: id, at: $1) }
            }
        }
    }
}
