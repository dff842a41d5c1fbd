import BINMessages
import BINNode
import BINReports
import BINWeb
import ClusterProtocol
import ServiceLifecycle
import UnixSignals

extension MemberConfiguration {
    /// Sets whether this node requests the data of a capability when it starts (`syncs`), and whether it provides the
    /// data to other nodes (`serves`).
    mutating func replicate(_ name: String, syncs: Bool, serves: Bool) {
        var capability = CapabilityConfiguration(WireName(name))
        capability.syncsAtStart = syncs
        capability.servesSync = serves
        // A peer that has not noticed the restart of this node answers a sync request only after an announcement.
        capability.isAnnounced = true
        capabilities.removeAll { $0.name == capability.name }
        capabilities.append(capability)
    }
}

/// Runs a cluster member and prints its events. Fails if all other nodes ignore the member.
struct PrintedNode: Service {
    let node: ClusterNode
    let events: AsyncStream<NodeEvent>
    let printer: EventPrinter
    /// The maximum time between attempts to reach a node that is down.
    let retry: Duration

    init(_ node: ClusterNode, _ printer: EventPrinter, retry: Duration) {
        self.node = node
        self.retry = retry
        self.printer = printer
        events = node.events()
    }

    func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await node.run() }
            group.addTask {
                // Waits for several attempts, because servers do not answer while they load their data.
                try await cancelWhenGracefulShutdown { try await Task.sleep(for: retry * 5) }
                let others = await node.snapshot.nodes.filter(\.isEnabled)
                if let first = others.first, others.allSatisfy(\.ignoresMember) {
                    throw SessionError.notReached(.notLinkedBack(first.node))
                }
            }
            group.addTask {
                var strangers: Set<Int32> = []
                for await event in events {
                    if var report = event.event.report {
                        // Adds the hint about `--from` for at most 128 nodes, because a hostile sender can invent any
                        // number of ids.
                        if case .refused(let refusal) = event.event, refusal.reason == .unknownNode,
                            strangers.count < 128, strangers.insert(refusal.node).inserted
                        {
                            report.sentence +=
                                "; name it with --from \(refusal.node)=URL, or admit all nodes with --open"
                        }
                        printer.show(report)
                    }
                    // Stops the node when the reader closes standard output.
                    if printer.isClosed { throw CancellationError() }
                }
            }
            do {
                while try await group.next() != nil {}
            } catch is CancellationError {
                group.cancelAll()
            }
        }
    }
}

struct ReloadedProvisioning: Service {
    let node: ClusterNode
    let membership: MembershipArguments

    func run() async {
        let signals = await UnixSignalsSequence(trapping: .sighup)
        await cancelWhenGracefulShutdown {
            for await _ in signals { await membership.reload(node) }
        }
    }
}
