import BINFormats
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import BINWeb
import ManagementProtocol
import NIOHTTP1
import OpenSIPSBIN
import Scheduling

/// Keeps a follower equal to the copy of an agent. Only that copy has the records that agents write to their servers.
struct AgentFeed: Sendable {
    let source: AgentSource
    let follower: LiveFollower

    func run() async throws {
        async let _ = tick()
        var relayed = RelayedChanges()
        do {
            try await Cluster.changes(of: [], through: source.call) { changes in
                for try await next in changes.detailed {
                    // The copy stays stale until the agent has answered.
                    while next.change == .current, await !learnLayouts() { try await Task.wait(for: .seconds(1)) }
                    follower.act { relayed.pass(next.change, wasFound: next.wasFound, to: &$0) }
                }
            }
        } catch let error as ClusterError where error.kind != .ended {
            throw ServiceFailure(description: error.description)
        }
    }

    private func tick() async {
        repeat {
            follower.note(.tick)
            follower.tick()
        } while (try? await Task.wait(for: .milliseconds(200))) != nil
    }

    /// Takes what the tables of a store depend on: the releases of the servers, and their `hash_size` for dialogs.
    /// Returns false if the agent has not answered.
    private func learnLayouts() async -> Bool {
        guard let answer = try? await source.call.ask(.GET, ProgramRoute.cluster),
            let status = try? JSONParser.parse(answer.body)
        else { return false }
        follower.act { follower in
            for server in status["servers"]?.array ?? [] {
                guard let id = server["id"]?.int32, let release = server["release"]?.string else { continue }
                follower.releases.stated[id] = Release(release)
            }
            let buckets = status["dialogBuckets"]?.integer.flatMap { UInt32(exactly: $0) }
            if let buckets, buckets.nonzeroBitCount == 1 { follower.dialogBuckets = buckets }
        }
        return true
    }
}
