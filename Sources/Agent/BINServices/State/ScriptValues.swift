import BINFailover
import BINGossip
import BINMessages
import ManagementProtocol

/// The keys and values that a routing script finds in its cache (ST-1).
enum ScriptValues {
    typealias Values = [[UInt8]: CacheFeed.Value]

    /// The keys by which a node announces its server: `up` or `down`, the active tags in lines, and the address for SIP.
    static let statusKey = Array("server/status".utf8)
    static let tagsKey = Array("server/tags".utf8)
    static let addressKey = Array("server/address".utf8)

    private static let keyPrefix = Array("state/".utf8)

    static func name(of key: [UInt8]) -> [UInt8] { keyPrefix + key }
    static func key(named name: [UInt8]) -> [UInt8] { Array(name.dropFirst(keyPrefix.count)) }

    /// Whether a change must reach the facts at once. Loads do not: those of all nodes change all the time.
    static func concernsFacts(_ key: [UInt8]) -> Bool {
        [statusKey, tagsKey, addressKey].contains(key) || key.starts(with: "failover/drain/".utf8)
    }

    /// Returns the values about nodes and tags.
    static func facts(in member: GossipMember) -> Values {
        var (facts, least) = (Values(), [String: (weight: UInt64, node: Int32)]())
        func set(_ key: String, _ text: String) {
            let (key, value) = (Array(key.utf8), Array(text.utf8))
            if fits(key, value) { facts[key] = CacheFeed.Value(value) }
        }
        set("self", "\(member.configuration.node)")
        for node in member.nodes(in: MemberSelection()).reversed() {
            func text(_ key: [UInt8]) -> String? {
                member.value(key, of: node).map { String(decoding: $0, as: UTF8.self) }
            }
            guard let status = text(statusKey) else { continue }
            let isUp = status == "up" && member.isAlive(node)
            set("node/\(node)/status", isUp ? "up" : "down")
            guard isUp else { continue }
            set("node/\(node)/address", text(addressKey) ?? "")
            for tag in text(tagsKey)?.split(separator: "\n") ?? [] { set("tag/\(tag)", "\(node)") }
            guard let weight = member.load(of: node)?.weight else { continue }
            set("node/\(node)/load", "\(weight)")
            let drain = Order(.drain(node, true), at: 0)
            let order = member.value(drain.key, of: node).flatMap { Order(key: drain.key, value: $0) }
            guard order?.content != drain.content else { continue }
            let names = member.groups(of: node).union([text(GossipKey.site)].compactMap(\.self)).map { "/\($0)" }
            for name in [""] + names where weight <= least[name]?.weight ?? .max { least[name] = (weight, node) }
        }
        for (name, best) in least { set("least-loaded" + name, "\(best.node)") }
        return facts
    }

    /// Returns the value of a user's key; nil without one, or if it does not fit.
    static func value(of key: [UInt8], in member: GossipMember, at now: Instant) -> CacheFeed.Value? {
        member.currentValue(of: key, isOfUsers: true, at: now).flatMap { value($0, at: now) }
    }

    /// Returns the values of all keys of users, and the number of those that do not fit.
    static func keys(in member: GossipMember, at now: Instant) -> (Values, unfit: Int) {
        var (values, unfit) = (Values(), 0)
        for key in member.knownKeys {
            guard let shared = member.currentValue(of: key, isOfUsers: true, at: now) else { continue }
            if let value = value(shared, at: now) { values[name(of: key)] = value } else { unfit += 1 }
        }
        return (values, unfit)
    }

    private static func value(_ shared: SharedKey, at now: Instant) -> CacheFeed.Value? {
        guard fits(shared.key, shared.value) else { return nil }
        return CacheFeed.Value(shared.value, until: shared.lifetime.map(now.advanced))
    }

    /// A server refuses an empty value.
    private static func fits(_ key: [UInt8], _ value: [UInt8]) -> Bool {
        !value.isEmpty && ScriptWrite.fits(key, value)
    }
}
