import BINGossip
package import BINManagement
import BINMember
import BINMessages
package import BINNode
package import BINProvisioning
package import BINWire
import ManagementProtocol
import Metrics
import Scheduling
import ServiceLifecycle

/// Connects the routing script of a server to the shared state (Spec/extensions/script-state.md).
///
/// The script reads a cache that this service fills, and writes by events, so it never waits for this process.
package final class ScriptState: Service {
    struct State {
        /// The values about nodes and tags, and the keys of users. The first ones end soonest after this process.
        var facts = CacheFeed(lifetime: 6)
        var keys = CacheFeed(lifetime: 15)
        /// Whether the server can have the cache, and whether it also answers.
        var hasCache = false
        var isReachable = false
        /// Why the script cannot read, or cannot write, as phrases after "because".
        var obstacles: (reading: String?, writing: String?)
    }

    let settings: StateSettings
    let gossip: GossipNode
    let client: ManagementClient
    /// The address at which the server takes SIP; nil for the host of the gossip.
    let address: HostAndPort?
    let output: any EventOutput
    let state = SharedValue(State())
    let clock = NodeClock()
    /// Signals that a feed has a change.
    let changes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    static let timeout = Duration.seconds(2)

    package init(
        _ settings: StateSettings, _ gossip: GossipNode, _ client: ManagementClient, address: HostAndPort?,
        _ output: any EventOutput
    ) {
        (self.settings, self.gossip, self.client, self.address, self.output) = (
            settings, gossip, client, address, output
        )
    }

    /// Why the script cannot use the shared state, as a phrase after "because"; nil if it can.
    package var problem: String? { state.act { $0.obstacles.reading ?? $0.obstacles.writing } }

    func run() async throws {
        let (events, streams) = (gossip.events(), [gossip.stateChanges(), gossip.changesOfTables()])
        let inbox = try await ScriptInbox()
        await cancelWhenGracefulShutdown { [self] in
            await withDiscardingTaskGroup { tasks in
                tasks.addTask { await self.watchServer(port: inbox.port) }
                tasks.addTask { await self.feedCache() }
                tasks.addTask {
                    await inbox.run(beside: self.client.address, self.take) { self.output.complain("warning: \($0)") }
                }
                for stream in streams {
                    tasks.addTask {
                        for await change in stream { await self.follow(change.key, isDeleted: change.value == nil) }
                    }
                }
                tasks.addTask {
                    for await event in events where event.event.changesMembers { await self.followAll() }
                }
                // Streams lose changes that come too fast.
                repeat { await followAll() } while (try? await Task.wait(for: .seconds(10))) != nil
            }
        }
    }

    private func take(_ write: ScriptWrite) async throws(ScriptWrite.Refusal) {
        do throws(GossipStateError) {
            try await gossip.share(
                Array(write.key.utf8), write.value.map { Array($0.utf8) }, lifetime: write.lifetime, replaces: true)
        } catch {
            throw error == .badKey ? .malformed : .full
        }
    }

    // MARK: The values

    private func follow(_ key: [UInt8], isDeleted: Bool = false) async {
        let (value, facts) = await gossip.read { member, now in
            (
                ScriptValues.value(of: key, in: member, at: now),
                ScriptValues.concernsFacts(key) ? ScriptValues.facts(in: member) : nil
            )
        }
        state.act { state in
            state.keys.set(ScriptValues.name(of: key), to: value)
            // An earlier process may have left the key in the cache.
            if isDeleted, value == nil, ScriptWrite.fits(key, []) { state.keys.purge(ScriptValues.name(of: key)) }
            if let facts { state.facts.setAll(facts) }
        }
        changes.continuation.yield()
    }

    private func followAll() async {
        let (member, now) = await gossip.snapshot
        let (facts, (keys, unfit)) = (ScriptValues.facts(in: member), ScriptValues.keys(in: member, at: now))
        // A key may have changed since the snapshot, so each difference is looked up again.
        let differing = state.act { state in
            state.facts.setAll(facts)
            return state.keys.differences(from: keys)
        }
        for name in differing { await follow(ScriptValues.key(named: name)) }
        changes.continuation.yield()
        Gauge(label: "bin_state_keys").record(state.act { $0.keys.count })
        Gauge(label: "bin_state_keys_left_out").record(unfit + max(0, keys.count - CacheFeed.limit))
    }

    // MARK: The cache

    private func feedCache() async {
        for await _ in changes.stream {
            // Changes and repetitions take turns, so that neither starves the other.
            while !Task.isCancelled, state.act({ $0.isReachable }) {
                let fact = await send(\.facts) { $0.nextChange(at: $1) ?? $0.nextRepetition(at: $1) }
                let change = await send(\.keys) { $0.nextChange(at: $1) }
                let repetition = await send(\.keys) { $0.nextRepetition(at: $1) }
                guard fact || change || repetition else { break }
                // Leaves the management interface to others.
                if !fact, !change { try? await Task.wait(for: .milliseconds(1)) }
            }
        }
    }

    /// Sends the next command of a feed, and returns whether there was one.
    private func send(
        _ feed: any WritableKeyPath<State, CacheFeed> & Sendable,
        _ next: (inout CacheFeed, Instant) -> CacheFeed.Command?
    ) async -> Bool {
        let (now, start) = (clock.now, TimePoint.now)
        guard let command = state.act({ $0.isReachable ? next(&$0[keyPath: feed], now) : nil }) else { return false }
        do throws(ManagementError) {
            try await client.perform(command, cache: settings.cache, prefix: settings.prefix, within: Self.timeout)
            state.act { $0[keyPath: feed].performed(in: .now - start) }
            note(reading: nil)
        } catch {
            state.act { state in
                state[keyPath: feed].failed(command)
                state.isReachable = false
            }
            guard case .refused = error else { return true }
            note(reading: "the server refuses to write to its cache '\(settings.cache)': \(error)")
            // The server logs an error for each attempt.
            try? await Task.wait(for: .seconds(10))
        }
        return true
    }

    func note(reading obstacle: String?) {
        if state.act({ exchange(&$0.obstacles.reading, with: obstacle) }) != obstacle, let obstacle {
            output.complain("warning: the script cannot read the shared state, because \(obstacle)")
        }
    }
}

extension GossipEvent {
    fileprivate var changesMembers: Bool {
        switch self {
        case .joined, .memberUp, .memberSuspected, .memberDown, .memberLeft, .memberForgotten: true
        case .stateChanged, .identityConflict, .acquired, .lost, .refused: false
        }
    }
}
