import BINMember
import BINSources
import BINTransport
import BINWire
import ManagementProtocol
import Scheduling

/// Tells each peer of the local server, when it starts, that this server has a link to the loopback node (GU-13).
///
/// The agent of that peer may not run yet, as after a reboot.
final class PeerStarts: Sendable {
    private struct State {
        /// The peers that would learn of the loopback node from the local server.
        var peers: [Int32: ClusterListing.Peer] = [:]
        /// The peers with a working connection; nil if the sockets are unknown.
        var connected: Set<Int32>?

        /// The peers that may not run. A server calls a link up for seconds after its end, or for good (CL-88).
        var absent: Set<Int32> { Set(peers.filter { $1.link != .up || connected?.contains($0) == false }.keys) }
    }

    private let state = SharedValue(State())
    private let changes = Alarm()

    /// Takes the latest listing of the local server.
    func note(_ listing: ClusterListing, beside row: LoopbackNode) {
        let isSeenByPeers = listing.reactsToNewNodes && listing.peers[row.node]?.link == .up
        update { $0.peers = listing.peers.filter { isSeenByPeers && $0 != row.node && $1.isEnabled } }
    }

    /// Takes the connections of the local server.
    func note(_ sockets: [Int32: PeerSockets]) {
        update { $0.connected = Set(sockets.filter { !$1.ports.isEmpty && $1.blockedBytes == 0 }.keys) }
    }

    private func update(_ change: (inout State) -> Void) {
        state.act { change(&$0) }
        if !state.act({ $0.absent.isEmpty }) { changes.ring() }
    }

    /// Watches the absent peers until the task is cancelled.
    /// - Parameter tell: sends the notice to a peer that has just begun to listen.
    func run(tell: @escaping @Sendable (BINEndpoint) async -> Void) async {
        let watched = SharedValue<Set<Int32>>([])
        await withDiscardingTaskGroup { tasks in
            while (try? await changes.wait()) != nil {
                for peer in state.act({ $0.absent }).sorted() where watched.act({ $0.insert(peer).inserted }) {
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
        while let url = state.act({ hasRefused || $0.absent.contains(peer) ? $0.peers[peer]?.url : nil }) {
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
