import BINGossip
import BINManagement
import BINMember
import BINNode
import BINProvisioning
import BINWire
import ManagementProtocol
import Scheduling

// Announces the state of the server, notices its restarts, and keeps the subscription to its events.

extension ScriptState {
    /// The facts about one process of the server.
    private struct Process {
        let start: String?
        let hasTags: Bool
        /// When the subscription is renewed; nil if the script does not write, or cannot.
        var subscribeAt: TimePoint?
    }

    func watchServer(port: Int) async {
        let sip = address?.description ?? HostAndPort(gossip.settings.url.host, 5060).description
        await announce(ScriptValues.addressKey, sip)
        var (process, silentSince) = (Process?.none, TimePoint?.none)
        repeat {
            do throws(ManagementError) {
                try await look(at: &process, port: port)
                silentSince = nil
            } catch {
                guard !Task.isCancelled else { return }
                state.act { $0.isReachable = false }
                let since = silentSince ?? .now
                silentSince = since
                // One slow answer does not show that calls would fail.
                guard error.isDown || .now - since > Self.timeout else { continue }
                process = nil
                await announce(ScriptValues.statusKey, "down")
                note(reading: "\(error)")
            }
            await announce(FailoverSite.scriptKey, silentSince == nil ? String((problem ?? "").prefix(200)) : "")
            let facts = await gossip.read { member, _ in ScriptValues.facts(in: member) }
            state.act { $0.facts.setAll(facts) }
            // This also lets the cache get the values that are due again.
            changes.continuation.yield()
        } while (try? await Task.wait(for: .milliseconds(500))) != nil
    }

    private func look(at process: inout Process?, port: Int) async throws(ManagementError) {
        let start = try await client.start(within: Self.timeout)?.text
        if process == nil || process?.start != start { process = try await meet(startedAt: start) }
        if let due = process?.subscribeAt, due <= .now {
            process?.subscribeAt = try await subscribe(port: port) ? .now + .seconds(5) : nil
        }
        let load = try await client.load(within: Self.timeout)
        let tags =
            process?.hasTags == true ? try await client.tags(of: gossip.settings.cluster, within: Self.timeout) : [:]
        let names = tags.filter(\.value).keys.map { "\($0)" }.sorted()
        await announce(ScriptValues.tagsKey, names.joined(separator: "\n"))
        await announce(GossipKey.load, NodeLoad(dialogs: load.dialogs, transactions: load.transactions).bytes)
        await announce(ScriptValues.statusKey, "up")
        state.act { $0.isReachable = $0.hasCache }
    }

    /// Returns why a server with some commands cannot have the cache, as a phrase after "because".
    static func obstacle(to settings: StateSettings, _ commands: Set<String>) -> String? {
        settings.cache.hasPrefix("local") && !ManagementRequest.localCache.isAmong(commands)
            ? "the server does not load the module cachedb_local" : nil
    }

    private func meet(startedAt start: String?) async throws(ManagementError) -> Process {
        let commands = try await client.commandNames(within: Self.timeout)
        let obstacle = Self.obstacle(to: settings, commands)
        let writes = try await client.raises(ScriptWrite.event, within: Self.timeout)
        state.act { [now = clock.now] state in
            state.facts.restore(at: now)
            state.keys.restore(at: now)
            (state.hasCache, state.obstacles.writing) = (obstacle == nil, nil)
        }
        note(reading: obstacle)
        return Process(
            start: start, hasTags: ManagementRequest.tags.isAmong(commands), subscribeAt: writes ? .now : nil)
    }

    /// Returns false if the server refuses.
    private func subscribe(port: Int) async throws(ManagementError) -> Bool {
        do throws(ManagementError) {
            try await client.subscribe(to: ScriptWrite.event, port: port, seconds: 30, within: Self.timeout)
            return true
        } catch {
            guard case .refused = error else { throw error }
            let obstacle = "the server refuses to send \(ScriptWrite.event): load the module event_datagram"
            state.act { $0.obstacles.writing = obstacle }
            output.complain("warning: the script cannot write to the shared state, because \(obstacle)")
            return false
        }
    }

    private func announce(_ key: [UInt8], _ text: String) async { await announce(key, Array(text.utf8)) }

    /// Setting an equal value would still wake each reader of changes.
    private func announce(_ key: [UInt8], _ value: [UInt8]) async {
        if await gossip.value(key, of: gossip.settings.node) != value { try? await gossip.set(key, to: value) }
    }
}
