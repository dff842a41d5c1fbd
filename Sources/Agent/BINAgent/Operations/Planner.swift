import AgentProtocol
import BINFailover
import BINGossip
import BINMember
import BINNode
import BINServices
import BINSources
import LibC
import Scheduling

/// Keeps the ``PlannedWork`` of an agent equal to its file, to that of the other agents, and to the orders of failover.
final class Planner: Sendable {
    private struct State: Equatable {
        var work = PlannedWork()
        /// The id of this agent; nil until its server has answered once.
        var node: Int32?
    }

    private let files: AgentFiles
    private let state: Published<State>
    /// The latest state that was written, or whose write has failed.
    private let settled: Published<State>

    private static let fileName = "planned.json"
    private static let key = Array("agent/planned".utf8)
    private static let sizeLimit = 1 << 16

    init(_ files: AgentFiles) {
        var stored = State()
        files.read(Self.fileName, upTo: Self.sizeLimit) { (bytes) throws(StoredFault) in
            let (node, orders) = try PlannedWork.parse(bytes)
            stored.node = node
            stored.work.merge(orders, at: Self.now)
            return true
        }
        self.files = files
        state = Published(stored)
        settled = Published(stored)
    }

    /// Returns whether the file in a folder says that failover is paused.
    static func isPaused(in folder: String) -> Bool {
        let bytes = try? WholeFile("\(folder)/\(fileName)").contents(upTo: sizeLimit)
        let orders = bytes.flatMap { try? PlannedWork.parse($0).orders } ?? []
        return orders.contains { $0.subject == .pause && $0.isActive(at: now) }
    }

    private static var now: Int64 { Int64(NodeClock.unixMilliseconds) }

    var active: [PlannedWork.Order] { state.value.work.active(at: Self.now) }
    var node: Int32? { state.value.node }
    var isPaused: Bool { order(for: .pause) != nil }

    /// Why the file lacks the latest orders, as a sentence; nil if no write has failed.
    var saveFailure: String? { files.failure(of: Self.fileName) }

    var drained: Set<Int32> {
        Set(active.compactMap { if case .drain(let node) = $0.subject { node } else { nil } })
    }

    func order(for subject: PlannedWork.Subject) -> PlannedWork.Order? {
        state.value.work.order(for: subject, at: Self.now)
    }

    func note(node: Int32) { state.update { $0.node = node } }

    /// Returns false if too many orders are active.
    func give(_ subject: PlannedWork.Subject, reason: String, for seconds: Int64?) -> Bool {
        var isGiven = false
        state.update { isGiven = $0.work.give(subject, reason: reason, for: seconds, at: Self.now) }
        return isGiven
    }

    func revoke(_ subject: PlannedWork.Subject) { state.update { $0.work.revoke(subject, at: Self.now) } }

    /// Waits briefly until the file and the running agents have the latest order about a subject.
    /// - Returns: the agents that have not confirmed it.
    func confirm(_ subject: PlannedWork.Subject, over gossip: GossipNode?) async throws -> [Int32] {
        let deadline = TimePoint.now + .seconds(2)
        let time = state.value.work.orders.first { $0.subject == subject }?.time ?? 0
        while true {
            let lacking = await (gossip?.members ?? []).filter { member in
                member.status == .alive
                    && !Self.orders(of: member).contains { $0.subject == subject && $0.time >= time }
            }
            if lacking.isEmpty && settled.value == state.value || .now >= deadline { return lacking.map(\.node) }
            try await Task.wait(for: .milliseconds(20))
        }
    }

    private static func orders(of member: GossipMember.Info) -> [PlannedWork.Order] {
        member.value(key).flatMap { try? PlannedWork.parse($0).orders } ?? []
    }

    /// Writes each change to the file, until the task is cancelled.
    func keepSaved() async throws {
        let alarm = Alarm()
        state.subscribers.add(alarm)
        var saved = settled.value
        while true {
            let present = state.value
            // An agent needs no file until it has had an order.
            if present != saved, !present.work.orders.isEmpty || !saved.work.orders.isEmpty {
                let bytes = present.work.bytes(of: present.node)
                if await files.write(Self.fileName, { try $0.replace(with: bytes, mode: 0o600) }) { saved = present }
            } else {
                saved = present
            }
            settled.update { $0 = present }
            try await alarm.wait(until: saved == present ? nil : .now + .seconds(5))
        }
    }

    /// Exchanges the orders with the other agents, until the task is cancelled.
    /// - Parameter movesTags: whether the gossip also carries the orders of failover.
    func share(over gossip: GossipNode, movesTags: Bool) async throws {
        let alarm = Alarm()
        state.subscribers.add(alarm)
        let changes = gossip.stateChanges()
        async let _: Void = {
            for await change in changes where change.key == Self.key || change.key.starts(with: "failover/drain/".utf8)
            {
                alarm.ring()
            }
        }()
        while true {
            // An agent that is gone may still show an order whose revocation the others have forgotten.
            let members = await gossip.members.filter { $0.status == .alive }
            let drains = movesTags ? await gossip.drains : [:]
            var missing: [Int32: (isDrained: Bool, time: Int64)] = [:]
            state.update { state in
                state.work.merge(members.flatMap(Self.orders), at: Self.now)
                guard movesTags else { return }
                let known = drains.map { ($0, (isDrained: $1.content == .drain($0, true), time: Int64($1.time))) }
                missing = state.work.reconcile(with: Dictionary(uniqueKeysWithValues: known), at: Self.now)
            }
            let work = state.value.work
            try? await gossip.set(Self.key, to: work.orders.isEmpty ? nil : work.bytes(of: nil))
            for (node, drain) in missing {
                let order = Order(.drain(node, drain.isDrained), at: UInt64(clamping: drain.time))
                try? await gossip.set(order.key, to: order.value)
            }
            try await alarm.wait(until: .now + (work.active(at: Self.now).isEmpty ? .seconds(10) : Polling.findings))
        }
    }
}

extension Planner: FailoverOrders {
    func isAlone(_ node: Int32) -> Bool { order(for: .alone(node)) != nil }
    func endAlone(_ node: Int32) { revoke(.alone(node)) }
}
