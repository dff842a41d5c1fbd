import BINAnalysis
import BINCapture
import BINFormats
import BINHealing
import BINManagement
import BINMember
import BINProvisioning
import BINServices
import BINTransport
import BINWeb
import Metrics
import NIOHTTP1
import NIOPosix
import Scheduling

// The state of healing in the API and the metrics, and the orders of operators.

extension Healers {
    private static let needsJSON = HTTPResponse.text(
        .unsupportedMediaType, "this path needs the content type application/json")

    private static func response(_ object: JSONValue) -> HTTPResponse {
        HTTPResponse(status: .ok, type: "application/json", body: .bytes(Array((object.text + "\n").utf8)))
    }

    private var idle: ServerFailure {
        ServerFailure(
            "the agent does not heal at present, because \(state.obstacle?.description ?? "it has just started")"
        )
    }

    func list(_ request: HTTPRequest) async throws -> HTTPResponse {
        let subject = request.subject
        guard let limit = Int(request.value("limit") ?? "5000"), (1...RepairJournal.limit).contains(limit) else {
            return .text(.badRequest, "'limit' is a number from 1 to \(RepairJournal.limit)")
        }
        let repairs = try await repairs(of: subject, limit: limit)
        let state = state
        func left(where isWanted: @escaping @Sendable (Repair.Subject, Restraint) -> Bool) async throws -> [JSONValue] {
            guard state.size.left > 0 else { return [] }
            var found: [(Repair, Restraint)] = []
            for service in all {
                found +=
                    try await service.thread.act { healer, _ in healer.leftAlone(limit: limit, where: isWanted) } ?? []
            }
            return found.prefix(limit).map {
                .object($0.members(on: state.place?.node ?? 0, isWritten: false, restraint: $1))
            }
        }
        let isWanted = RepairJournal.filter(for: subject)
        let differences = try await left { record, _ in isWanted(record.aor, record.callID) }
        let held = state.isStopped ? try await left { $1 == .removalLimit } : []
        return Self.response([
            "mode": settings.mode == .on ? "on" : "report",
            "obstacle": state.obstacle.map { .string("\($0)") } ?? .null,
            "stopped": .bool(state.isStopped), "entries": .of(state.size.entries), "waiting": .of(state.size.waiting),
            "doubt": (state.doubt?.description ?? state.stopOfPeer).map { .string($0) } ?? .null,
            "repairs": .array(repairs),
            "held": .array(held), "left": .array(differences),
            "restore": .string((settings.restore ?? state.registrar.defaultRestore).rawValue),
            "differs": .bool(state.differedAt != nil),
        ])
    }

    func resume() async throws -> HTTPResponse {
        var wasStopped = false
        for thread in all.map(\.thread) {
            let isStopped = try await thread.act { healer, now in
                defer { healer.resume(at: now) }
                return healer.status.isStopped
            }
            wasStopped = wasStopped || isStopped == true
            thread.wake()
        }
        return wasStopped ? .text(.ok, "ok") : .text(.conflict, "the repairs have not stopped")
    }

    func forget(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard request.hasJSON else { return Self.needsJSON }
        // An agent needs some seconds to notice that its server has ended.
        let deadline = TimePoint.now + .seconds(5)
        var unreached: Set<Int32>?
        for thread in all.map(\.thread) {
            while try await thread.act({ healer, _ in healer.runningNode != nil }) == true, .now < deadline {
                try await Task.wait(for: .milliseconds(200))
            }
            guard let (running, unread) = try await thread.act({ ($0.forget(at: $1), $0.unreadSources) }) else {
                continue
            }
            if let running {
                throw ServerFailure("node \(running) still runs, and would pass its records on; stop all servers first")
            }
            unreached = (unreached ?? []).union(unread)
            thread.wake()
        }
        guard let unreached else { throw idle }
        // The other agents and the file have it by then.
        try await Task.wait(for: .seconds(1))
        return Self.response(["unreached": .array(unreached.sorted().map { .of($0) })])
    }

    func plan(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard request.hasJSON else { return Self.needsJSON }
        let kinds = RecordVersion.Kind.repairable.filter { request.value("kind") ?? "\($0)" == "\($0)" }
        let since = request.value("since").map { Int64($0) ?? -1 }
        let named = request.value("node").flatMap { Int32($0) }.map(OperatorRepair.RightServer.node)
        guard let node = request.value("node") == "serving" ? .serving(equalAt: since) : named, !kinds.isEmpty else {
            return .text(
                .badRequest, "'node' is 'serving' or the id of a server, and 'kind' is contact, dialog or gateway")
        }
        guard (0...Int64(clamping: CaptureTime.now.secondsSinceEpoch)).contains(since ?? 0) else {
            return .text(.badRequest, "'since' is a past time, in seconds since 1970")
        }
        let applies = request.value("apply") == "true"
        let repairs = all.compactMap { $0.operatorRepair.act { $0 } }
        guard !repairs.isEmpty else { throw idle }
        let isWanted = RepairJournal.filter(for: request.subject)
        var results: [(plan: OperatorPlan, omissions: [String])] = []
        for repair in repairs {
            guard case let own = kinds.filter(repair.heals), !own.isEmpty else { continue }
            results.append(
                try await repair.plan(following: node, kinds: own, applies: applies) { isWanted($0.aor, $0.callID) })
        }
        return try await NIOThreadPool.searches.offload { [results] in
            let repairs = results.flatMap(\.plan.repairs)
            let listed = repairs.prefix(RepairJournal.limit).map {
                JSONValue.object($1.members(on: $0, isWritten: false))
            }
            return Self.response([
                "repairs": .array(listed), "count": .of(repairs.count),
                "skipped": .of(results.reduce(0) { $0 + $1.plan.skipped }),
                "notChecked": .array(results.flatMap(\.omissions).map { .string($0) }),
            ])
        }
    }

    func repairs(of subject: Timeline.Subject?, limit: Int) async throws -> [JSONValue] {
        try await NIOThreadPool.searches.offload { [journal = common.journal] in
            journal.act { $0 }.repairs(of: subject, limit: limit)
        }
    }

    func measure() {
        let state = state
        Gauge(label: "bin_agent_heal_ready").record(
            state.problem == nil && common.failing.reason(of: .healingLog) == nil ? 1 : 0)
        Gauge(label: "bin_agent_heal_stopped").record(state.isStopped ? 1 : 0)
        Gauge(label: "bin_agent_heal_log_entries").record(state.size.entries)
    }
}

extension HTTPRequest {
    fileprivate var subject: Timeline.Subject? { value("aor").map { .user($0) } ?? value("callid").map { .call($0) } }

    /// Even a browser that does not name the origin of a form cannot send this type.
    fileprivate var hasJSON: Bool { headers["content-type"]?.hasPrefix("application/json") == true }
}
