import BINCluster
package import BINEvents
import BINMessages
package import BINNode
import BINReplica
package import BINStore
import ServiceLifecycle

/// Runs a mirror beside its cluster member: ends syncs, restores contacts and reports the progress.
package struct MirrorSession: Service {
    /// The mirror; nil with `--to memory:`.
    let mirror: Mirror?
    let replica: LiveReplica
    let node: ClusterNode
    /// Whether to send the stored contacts to the cluster after the first sync.
    let restores: Bool
    let events: AsyncStream<NodeEvent>
    let printer: any EventOutput

    /// The kinds of records that a sync contains, each with its capability.
    package static let capabilities: [(kind: RecordKind, name: String)] = [
        (.contacts, CapabilityName.contacts), (.dialogs, CapabilityName.dialogs),
    ]

    package init(mirror: Mirror?, replica: LiveReplica, node: ClusterNode, restores: Bool, printer: any EventOutput) {
        self.mirror = mirror
        self.replica = replica
        self.node = node
        self.restores = restores
        self.printer = printer
        events = node.events()
    }

    package func run() async throws {
        await withDiscardingTaskGroup { group in
            group.addTask { await cancelWhenGracefulShutdown { await mirror?.run() } }
            group.addTask {
                await cancelWhenGracefulShutdown {
                    var restores = restores
                    for await event in events {
                        guard case .sync(let name, .finished) = event.event,
                            let kind = Self.capabilities.first(where: { $0.name == name.description })?.kind
                        else { continue }
                        if restores, kind == .contacts {
                            // The end of the sync would delete the contacts that were not restored.
                            guard await restore() else { continue }
                            restores = false
                        }
                        mirror?.synced(kind)
                    }
                }
            }
            group.addTask {
                await cancelWhenGracefulShutdown {
                    let metrics = MirrorMetrics()
                    var last = (Mirror.Status(), UInt64(0))
                    while !Task.isCancelled {
                        try? await Task.sleep(for: .seconds(1))
                        let status = mirror?.currentStatus ?? Mirror.Status()
                        let (counts, sequence) = replica.read { (MirroredCounts($0), $0.sequence) }
                        guard (status, sequence) != last else { continue }
                        metrics.record(status, counts)
                        last = (status, sequence)
                        printer.show(EventReport(status, counts))
                    }
                }
            }
        }
    }

    /// Returns false if the stored contacts cannot be read.
    private func restore() async -> Bool {
        do throws(StoreFailure) {
            let contacts = try await mirror?.storedContacts(at: replica.now.seconds) ?? []
            let restored = await replica.restore(contacts, over: node)
            printer.complain(
                "\(restored.count - restored.refused) contacts restored on \(restored.nodes) nodes"
                    + (restored.refused > 0 ? "; \(restored.refused) cannot be replicated by this release" : ""))
            for (node, failure) in restored.failures.sorted(by: { $0.key < $1.key }) {
                printer.complain("node \(node) did not get all contacts: \(failure)")
            }
            return true
        } catch {
            printer.complain("cannot restore the contacts: \(error); they stay in the store")
            return false
        }
    }
}
