import BINCluster
import BINMember
import BINMessages
import BINReplica
import BINSources
import BINWire
import Scheduling

extension Publisher {
    /// Checks a count, and adds it to those that are repeated.
    func admit(_ count: OwnCount) async throws(ClusterError) {
        try requireServer(of: count.kind, among: receivers(of: count.kind))
        // Every release accepts the length that 3.4 does.
        _ = try OwnCounts.packets(of: [count], Release(3, 4, 0), own)
        if counts.act({ $0[count.key] == nil }) { try await check(count) }
        if let error = counts.act({ $0.set(count) }) { throw error }
    }

    /// Sends admitted counts of one kind, and waits until the servers have confirmed them.
    func send(_ admitted: [OwnCount]) async throws(ClusterError) {
        guard let kind = admitted.first?.kind else { return }
        await keep(admitted, of: kind, on: node)
        try await deliver(to: receivers(of: kind), skipsDown: true) {
            try await self.send(admitted, to: $0, on: self.node)
        }
    }

    private func check(_ count: OwnCount) async throws(ClusterError) {
        if case .pipe(let pipe) = count {
            let known = follower.act { $0.replica.pipes.record(of: pipe.name, at: $0.replica.time)?.algorithm }
            guard let known, known != pipe.algorithm else { return }
            throw ClusterError(.refused, "the pipe '\(pipe.name)' has the algorithm \(known), not \(pipe.algorithm)")
        }
        guard case .profile(let profile) = count else { return }
        // Only a server that was heard for a while has shown all its profiles.
        try await follower.answer(.profile, within: options.timeout) { _ in }
        for peer in source.roster.servers(of: CapabilityName.profiles) where peer.isLinked {
            let reason: String
            switch source.crashGuard(of: peer.id).verdict(onProfile: profile.profile, hasValue: profile.value != nil) {
            case .harmless: continue
            case .refused(let text): reason = text
            case .unknown(let name): reason = "the server shares no profile '\(name)' without values"
            }
            throw ClusterError(.refused, "the count is refused for node \(peer.id): \(reason)", nodes: [peer.id])
        }
    }

    // The following functions read the latest counts on the actor of the node, so that no older one is sent later.

    private func latest(of given: [OwnCount]) -> [OwnCount] { counts.act { all in given.map { all[$0.key] ?? $0 } } }

    private func keep(_ given: [OwnCount], of kind: ClusterRecord.Kind, on node: isolated ClusterNode) {
        keep(latest(of: given), of: kind)
    }

    private func send(_ given: [OwnCount], to receiver: Receiver, on node: isolated ClusterNode) async throws {
        let id = receiver.peer.id
        try await node.makeRoom(for: id)
        for packet in packets(of: latest(of: given), for: receiver) {
            try node.send(packet, to: id)
            // The next round replaces a packet that is lost.
            node.noteSent(nil, to: id)
        }
        try await node.confirmAll(of: id)
    }

    /// Repeats the counts until the task is cancelled.
    func repeatCounts() async {
        while (try? await Task.wait(for: .milliseconds(500))) != nil { await sendRound(on: node) }
    }

    func sendRound(on node: isolated ClusterNode) {
        for (kind, counts) in Dictionary(grouping: counts.act { $0.round() }, by: \.kind) {
            keep(counts, of: kind)
            let neighbours = receivers(of: kind).filter(\.peer.isNeighbour)
            for receiver in neighbours {
                for packet in packets(of: counts, for: receiver) { try? node.send(packet, to: receiver.peer.id) }
            }
            signalGuests(except: neighbours.map(\.peer.id), on: node) {
                try? OwnCounts.packets(of: Array(counts.prefix(1)), .newest, $0).first
            }
        }
    }

    private func keep(_ counts: [OwnCount], of kind: ClusterRecord.Kind) {
        let packets = (try? OwnCounts.packets(of: counts, .newest, own)) ?? []
        follower.act { $0.receive(own: packets, of: kind, from: own.source, in: .newest) }
    }

    /// Leaves out counts that could crash the receiver (DL-36). It may have restarted with other profiles.
    private func packets(of counts: [OwnCount], for receiver: Receiver) -> [[UInt8]] {
        let crashGuard = source.crashGuard(of: receiver.peer.id)
        let harmless = counts.filter { count in
            guard receiver.peer.isServer, case .profile(let count) = count else { return true }
            return crashGuard.verdict(onProfile: count.profile, hasValue: count.value != nil) == .harmless
        }
        return OwnCounts.runs(of: harmless, isShared: crashGuard.isShared).flatMap {
            (try? OwnCounts.packets(of: $0, receiver.release, receiver.routing)) ?? []
        }
    }
}
