import BINWire

/// The scripts that use the shared cache. They do the same in a cluster with agents and in one without, and know the truth.
struct ModelCache {
    let keys: [String]
    /// The values that each server should have.
    private(set) var truth: [[String: String]]
    /// The same without the steps of the counter, which no packet carries.
    private var shared: [String: String] = [:]
    private var changedAt: [String: Int64] = [:]
    private var random: SeededRandom

    /// The key that scripts also change as `cache_add` does.
    static let counter = "counter"

    init(_ site: ModelSite, seed: UInt64) {
        keys = site.shape == .cache ? ["a", "b", "c", Self.counter] : []
        truth = site.hosts.map { _ in [:] }
        random = SeededRandom(seed: ~seed)
    }

    /// Returns the deeds as sentences.
    mutating func act(on clusters: inout [ModelCluster], _ site: ModelSite, isBusy: Bool) -> [String] {
        guard !keys.isEmpty else { return [] }
        if site.beginsFullStop { shared = [:] }
        for host in site.hosts where !site.isRunning(host) { truth[host] = shared }
        if isBusy, site.conduct == .heedless, random.happens(1, of: 60) { return flush(&clusters, site) }
        let (key, host) = (keys[random.below(keys.count)], random.below(site.hosts.count))
        guard isBusy, random.happens(1, of: 4), site.isUsable(host), site.now - (changedAt[key] ?? -1500) >= 1500
        else { return [] }
        changedAt[key] = site.now
        let isSet =
            site.conduct == .heedless
            ? truth[host][key] != nil : clusters.allSatisfy { $0.servers[host].cache[key] != nil }
        let isSilent = key == Self.counter && isSet
        let value =
            !isSilent && key != Self.counter && random.happens(1, of: 3)
            ? nil : (key == Self.counter ? "" : "v") + "\(site.now)"
        if !isSilent { shared[key] = value }
        for other in site.hosts where other == host || !isSilent { truth[other][key] = value }
        for world in clusters.indices {
            clusters[world].perform(at: host) { $0.set(key: key, to: value).filter { _ in !isSilent } }
        }
        return ["key(\"\(key)\") gets \(value ?? "no value") at node \(host + 1)\(isSilent ? " without a packet" : "")"]
    }

    /// Empties the cache of one server or of all, as `cache_remove_chunk` does. That sends no packet.
    private mutating func flush(_ clusters: inout [ModelCluster], _ site: ModelSite) -> [String] {
        let hosts = random.happens(1, of: 3) ? [random.below(site.hosts.count)] : Array(site.hosts)
        if hosts.count > 1 { shared = [:] }
        for host in hosts {
            truth[host] = [:]
            for world in clusters.indices { clusters[world].servers[host].cache = [:] }
        }
        return ["the cache is flushed at the nodes \(hosts.map { $0 + 1 })"]
    }
}
