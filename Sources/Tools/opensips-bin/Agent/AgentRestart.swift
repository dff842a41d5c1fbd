import BINAgent
import BINFormats
import BINProvisioning
import BINServices
import BINWeb
import LibC

/// A restart of the packaged agent that leaves its tags and addresses in place.
struct AgentRestart {
    /// Whether failover is paused for the restart.
    let keepsTags: Bool
    /// The socket in the runtime folder does not depend on the settings that change.
    private let agent = AgentCall(call: HTTPCall(at: ControlSocket(in: Installation.agentRuntimeFolder)))

    static let command = "systemctl restart opensips-bin"
    /// The pause ends by itself after this time, in case the agent does not return.
    private static let longestPause = 60

    init(from former: Provisioning, to new: Provisioning) {
        func addresses(_ settings: Provisioning) -> Set<TagAddress> {
            Set(settings.failover.common.tags.compactMap(\.address))
        }
        // Only an agent that stops outside a pause removes an address that it no longer has.
        keepsTags = !former.failover.isEmpty && addresses(former).isSubset(of: addresses(new))
    }

    func perform() async throws {
        let hasPaused = keepsTags ? try await pause() : false
        if let failure = await ShellCommand(text: Self.command).run(within: .seconds(90)) {
            throw CommandFailure("'\(Self.command)' has failed (\(failure)); 'journalctl -u opensips-bin' says why")
        }
        if hasPaused { await resume() }
    }

    /// Returns false if an operator has paused failover already, or if no agent listens.
    private func pause() async throws -> Bool {
        do {
            guard try await !agent.orders.contains(where: { $0["kind"] == "pause" }) else { return false }
            try await agent.order(.pause, [("reason", "an agent restarts"), ("seconds", "\(Self.longestPause)")])
            return true
        } catch is NoAgent {
            Terminal.complain("warning: failover is not paused for the restart, because no agent answers")
            return false
        } catch {
            throw CommandFailure(
                "the agent is not restarted, because failover cannot be paused: \(error); "
                    + "'\(Self.command)' restarts it all the same, and may move the tags")
        }
    }

    private func resume() async {
        let answer = try? await agent.repeating(for: .seconds(Self.longestPause / 2), while: { _ in true }) {
            // Until the agent votes again, it would not know whether the pause may end.
            _ = try await agent.object(.getFailover)
            return try await agent.answer(.endPause)
        }
        guard answer == nil else { return }
        Terminal.complain(
            "warning: failover stays paused for up to half a minute; 'opensips-bin failover status' says why")
    }
}
