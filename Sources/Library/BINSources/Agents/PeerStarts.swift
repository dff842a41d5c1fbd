import BINManagement
import BINMember
import BINMessages
import BINTransport
import BINWire
import ManagementProtocol
import Scheduling

/// Tells each peer of the local server, when it starts, that this server has a link to the loopback node (GU-13).
///
/// The agent of that peer may not run yet, as after a reboot.
final class PeerStarts: Sendable {
    /// The peers to which the server has no link.
    private let absent = SharedValue<[Int32: BINEndpoint]>([:])
    private let changes = Alarm()

    /// Takes the latest listing of the local server.
    func note(_ listing: ClusterListing, beside row: LoopbackRow) {
        let isSeenByPeers = listing.reactsToNewNodes && listing.peers[row.node]?.link == .up
        let peers = listing.peers.filter { isSeenByPeers && $0 != row.node && $1.isEnabled && $1.link != .up }
        absent.act { $0 = peers.compactMapValues(\.url) }
        if !peers.isEmpty { changes.ring() }
    }

    /// Watches the absent peers until the task is cancelled.
    /// - Parameter tell: sends the notice to a peer that has just begun to listen.
    func run(tell: @escaping @Sendable (BINEndpoint) async -> Void) async {
        let watched = SharedValue<Set<Int32>>([])
        await withDiscardingTaskGroup { tasks in
            while (try? await changes.wait()) != nil {
                for peer in absent.act({ $0 }).keys.sorted() where watched.act({ $0.insert(peer).inserted }) {
                    tasks.addTask {
                        await self.watch(peer, tell)
                        watched.act { _ = $0.remove(peer) }
                    }
                }
            }
        }
    }

    private func watch(_ peer: Int32, _ tell: (BINEndpoint) async -> Void) async {
        // A refusal tells a start from the end of a partition.
        var hasRefused = false
        while let url = absent.act({ $0[peer] }) {
            var pause = Polling.serverStart
            do {
                try await Current.network.probe(url, within: Polling.serverStart * 2)
                if hasRefused { await tell(url) }
                (hasRefused, pause) = (false, Polling.otherServer)
            } catch {
                hasRefused = hasRefused || SocketFailure(error).isRefused
            }
            guard (try? await Task.wait(for: pause)) != nil else { return }
        }
    }
}
