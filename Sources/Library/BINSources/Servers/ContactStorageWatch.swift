import BINManagement
import BINMember
import BINReplica
import Scheduling

/// Keeps the copies of contacts stale while a server keeps them only in a database. It then neither lists nor sends any.
struct ContactStorageWatch: Sendable {
    private let group: ServerGroup
    private let gaps = SharedValue<[String: ClusterGap]>([:])

    /// The pause between two questions. Some modes show only after the first registration.
    private static let pause = Duration.seconds(2)

    init(of group: ServerGroup) { self.group = group }

    /// Runs until the task is cancelled.
    func run(for observers: SourceObservers) async {
        await withDiscardingTaskGroup { tasks in
            for server in group.servers {
                tasks.addTask {
                    repeat { await ask(server) } while (try? await Task.wait(for: Self.pause)) != nil
                }
            }
            while (try? await Task.wait(for: .milliseconds(100))) != nil {
                if let gap = gaps.act({ $0.min { $0.key < $1.key }?.value }) { observers.note(.gap(gap, [.contact])) }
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
