import BINFormats
import BINMember
import NIOCore
import NIOHTTP1
import Scheduling

extension AgentAccess {
    func signals(of kinds: Set<ClusterSignal.Kind>) -> Feed<[ClusterSignal]> {
        let names = kinds.map(\.rawValue).joined(separator: ",")
        let request = AgentRequest(.GET, ProgramRoute.signals, ["kinds": names, "form": "whole"])
        return client.feed { [client] inlet in
            while true {
                for agent in client.order {
                    var reason = "the agent has ended the stream"
                    do throws(ClusterError) {
                        try await Self.readSignals(request, from: agent, of: client, into: inlet)
                    } catch {
                        guard error.concernsOneAgent else { throw error }
                        reason = error.description
                    }
                    inlet.put([.stale(reason)])
                    try await inlet.makeRoom()
                    try await Task.wait(for: .milliseconds(200))
                }
            }
        }
    }

    private static func readSignals(
        _ request: AgentRequest, from agent: Int, of client: AgentClient, into inlet: Feed<[ClusterSignal]>.Inlet
    ) async throws(ClusterError) {
        let (rest, gap) = (
            SharedValue<[UInt8]>([]), SharedValue<(reason: String, since: TimePoint)?>(nil)
        )
        try await client.read(request, from: agent) { bytes in
            var lines = (rest.act { $0 } + bytes.readableBytesView).split(
                separator: 10, omittingEmptySubsequences: false)
            let last = Array(lines.removeLast())
            guard last.count < 1 << 20 else { throw ClusterError.unreadable }
            rest.act { $0 = last }
            let signals = lines.compactMap { try? JSONParser.parse(Array($0)) }.compactMap(ClusterSignal.init(json:))
            if let mark = signals.last(where: { $0.kind == .stale || $0.kind == .current }) {
                gap.act { gap in gap = mark.reason.map { ($0, gap?.since ?? .now) } }
            }
            if !signals.isEmpty { inlet.put(signals) }
            try await inlet.makeRoom()
            // Another agent may have a server that runs.
            if client.calls.count > 1, let gap = gap.act({ $0 }), .now - gap.since > .seconds(10) {
                throw ClusterError(.stale, gap.reason)
            }
        }
    }

    func send(_ message: ClusterSignal.Message) async throws(ClusterError) {
        var request = AgentRequest(
            .PUT, ProgramRoute.messages,
            ["node": "\(message.node)", "tag": message.tag, "reply": message.isRequest ? nil : "1"])
        (request.body, request.type, request.patience) = (message.text.binBytes, "text/plain", Self.writingTime)
        _ = try await client.ask(request)
    }
}
