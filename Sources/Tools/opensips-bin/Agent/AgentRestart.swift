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
        let hasPaused = keepsTags ? await pause() : false
        if let failure = await ShellCommand(text: Self.command).run(within: .seconds(90)) {
            throw CommandFailure("'\(Self.command)' has failed (\(failure)); 'journalctl -u opensips-bin' says why")
        }
        if hasPaused { try await resume() }
    }

    /// Returns false if an operator has paused failover already, or the agent cannot.
    private func pause() async -> Bool {
        do {
            guard try await !agent.orders.contains(where: { $0["kind"] == "pause" }) else { return false }
            try await agent.order(.pause, [("reason", "an agent restarts"), ("seconds", "\(Self.longestPause)")])
            return true
        } catch {
            Terminal.complain("warning: the restart may move the tags, because failover is not paused: \(error)")
            return false
        }
    }

    private func resume() async throws {
        let deadline = ContinuousClock.now + .seconds(Self.longestPause / 2)
        while .now < deadline {
            // Until the agent votes again, it would not know whether the pause may end.
            if (try? await agent.object(.getFailover)) != nil, (try? await agent.answer(.endPause)) != nil {
                return
            }
            try await Task.sleep(for: .milliseconds(250))
        }
        Terminal.complain(
            "warning: failover stays paused for up to half a minute; 'opensips-bin failover status' says why")
    }
}
