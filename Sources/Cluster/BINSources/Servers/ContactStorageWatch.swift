import BINManagement
import BINMember
import BINReplica
import Scheduling

/// Keeps the copies of contacts stale while a server keeps them only in a database. It then neither lists nor sends any.
struct ContactStorageWatch: Sendable {
    private let group: ServerGroup
    private let gaps = SharedValue<[String: ClusterGap]>([:])

    init(of group: ServerGroup) { self.group = group }

    /// The gap that lasts, if there is one.
    var events: [SourceEvent] { gaps.act { $0.min { $0.key < $1.key } }.map { [.gap($0.value, [.contact])] } ?? [] }

    /// Asks each server until it has shown a contact. Some modes show only after the first registration.
    func run() async {
        await withDiscardingTaskGroup { tasks in
            for server in group.servers {
                tasks.addTask {
                    await withBlockingThread {
                        repeat {
                            await ask(server)
                            if server.hasShownContacts { return }
                        } while (try? await Task.wait(for: Polling.otherServer)) != nil
                    }
                }
            }
        }
    }

    private func ask(_ server: Server) async {
        do {
            let gap = try await server.obstacleToListingContacts(within: group.timeout).map {
                ClusterGap("cannot read the contacts of \(server.name): \($0)", node: server.id)
            }
            gaps.act { $0[server.name] = gap }
        } catch {
            // The poll reports a server that does not answer. Its latest answer counts until the next one.
        }
    }
}
