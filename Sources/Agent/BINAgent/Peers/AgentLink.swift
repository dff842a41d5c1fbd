import AgentProtocol
import BINGossip
import BINMember
import BINNode
import BINServices
import BINTransport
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

    /// The key with which a member that votes on tags says that it also answers requests (AG-19).
    private static let key = Array("agent/answers".utf8)

    /// The requests have queues of their own, so that long ones do not make this host look dead.
    enum Lane: CaseIterable {
        case reports
        case ledgers
        case comparisons
        case snapshots
        case reads
        case writes

        init(_ request: Content) {
            self =
                switch request {
                case .askLedger: .ledgers
                case .compare, .search: .comparisons
                case .askSnapshot: .snapshots
                case .askSite(let method, _, _, _, _): method == "GET" ? .reads : .writes
                default: .reports
                }
        }
    }

    /// A request of this agent that has no answer yet.
    private struct Pending {
        let node: Int32
        let alarm: Alarm
        var answer: AgentMessage?
    }

    let gossip: GossipNode
    /// The thread of the gossip. No other work runs there, so nothing delays a lease.
    let thread: any Runtime
    private let pending = SharedValue<[Int32: Pending]>([:])
    private let queues: [Lane: AsyncStream<Request>]
    /// The number that requests to this process must name, so that a recorded one has no effect on a later process (AG-25).
    private let run = Int32.random(in: 1 ... .max)
    /// The same for each other agent, as its latest answer has told.
    private let peerRuns = SharedValue<[Int32: Int32]>([:])

    /// The number of requests of one lane that may wait for news at once.
    private static let waitingLimit = 1024

    init(_ configuration: GossipNode.Configuration, on thread: any Runtime = EventThread.start()) throws {
        self.thread = thread
        let lanes = Dictionary(
            uniqueKeysWithValues: Lane.allCases.map {
                ($0, AsyncStream.makeStream(of: Request.self, bufferingPolicy: .bufferingNewest(128)))
            })
        var configuration = configuration
        configuration.takePayload = { [pending, own = configuration.member] bytes, connection in
            guard let message = try? AgentMessage(decoding: bytes), message.cluster ?? own.cluster == own.cluster else {
                return
            }
            if message.content.isAnswer {
                let alarm: Alarm? = pending.act { pending in
                    guard pending[message.number]?.node == message.node else { return nil }
                    pending[message.number]?.answer = message
                    return pending[message.number]?.alarm
                }
                alarm?.ring()
            } else if message.node == own.node {
                lanes[Lane(message.content)]?.continuation.yield((message, connection))
            }
        }
        queues = lanes.mapValues(\.stream)
        gossip = try GossipNode(configuration, needsMemory: false)
    }

    /// Calls `body` on the thread of the gossip. An actor runs on the thread of its first caller, which may be busy for long.
    func withGossip<Result: Sendable>(_ body: (GossipNode) async -> Result) async -> Result {
        await thread.run { await body(gossip) }
    }

    /// Proposes addresses at which other agents may listen. Returns the other members, without those that only vote.
    func agents(besides own: Int32, suggesting urls: [Int32: BINEndpoint]) async -> [GossipMember.Info] {
        await withGossip { gossip in
            for (id, url) in urls { await gossip.suggest(id, at: url) }
            return await gossip.members.filter {
                $0.node != own && ($0.value(FailoverSite.planKey) == nil || $0.value(Self.key) != nil)
            }
        }
    }

    /// Answers requests until the task is cancelled.
    /// - Parameter threads: the runtimes of the lanes that do not use the caller's.
    func serve(on threads: [Lane: any Runtime] = [:], _ answer: @escaping @Sendable (Content) async -> Content) async {
        await withGossip { try? await $0.set(Self.key, to: Array("1".utf8)) }
        await withDiscardingTaskGroup { tasks in
            for (lane, queue) in queues {
                tasks.addTask {
                    guard let thread = threads[lane] else { return await self.serve(queue, answer) }
                    await thread.run { await self.serve(queue, answer) }
                }
            }
        }
    }

    /// Answers the requests of a lane in their order, apart from those that may wait for news.
    private func serve(_ queue: AsyncStream<Request>, _ answer: @escaping @Sendable (Content) async -> Content) async {
        @Sendable func respond(to request: Request) async {
            var message = request.message
            message.content =
                message.run ?? run == run ? await answer(message.content) : .refusal("its agent has just restarted")
            message.run = run
            guard let bytes = try? message.encoded() else { return }
            await withGossip { await $0.send(payload: bytes, answering: request.connection) }
        }
        let waiting = SharedValue(0)
        await withDiscardingTaskGroup { tasks in
            for await request in queue {
                guard request.message.content.wait > .zero, waiting.act({ $0 < Self.waitingLimit }) else {
                    await respond(to: request)
                    continue
                }
                waiting.act { $0 += 1 }
                tasks.addTask {
                    await respond(to: request)
                    waiting.act { $0 -= 1 }
                }
            }
        }
    }

    /// Returns the answer of an agent. Throws an error if it refuses, stays silent, or cannot be reached.
    ///
    /// Fails as soon as the connection breaks. Waiting for the timeout would delay the next writes of programs.
    /// - Parameter timeout: the time for the answer, in addition to that for which the request may wait.
    func ask(_ peer: Peer, _ content: Content, within timeout: Duration) async throws(PeerFailure) -> Content {
        let deadline = TimePoint.now + timeout + content.wait
        let known = peerRuns.act { $0[peer.node] } ?? 0
        var answer = try await exchange(content, with: peer, in: known, until: deadline)
        if let told = answer.run, told != known {
            peerRuns.act { $0[peer.node] = told }
            answer = try await exchange(content, with: peer, in: told, until: deadline)
        }
        switch answer.content {
        case .refusal(let reason): throw .refused(reason)
        case .unknown: throw .laterVersion
        case let content: return content
        }
    }

    private func exchange(_ content: Content, with peer: Peer, in run: Int32, until deadline: TimePoint)
        async throws(PeerFailure) -> AgentMessage
    {
        var request = AgentMessage(content, number: .random(in: 1 ... .max), node: peer.node)
        request.cluster = gossip.settings.cluster
        request.run = run
        let message = request
        let bytes: [UInt8]
        do { bytes = try message.encoded() } catch { throw .fault(error) }
        let alarm = Alarm()
        pending.act { $0[message.number] = Pending(node: peer.node, alarm: alarm) }
        defer { pending.act { $0[message.number] = nil } }
        gossip.connectionEvents.add(alarm)
        var answer: AgentMessage? { pending.act { $0[message.number]?.answer } }
        await withGossip { gossip in
            let isLost = await gossip.send(payload: bytes, to: peer.node, at: peer.url)
            while answer == nil, !isLost(), .now < deadline, (try? await alarm.wait(until: deadline)) != nil {}
        }
        if let answer { return answer }
        if case .askReport = content, !Task.isCancelled { gossip.disconnect(from: peer.url) }
        throw .silent(peer.url)
    }
}

extension Result<AgentMessage.Content, PeerFailure> {
    /// The peer's answer. A failure becomes a refusal with its reason.
    var answer: AgentMessage.Content {
        switch self {
        case .success(let answer): answer
        case .failure(let failure): .refusal("\(failure)")
        }
    }
}
