import BINAnalysis
import BINFormats
import BINHealing
import BINMember
import BINProvisioning
import BINWeb
import Metrics
import NIOHTTP1
import NIOPosix

// The state of healing in the API and the metrics.

extension HealingService {
    static let path = "/v1/repairs"
    static let resumePath = "/v1/repairs/resume"

    func respond(_ request: HTTPRequest) async -> HTTPResponse {
        guard request.path == Self.path else {
            guard request.method == .POST else { return .text(.methodNotAllowed, "this path takes POST") }
            let wasStopped = try? await thread.act { healer, now in
                defer { healer.resume(at: now) }
                return healer.isStopped
            }
            return wasStopped == true ? .text(.ok, "ok") : .text(.conflict, "the repairs have not stopped")
        }
        guard request.method == .GET else { return .onlyGET }
        guard let limit = Int(request.value("limit") ?? "5000"), (1...RepairJournal.limit).contains(limit) else {
            return .text(.badRequest, "'limit' is a number from 1 to \(RepairJournal.limit)")
        }
        let subject = request.value("aor").map(Timeline.Subject.user) ?? request.value("callid").map { .call($0) }
        guard let repairs = try? await repairs(of: subject, limit: limit) else {
            return .text(.serviceUnavailable, "the agent stops")
        }
        let state = state.act { $0 }
        let held = state.isStopped ? (try? await thread.act { healer, _ in healer.heldRemovals }) ?? [] : []
        let listed = held.prefix(limit).map {
            JSONValue.object($0.members(on: state.place?.node ?? 0, isWritten: false))
        }
        let object: JSONValue = [
            "mode": settings.mode == .on ? "on" : "report", "obstacle": state.obstacle.map { .string($0) } ?? .null,
            "stopped": .bool(state.isStopped), "entries": .of(state.size.entries), "waiting": .of(state.size.waiting),
            "doubt": (state.doubt ?? state.stopOfPeer).map { .string($0) } ?? .null, "repairs": .array(repairs),
            "held": .array(listed),
        ]
        return HTTPResponse(status: .ok, type: "application/json", body: .bytes(Array((object.text + "\n").utf8)))
    }

    func repairs(of subject: Timeline.Subject?, limit: Int) async throws -> [JSONValue] {
        try await NIOThreadPool.searches.runIfActive { [journal] in
            journal.act { $0 }.repairs(of: subject, limit: limit)
        }
    }

    func measure() {
        let state = state.act { $0 }
        Gauge(label: "bin_agent_heal_ready").record(state.problem ?? state.fileFailure == nil ? 1 : 0)
        Gauge(label: "bin_agent_heal_stopped").record(state.isStopped ? 1 : 0)
        Gauge(label: "bin_agent_heal_log_entries").record(state.size.entries)
    }
}
