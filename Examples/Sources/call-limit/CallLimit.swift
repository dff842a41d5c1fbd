import ArgumentParser
import Foundation
import OpenSIPSBIN

/// Shares a call limit with another system, which writes `begin VALUE` or `end VALUE` for each of its calls.
///
/// The answer to `begin` is `accepted` or `busy`. Servers count the accepted calls in `get_profile_size()`.
@main struct CallLimit: AsyncParsableCommand {
    @Argument var servers: String
    @Argument var id: Int32
    @Argument var address: String
    @Argument var profile: String
    @Argument var limit: Int

    func run() async throws {
        try await Cluster.join(servers, as: id, listeningOn: address) { cluster in
            var calls: [String: Int] = [:]
            while let words = await nextLine()?.split(separator: " ", maxSplits: 1).map(String.init) {
                var answer = "write 'begin VALUE' or 'end VALUE'"
                if words.count == 2, ["begin", "end"].contains(words[0]) {
                    let (value, step) = (words[1], words[0] == "begin" ? 1 : -1)
                    let isBusy = try await cluster.size(ofProfile: profile, value: value) >= limit && step > 0
                    if !isBusy { calls[value] = max(0, calls[value, default: 0] + step) }
                    try await cluster.setProfile(profile, value: value, count: calls[value] ?? 0)
                    answer = isBusy ? "busy" : step > 0 ? "accepted" : "ended"
                }
                FileHandle.standardOutput.write(Data("\(answer)\n".utf8))
            }
        }
    }

    /// Reads on another thread, because a blocked task could delay the answers to the servers.
    private func nextLine() async -> String? {
        await withCheckedContinuation { line in DispatchQueue.global().async { line.resume(returning: readLine()) } }
    }
}
