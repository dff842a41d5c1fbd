import AgentProtocol
import BINGossip
import BINNode
import BINProvisioning
import BINServices
import Phrases
import Scheduling

/// The settings with which an agent runs. A reload changes all of them, or none.
final class AgentReload: Sendable {
    private let service: SharedValue<AgentService>
    private let reread: @Sendable ([String: [UInt8]]) async throws -> AgentService
    let heal: Published<HealSettings>

    /// The key with which an agent tells the others of its keys.
    static let ringKey = Array("agent/keys".utf8)

    init(_ service: AgentService) {
        self.service = SharedValue(service)
        reread = service.reread
        heal = Published(service.settings.heal)
    }

    var current: AgentService { service.act { $0 } }

    /// Returns the keys of each member of the gossip that tells of them.
    static func rings(in gossip: GossipNode) async -> [(node: Int32, isAlive: Bool, ring: KeyRing)] {
        await gossip.members.compactMap { member in
            member.value(ringKey).map { (member.node, member.status == .alive, KeyRing(value: $0)) }
        }
    }

    /// Gives the gossip the present keys.
    func useKeys(in gossip: GossipNode) async {
        guard let keys = current.keys else { return }
        #if Sodium
            await gossip.use(keys)
        #endif
        try? await gossip.set(Self.ringKey, to: KeyRing(keys.fingerprints).value)
    }

    /// Reads the files again, and applies them. Returns what has changed, as a sentence.
    /// - Parameter credentials: the new contents of the files that only root can read; nil to keep the former ones.
    func reload(_ credentials: [String: [UInt8]]?, _ gossip: GossipNode?) async throws(ServiceFailure) -> String {
        let old = current
        var new: AgentService
        do { new = try await reread(credentials ?? old.credentials) } catch {
            throw ServiceFailure(description: "\(error); nothing is changed")
        }
        var (changed, restart) = old.settings.agentSettings(plan: old.plan).changes(
            to: new.settings.agentSettings(plan: new.plan))
        if (old.keys == nil) != (new.keys == nil) { restart.append("the keys") }
        let file = new.configurationFile.map { "\($0): " } ?? ""
        guard restart.isEmpty else {
            throw ServiceFailure(
                description: "\(file)a change of \(restart.listed) needs a restart of the agent; nothing is changed. "
                    + "'agent reload --restart' restarts the service without moving a tag")
        }
        if let keys = new.keys, keys != old.keys {
            if let gossip, let reason = await conflict(of: keys, in: gossip) {
                throw ServiceFailure(description: "the new keys are refused, because \(reason); nothing is changed")
            }
            changed.append("the keys")
        }
        if new.token != old.token { changed.append("the token") }
        if new.readToken != old.readToken { changed.append("the reading token") }
        new.madeToken = old.madeToken
        service.act { $0 = new }
        heal.update { $0 = new.settings.heal }
        if let gossip { await useKeys(in: gossip) }
        return changed.isEmpty ? "reloaded; nothing has changed" : "reloaded with changes of \(changed.listed)"
    }

    /// Hosts are often reloaded at the same moment, so the news of another one may still be on their way.
    private func conflict(of keys: GossipKeys, in gossip: GossipNode) async -> String? {
        let deadline = TimePoint.now + .seconds(2)
        while true {
            let others = await Self.rings(in: gossip).filter { $0.isAlive && $0.node != gossip.settings.node }
            let reason = KeyRing(keys.fingerprints).conflict(with: Dictionary(others.map { ($0.node, $0.ring) }) { $1 })
            guard reason != nil, .now < deadline, (try? await Task.wait(for: .milliseconds(100))) != nil else {
                return reason
            }
        }
    }
}
