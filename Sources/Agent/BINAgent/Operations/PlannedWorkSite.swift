import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINGossip
import BINManagement
import BINMessages
import BINNode
import BINQuestions
import BINServices
import BINWeb
import ManagementProtocol
import NIOHTTP1
import Phrases

/// The handlers with which operators drain a host, silence a rule, pause failover, and let a server work alone.
struct PlannedWorkSite: Sendable {
    enum Kind { case drain, silence, pause, alone }

    let agent: Agent

    private static let longest: Int64 = 366 * 86_400

    private var planner: Planner { agent.operations.planner }

    func list() -> HTTPResponse {
        let list: JSONValue = [
            "node": planner.node.map { .of($0) } ?? .null, "orders": .array(planner.active.map(\.json)),
        ]
        return .json(list.text)
    }

    func give(_ kind: Kind, _ request: HTTPRequest) async -> HTTPResponse {
        await change(kind, request) { subject, view in
            let (reason, seconds) = try terms(of: request, subject)
            if case .drain(let node) = subject, !request.isForced { try checkDrain(of: node, view) }
            if case .alone(let node) = subject { try LoneOrder(for: node, planner, view).check(reason, seconds) }
            if subject == .pause {
                if request.value("needed") == "true", !isPauseNeeded(view) { return false }
                try await checkPause(view, agent.gossipNode)
            }
            guard planner.give(subject, reason: reason, for: seconds) else {
                throw ConsoleProblem(
                    .conflict, "\(PlannedWork.limit.orders) drains and silences are active; end one first")
            }
            return true
        }
    }

    func end(_ kind: Kind, _ request: HTTPRequest) async -> HTTPResponse {
        await change(kind, request) { subject, view in
            if subject == .pause, planner.isPaused, !request.isForced, let reason = view?.obstacleToResuming {
                throw ConsoleProblem(.conflict, "failover stays paused, because \(reason)")
            }
            if case .drain(let node) = subject, !request.isForced, let reason = await obstacleToReturn(of: node) {
                throw ConsoleProblem(.conflict, "node \(node) is not back yet: \(reason)")
            }
            if case .silence = subject, planner.order(for: subject) == nil {
                throw ConsoleProblem(.notFound, "there is no such silence; 'opensips-bin status' lists them")
            }
            planner.revoke(subject)
            return true
        }
    }

    /// Answers with the order that is active after a change, once the other agents have confirmed it, and the status shows it.
    /// - Parameter apply: returns false if the change is not needed.
    private func change(
        _ kind: Kind, _ request: HTTPRequest, _ apply: (PlannedWork.Subject, FailoverView?) async throws -> Bool
    ) async -> HTTPResponse {
        do {
            let view = await (agent.failoverSite?.review().summary).map(FailoverView.init)
            let subject = try subject(kind, of: request, view)
            guard try await apply(subject, view) else {
                return .json(JSONValue.object([("order", .null), ("unconfirmed", [])]).text)
            }
            let changedAt = CaptureTime.now
            let unconfirmed = try await planner.confirm(subject, over: agent.gossipNode)
            if case .drain(let node) = subject {
                try await agent.gossipNode?.awaitWaiver(of: node, isDrained: planner.drained.contains(node))
            }
            try await AgentConsole(agent).awaitPicture(from: changedAt)
            let answer: JSONValue = [
                "order": planner.order(for: subject)?.json ?? .null, "unconfirmed": .array(unconfirmed.map { .of($0) }),
                "unsaved": planner.saveFailure.map { .string($0) } ?? .null,
            ]
            return .json(answer.text)
        } catch let problem as ConsoleProblem {
            return .text(problem.status, problem.reason)
        } catch {
            return .text(.serviceUnavailable, "the agent stops")
        }
    }

    private func subject(_ kind: Kind, of request: HTTPRequest, _ view: FailoverView?) throws -> PlannedWork.Subject {
        func node(_ text: some StringProtocol) throws -> Int32 {
            let known = Set(
                AgentConsole(agent).picture(at: nil).nodes.map(\.id) + (view?.voters ?? [])
                    + [planner.node].compactMap(\.self))
            // The orders about a host that was retired must still be ended.
            guard let id = Int32(text), id > 0, known.contains(id) || request.method == .DELETE else {
                let others =
                    known.isEmpty ? "" : "; the nodes are \(known.sorted().map(String.init).listed(atMost: 12))"
                throw ConsoleProblem(.notFound, "there is no node \(text.prefix(20))\(others)")
            }
            return id
        }
        // The argument follows the three fixed parts of the path.
        let argument = request.path.split(separator: "/").dropFirst(3).joined(separator: "/")
        switch kind {
        case .pause: return .pause
        case .drain: return .drain(try node(argument))
        case .alone: return .alone(try node(argument))
        case .silence:
            guard DiagnosticRule.named(argument) != nil else {
                let hint = argument.nearest(in: DiagnosticRule.all.map(\.name)).map { "did you mean \($0)?" }
                throw ConsoleProblem(
                    .notFound,
                    "there is no rule \(argument.prefix(40)): \(hint ?? "'opensips-bin status' names that of each finding")"
                )
            }
            return .silence(rule: argument, node: try request.value("node").map(node))
        }
    }

    private func terms(of request: HTTPRequest, _ subject: PlannedWork.Subject) throws -> (String, Int64?) {
        let reason = request.value("reason") ?? ""
        guard reason.utf8.count <= PlannedWork.limit.reason, reason.utf8.allSatisfy({ $0 >= 0x20 }) else {
            throw ConsoleProblem(.badRequest, "a reason is one line of at most \(PlannedWork.limit.reason) bytes")
        }
        let seconds = request.value("seconds").map { Int64($0) ?? 0 }
        guard seconds.map((1...Self.longest).contains) != false else {
            throw ConsoleProblem(.badRequest, "the duration must be between one second and one year")
        }
        if case .silence = subject, seconds == nil { throw ConsoleProblem(.badRequest, "a silence needs 'seconds'") }
        return (reason, seconds)
    }

    private func checkDrain(of node: Int32, _ view: FailoverView?) throws {
        // An operator may extend a drain while its host is off.
        guard !planner.drained.contains(node), let view else { return }
        let hasTag = view.tags.contains { $0["activeOn"]?.array?.contains(.of(node)) == true }
        let pause = planner.isPaused && hasTag ? "failover is paused, so its tags would stay" : nil
        if let reason = pause ?? view.need(for: node, besides: planner.drained) {
            throw ConsoleProblem(.conflict, "node \(node) is not drained, because \(reason)")
        }
    }

    /// Returns why the end of a planned drain could raise an alarm, as a sentence; nil if nothing speaks against it.
    private func obstacleToReturn(of node: Int32) async -> String? {
        guard let order = planner.order(for: .drain(node)), order.until != nil || !order.reason.isEmpty else {
            return nil
        }
        let planned = AgentConsole(agent).picture(at: nil).silenced.filter {
            $0.cause == order.phrase && $0.finding.severity > .notice
                && !$0.finding.has(.ofPast)
        }
        if let first = planned.first { return "\(first.finding.summary) (\(first.finding.rule))" }
        guard case .running(let own, let others) = agent.state.act({ $0 }) else { return nil }
        if others.hasJustStarted { return "This agent has just started." }
        // A finding needs some seconds, so its absence proves nothing just after a restart.
        var unsynced = others.table.act { $0.hosts[node]?.report.listing }?.capabilities.filter { !$0.value }.map(\.key)
        if node == own.node {
            unsynced = try? await own.server?.client.unsyncedCapabilities(
                of: own.console.doctor.id, within: .seconds(2))
            if unsynced == nil { return "Its server does not answer." }
        }
        let lacksData = unsynced?.contains(where: [CapabilityName.contacts, CapabilityName.dialogs].contains) == true
        return lacksData ? "Its server has not synced its phones and calls." : nil
    }

    /// Returns whether a tag would lose its owner for good without this agent.
    private func isPauseNeeded(_ view: FailoverView?) -> Bool {
        guard let view, let node = planner.node, !planner.isPaused else { return false }
        return view.tags.contains { $0["owner"] != .null } && view.need(for: node, besides: planner.drained) != nil
    }

    /// An agent that does not learn of the pause would take a tag that its owner keeps.
    private func checkPause(_ view: FailoverView?, _ gossip: GossipNode?) async throws {
        guard let view, let gossip else { throw ConsoleProblem(.notFound, AgentSite.noTags) }
        let voters = await gossip.members.filter { view.voters.contains($0.node) && view.isAlive($0.node) }
        if let former = voters.first(where: { $0.value(AgentReload.ringKey) == nil }) {
            throw ConsoleProblem(
                .conflict, "node \(former.node) cannot pause, because it runs no agent of this version")
        }
        guard voters.count * 2 > view.voters.count || planner.isPaused else {
            throw ConsoleProblem(.conflict, "this node does not see a majority of the voters; ask one that does")
        }
    }
}

extension HTTPRequest {
    fileprivate var isForced: Bool { value("force") == "true" }
}
