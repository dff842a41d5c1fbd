import BINFormats
import BINQuestions
import BINReplica
import BINSources
import BINWeb
import ManagementProtocol
import NIOHTTP1
import OpenSIPSBIN

/// The agent that a command without a source asks first.
struct LocalAgent {
    /// The path of the configuration file, which can name the address and the token of the agent.
    let file: String?
    let timeout: Duration?
    /// Returns how long to wait for an agent that is not ready, before the server is asked.
    let patience: @Sendable () async -> Duration

    /// A failure that usually ends by itself.
    fileprivate struct NotReady: Error, CustomStringConvertible {
        let description: String

        init(_ description: String) { self.description = description }
    }

    /// The timeout has ended the wait. A list would outlast it, too, and block the server for nothing.
    private struct TimedOut: Error, CustomStringConvertible {
        let cause: any Error

        var description: String { "no answer in time, because \(cause)" }
    }

    /// Returns the findings of the agent; nil if the command must look for itself.
    func diagnosis() async throws -> AgentState? { try await ask(hasOtherSource: true) { $0 } }

    /// Returns the agents as a source; nil if the command must ask the server of this machine.
    func source(for purpose: SourceChoice.Purpose) async throws -> AgentSource? {
        switch purpose {
        case .records(let kind) where kind.subject != nil:
            var source = try await ask(hasOtherSource: true) { state in
                let source = try await state.source()
                // The local server itself is a better source than the copies of the others, if it runs.
                let (copies, isRunning) = (source.namedNodes(for: kind), source.servers.contains(source.node))
                guard copies.contains(where: { $0.id == source.node || !isRunning }) else {
                    throw NotReady("the agent has no current copy of the \(kind)s of node \(source.node)")
                }
                return source
            }
            let omissions = source?.omissions(of: kind) ?? []
            source?.failures = omissions.map { "not checked: \($0)" }
            return source
        case .comparison:
            return try await ask(hasOtherSource: false) { state in
                var source = try await state.source()
                let kinds: [ClusterRecord.Kind] = [.contact, .dialog]
                let compared = kinds.filter { source.namedNodes(for: $0).count + source.omissions(of: $0).count > 1 }
                guard !compared.isEmpty else {
                    throw CommandFailure("the agent knows no two servers that share contacts or calls")
                }
                source.failures = compared.flatMap(source.omissions).map { "not checked: \($0)" }
                return source
            }
        case .stream, .mirror:
            return try await ask(hasOtherSource: true) { state in
                guard try await state.call.ask(.GET, ProgramRoute.cluster).status != .unauthorized else {
                    throw CommandFailure("the agent gives this user no records")
                }
                return try await state.source()
            }
        case .topology:
            return try await ask(hasOtherSource: true) { state in
                let source = try await state.source()
                // The server itself also shows its other clusters, and the releases of nodes without an agent.
                guard state.view["otherClusters"]?.array?.isEmpty != false else {
                    throw CommandFailure("the agent lists the nodes of only one cluster")
                }
                guard source.servers != [source.node] else { throw CommandFailure("the agent knows no other server") }
                return source
            }
        default: return nil
        }
    }

    /// Returns the answer of the agent; nil if none runs. Says on standard error who answers.
    /// - Parameter hasOtherSource: whether the command can go on if the agent runs, but has no answer.
    private func ask<Answer>(hasOtherSource: Bool, _ question: (AgentState) async throws -> Answer) async throws
        -> Answer?
    {
        do {
            let answer = try await askPatiently(question)
            Terminal.complain("asked the agent of this machine; --local looks at the server instead")
            return answer
        } catch {
            try Task.checkCancellation()
            guard !(error is NoAgent) else { return nil }
            guard hasOtherSource, !(error is TimedOut) else { throw error }
            Terminal.complain("asking only the server of this machine, because \(error)")
            return nil
        }
    }

    private func askPatiently<Answer>(_ question: (AgentState) async throws -> Answer) async throws -> Answer {
        var wait: (end: ContinuousClock.Instant, isCutShort: Bool)?
        while true {
            do {
                let state = try await AgentArguments.usual(file: file).state()
                guard state.view["node"]?.int32 != nil else { throw NotReady("the agent waits for its server") }
                return try await question(state)
            } catch {
                if wait == nil, error is NotReady, case let wanted = await patience(), wanted > .zero {
                    let time = min(wanted, timeout ?? wanted)
                    wait = (.now + time, time < wanted)
                    Terminal.complain(
                        "waiting up to \(time.components.seconds) s, because \(error); "
                            + "--local asks the server, which blocks its management interface")
                }
                guard let wait else { throw error }
                guard .now < wait.end else { throw wait.isCutShort ? TimedOut(cause: error) : error }
                try await Task.sleep(for: .seconds(1))
            }
        }
    }
}

extension AgentState {
    fileprivate func source() async throws -> AgentSource {
        guard let source = try await AgentSource(call, view: view) else {
            throw LocalAgent.NotReady("no server answers its agent; 'opensips-bin status' says why")
        }
        return source
    }
}
