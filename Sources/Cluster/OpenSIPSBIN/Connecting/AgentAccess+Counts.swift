import BINFormats
import BINMember
import NIOHTTP1
import Scheduling

extension AgentAccess {
    func set(_ given: [OwnCount]) async throws(ClusterError) {
        var unconfirmed: ClusterError?
        for piece in Self.pieces(of: given) {
            do { try await set(piece: piece) } catch {
                // The other servers must still get the remaining pieces.
                guard error.kind == .notConfirmed else { throw error }
                unconfirmed = error
            }
        }
        if let unconfirmed { throw unconfirmed }
    }

    private func set(piece: [OwnCount]) async throws(ClusterError) {
        await turns.counts.take()
        defer { turns.counts.pass() }
        let former = counts.act { all in piece.map { ($0.key, all.updateValue($0, forKey: $0.key)) } }
        defer { counts.act { all in for (key, _) in former where all[key]?.isZero == true { all[key] = nil } } }
        do { try await write(piece) } catch {
            if error.kind != .notConfirmed {
                counts.act { all in for (key, count) in former.reversed() { all[key] = count } }
            }
            throw error
        }
    }

    /// Splits counts into the pieces that an agent takes in one request.
    private static func pieces(of counts: [OwnCount]) -> [[OwnCount]] {
        var (pieces, size) = ([[OwnCount]](), Int.max)
        for count in counts {
            // JSON can take six bytes for one.
            if size > ProgramRoute.pieceLimit - 6 * count.size {
                pieces.append([])
                size = 0
            }
            pieces[pieces.count - 1].append(count)
            size += 6 * count.size
        }
        return pieces
    }

    private func write(_ counts: [OwnCount]) async throws(ClusterError) {
        var request = AgentRequest(.PUT, ProgramRoute.counts, ["program": name])
        (request.body, request.patience) = (Array(JSONValue.array(counts.map(\.json)).text.utf8), Self.writingTime)
        _ = try await spreader.write(request)
    }

    /// Repeats the counts until the task is cancelled.
    func repeatCounts() async {
        while (try? await Task.wait(for: .seconds(2))) != nil {
            for piece in Self.pieces(of: counts.act { Array($0.values) }) {
                await turns.counts.take()
                defer { turns.counts.pass() }
                try? await write(counts.act { all in piece.compactMap { all[$0.key] } })
            }
        }
    }
}
