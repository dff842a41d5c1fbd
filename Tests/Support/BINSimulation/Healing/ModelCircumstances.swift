import BINWire

/// The settings of servers and the troubles that only histories with heedless users have. Times are milliseconds.
struct ModelCircumstances {
    /// A link that an operator has disabled on one server, as `clusterer_set_status` does.
    struct DisabledLink {
        let host: Int
        /// The disabled peer; nil if the server has disabled itself.
        let peer: Int?
        let period: Range<Int64>
    }

    /// A time in which a gateway answers no probes.
    struct Outage {
        let gateway: String
        /// The only server that cannot reach the gateway; nil for all.
        let host: Int?
        let period: Range<Int64>
    }

    /// Whether a media relay ends the calls of a server by MI when no media arrive.
    private(set) var hasMediaRelay = false
    private(set) var probesGateways = false
    /// Whether the servers have `matching_mode` 1. Two phones then share one URI.
    private(set) var keepsTwins = false
    /// The `max_contacts` of the registrar.
    private(set) var contactLimit: Int?
    /// Whether a registration beyond the limit removes the oldest contact. Otherwise it is refused.
    private(set) var evicts = false
    private(set) var disabledLinks: [DisabledLink] = []
    private(set) var outages: [Outage] = []

    init() {}

    init(hosts: Int, seed: UInt64) {
        var random = SeededRandom(seed: SeededRandom.mix(~seed))
        hasMediaRelay = random.happens(1, of: 2)
        probesGateways = random.happens(1, of: 2)
        keepsTwins = random.happens(1, of: 5)
        contactLimit = random.happens(1, of: 4) ? 2 : nil
        evicts = random.happens(1, of: 2)
        if random.happens(1, of: 3) {
            let host = random.below(hosts)
            let peer = random.happens(1, of: 2) ? (host + 1 + random.below(hosts - 1)) % hosts : nil
            disabledLinks = [DisabledLink(host: host, peer: peer, period: ModelSite.period(&random))]
        }
        outages = (0..<random.below(3)).map { _ in
            Outage(
                gateway: random.happens(1, of: 2) ? "east" : "west",
                host: random.happens(1, of: 2) ? random.below(hosts) : nil, period: ModelSite.period(&random))
        }
    }
}
