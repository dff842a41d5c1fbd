import BINFormats
import BINMember
import NIOHTTP1
import Scheduling

extension AgentAccess {
    func set(_ count: OwnCount) async throws(ClusterError) {
        await turns.counts.take()
        defer { turns.counts.pass() }
        let former = counts.act { $0.updateValue(count, forKey: count.key) }
        defer { if count.isZero { counts.act { $0[count.key] = nil } } }
        do { try await write([count]) } catch {
            if error.kind != .notConfirmed { counts.act { $0[count.key] = former } }
            throw error
        }
    }

    private func write(_ counts: [OwnCount]) async throws(ClusterError) {
        var request = AgentRequest(.PUT, ProgramRoute.counts, ["program": name])
        (request.body, request.patience) = (Array(JSONValue.array(counts.map(\.json)).text.utf8), Self.writingTime)
        _ = try await spreader.write(request)
    }

    /// Repeats the counts until the task is cancelled.
    func repeatCounts() async {
        while (try? await Task.wait(for: .seconds(2))) != nil {
            var (pieces, size) = ([[[String]]](), Int.max)
            for (key, count) in counts.act({ $0 }) {
                // JSON can take six bytes for one.
                if size > ProgramRoute.pieceLimit - 6 * count.size { (pieces, size) = (pieces + [[]], 0) }
                pieces[pieces.count - 1].append(key)
                size += 6 * count.size
            }
            for keys in pieces {
                await turns.counts.take()
                defer { turns.counts.pass() }
                try? await write(counts.act { all in keys.compactMap { all[$0] } })
            }
        }
    }
}
