import AgentProtocol
import BINGossip
import BINMember
import BINNode
import BINTransport
import BINWeb
import BINWire
import Scheduling

/// The requests and answers between agents, over the connections and with the keys of their gossip.
final class AgentLink: Sendable {
    typealias Content = AgentMessage.Content
    private typealias Request = (message: AgentMessage, connection: PacketConnection)

    struct Peer: Hashable, Sendable {
        let node: Int32
        let url: BINEndpoint
    }

    /// The reason why an agent gave no answer, as a phrase after "because".
    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    /// The key with which a member that votes on tags says that it also answers requests (AG-19).
    private static let key = Array("agent/answers".utf8)

    let gossip: GossipNode
    /// The requests of this agent that wait for their answer, by their numbers.
    private let waiting = SharedValue<[Int32: (node: Int32, answers: AsyncStream<Content>.Continuation)]>([:])
    /// Searches, ledgers and the writes of programs have queues of their own, so that their long requests do not make this host look dead.
    private let queues: [AsyncStream<Request>]

    init(_ configuration: GossipNode.Configuration) throws {
        let reports = AsyncStream.makeStream(of: Request.self, bufferingPolicy: .bufferingNewest(128))
        let others = AsyncStream.makeStream(of: Request.self, bufferingPolicy: .bufferingNewest(128))
        let ledgers = AsyncStream.makeStream(of: Request.self, bufferingPolicy: .bufferingNewest(128))
        let writes = AsyncStream.makeStream(of: Request.self, bufferingPolicy: .bufferingNewest(128))
        var configuration = configuration
        configuration.takePayload = { [waiting, own = configuration.member.node] bytes, connection in
            guard let message = try? AgentMessage(decoding: bytes) else { return }
            if message.content.isAnswer {
                guard let request = waiting.act({ $0[message.number] }), request.node == message.node else { return }
                request.answers.yield(message.content)
            } else if message.node == own {
                let queue =
                    switch message.content {
                    case .compare, .search: others
                    case .askLedger: ledgers
                    case .askSite(let method, _, _, _) where method != "GET": writes
                    default: reports
                    }
                queue.continuation.yield((message, connection))
            }
        }
        queues = [reports.stream, others.stream, ledgers.stream, writes.stream]
        gossip = try GossipNode(configuration)
    }

    /// The other members, without those that only vote.
    func agents(besides own: Int32) async -> [GossipMember.Info] {
        await gossip.members.filter {
            $0.node != own && ($0.value(FailoverSite.planKey) == nil || $0.value(Self.key) != nil)
        }
    }

    /// Answers requests until the task is cancelled.
    func serve(_ answer: @escaping @Sendable (Content) async -> Content) async {
        try? await gossip.set(Self.key, to: Array("1".utf8))
        await withDiscardingTaskGroup { [gossip] tasks in
            for queue in queues {
                tasks.addTask {
                    for await (request, connection) in queue {
                        var message = request
                        message.content = await answer(message.content)
                        if let bytes = try? message.encoded() {
                            await gossip.send(payload: bytes, answering: connection)
                        }
                    }
                }
            }
        }
    }

    /// Returns the answer of an agent. Throws an error if it refuses, stays silent, or cannot be reached.
    ///
    /// Fails soon after the connection breaks. Waiting for the timeout would delay the next writes of programs.
    func ask(_ peer: Peer, _ content: Content, within timeout: Duration) async throws -> Content {
        let message = AgentMessage(content, number: .random(in: 1 ... .max), node: peer.node)
        let (answers, continuation) = AsyncStream.makeStream(of: Content.self, bufferingPolicy: .bufferingOldest(1))
        waiting.act { $0[message.number] = (peer.node, continuation) }
        defer { waiting.act { $0[message.number] = nil } }
        let isLost = await gossip.send(payload: try message.encoded(), to: peer.node, at: peer.url)
        let giveUp: @Sendable () async throws -> Content? = {
            repeat { try await Task.wait(for: .milliseconds(100)) } while !isLost()
            return nil
        }
        let arrival: @Sendable () async throws -> Content? = { await answers.first { _ in true } }
        let answer = try await within(timeout) { try await race([arrival, giveUp]) }.flatMap(\.self)
        switch answer {
        case nil:
            if content == .askReport { gossip.disconnect(from: peer.url) }
            throw Failure(description: "its agent does not answer at \(peer.url)")
        case .refusal(let reason)?: throw Failure(description: reason)
        case .unknown?: throw Failure(description: "its agent has a later version")
        case let answer?: return answer
        }
    }
}
