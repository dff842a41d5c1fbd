import BINCluster
import BINMessages
import BINNode
import BINReplica
import BINStore

/// Copies the registrations and calls of a cluster to a database, until the task is cancelled.
func mirror(_ member: MemberConfiguration, to store: any RecordSink) async throws {
    let pending = PendingRecords()
    let rules = ReplicaConfiguration(release: member.release, seed: .random(in: 0 ... .max))
    let replica = LiveReplica(rules) { replica, changes in pending.append(changes, of: replica) }
    let mirror = Mirror(to: store, pending: pending, of: replica)
    let node = try ClusterNode(ClusterNode.Configuration(member: member), handlers: replica.handlers)
    let events = node.events()
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await node.run() }
        group.addTask { await replica.run() }
        group.addTask { await mirror.run() }
        for await event in events {
            guard case .sync(let capability, .finished) = event.event else { continue }
            // The mirror now deletes the records of an earlier run that the cluster no longer has.
            mirror.synced(capability == "usrloc-contact-repl" ? .contacts : .dialogs)
        }
        // The node has stopped. If it could not listen, this throws the reason.
        try await group.next()
        group.cancelAll()
    }
}
