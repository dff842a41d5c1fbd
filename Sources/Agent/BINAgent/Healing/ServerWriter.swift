import BINHealing
import BINMember
import BINSources

/// The only way on which healing sends packets to a server. It takes nothing but a `ServerWrite`.
struct ServerWriter: Sendable {
    let member: MemberSource
    let server: Int32

    /// Sends a few packets at once, and does not wait for the server.
    func pass(_ writes: [ServerWrite]) async {
        let packets = writes.flatMap(\.packets)
        guard !packets.isEmpty else { return }
        await member.withNode { node in for packet in packets { await node.pass(packet, to: server) } }
    }

    /// Sends packets as fast as the server confirms them, and returns when it has confirmed all.
    func deliver(_ writes: [ServerWrite]) async throws {
        let failure = await member.withNode { node -> (any Error)? in
            var packets = writes.flatMap(\.packets)[...]
            do {
                try await node.sendPaced(&packets, to: server)
                try await node.confirmAll(of: server)
                return nil
            } catch {
                await node.abandonTransfer(to: server)
                return error
            }
        }
        if let failure { throw failure }
    }
}
