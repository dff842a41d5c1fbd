import BINHealing
import BINMessages

/// The servers of a ``ModelSite`` with their connections, syncs and timers, and their effects on calls.
struct ModelCluster {
    /// The experience of the parties of one call.
    struct Effects {
        /// Whether a server has hung up on them.
        var isHungUp = false
        /// The number of CDRs that timers have caused. The BYE of a party causes a further one.
        var timedOut = 0
        var isRefused = false

        /// Returns whether the call is over in this cluster, while heedless parties go on in the other one.
        func endsAlone(_ site: ModelSite) -> Bool { isHungUp && site.conduct == .heedless }
    }

    private struct Connection {
        /// The packets that TCP still holds.
        var packets: [[UInt8]] = []
        var link = ServerLink(.direct)
        var lostSince: Int64?
    }

    var servers: [ModelServer]
    var effects: [String: Effects] = [:]
    /// For each server, the packets for its agent.
    var outboxes: [[[UInt8]]]
    /// Whether each server has got its first sync, or has given up on it as a seed.
    private(set) var isSynced: [Bool]
    /// The servers that have got a sync of which their agent does not know yet.
    var justSynced: Set<Int> = []
    /// The gateways of each server as its agent has last compared them.
    var seenGateways: [Int: [String: Int32]] = [:]
    /// By sender and receiver.
    private var connections: [[Connection]]
    /// The SQL tables of each server, which it writes every two seconds.
    private var tables: [ModelServer]
    /// The latest time at which answers to the pings of each server came back.
    private var answeredAt: [Int64]

    static let gateways: [String: Int32] = ["east": 0, "west": 0]
    /// The flags of a gateway that has answered no probe.
    static let failedProbe: Int32 = 4
    static let switchedOff: Int32 = 12
    static let pingFlag = "REMOVE"
    private static let pingTimeout: Int64 = 5000

    init(_ site: ModelSite) {
        servers = site.hosts.map { Self.emptyServer($0, site) }
        tables = servers
        servers[0].tags = site.tags.intersection([ModelSite.tag(0)])
        outboxes = site.hosts.map { _ in [] }
        isSynced = site.hosts.map { _ in true }
        answeredAt = site.hosts.map { _ in 0 }
        connections = site.hosts.map { _ in site.hosts.map { _ in Connection() } }
    }

    private static func emptyServer(_ host: Int, _ site: ModelSite) -> ModelServer {
        var server = ModelServer(
            Int32(host + 1), keepsTwins: site.circumstances.keepsTwins, release: site.release(of: host))
        server.gateways = gateways
        server.tags = site.isPair ? [] : site.tags.intersection([ModelSite.tag(host)])
        return server
    }

    func links(of host: Int) -> [Int32: ServerLink] {
        let others = connections.indices.filter { $0 != host }
        return Dictionary(uniqueKeysWithValues: others.map { (Int32($0 + 1), connections[host][$0].link) })
    }

    /// Lets a server make a change, and sends its packets.
    mutating func perform(at host: Int, _ change: (inout ModelServer) -> [[UInt8]]) {
        let packets = change(&servers[host])
        outboxes[host] += packets
        for other in connections.indices where other != host { connections[host][other].packets += packets }
    }

    /// - Parameter isLive: tells whether the parties of a call still answer pings.
    mutating func advance(in site: ModelSite, isLive: (String) -> Bool) {
        for host in site.hosts where site.startedAt[host] == site.now { restart(host, site) }
        if site.beginsFullStop { tables = site.hosts.map { Self.emptyServer($0, site) } }
        for tag in site.takenTags where site.hasTags {
            perform(at: site.serving[tag]) { $0.activate(ModelSite.tag(tag)) }
        }
        for sender in site.hosts { deliver(from: sender, site) }
        for host in site.hosts where site.isRunning(host) {
            if !isSynced[host] { sync(host, site) }
            if site.isPlugged(host), site.hasAddress(host) { answeredAt[host] = site.now }
            if site.now.isMultiple(of: 1000) { runTimers(of: host, site, isLive) }
            if site.circumstances.probesGateways, site.now.isMultiple(of: 2000) { probeGateways(from: host, site) }
            if site.shape == .scripts, site.conduct == .heedless { runScript(of: host, site) }
            if site.hasSQL, site.now.isMultiple(of: 2000) { tables[host] = servers[host] }
        }
    }

    mutating func deliver(from sender: Int, _ site: ModelSite) {
        for receiver in site.hosts where receiver != sender { transmit(from: sender, to: receiver, site) }
    }

    private mutating func restart(_ host: Int, _ site: ModelSite) {
        servers[host] = Self.emptyServer(host, site)
        servers[host].syncContacts(from: tables[host])
        servers[host].syncDialogs(from: tables[host])
        isSynced[host] = false
        answeredAt[host] = site.now
    }

    private mutating func transmit(from sender: Int, to receiver: Int, _ site: ModelSite) {
        var connection = exchange(&connections[sender][receiver], with: Connection())
        let path = site.isRunning(receiver) && !site.has(sender, \.endsHost) ? site.path(sender, receiver) : .lost
        if path == .open { for packet in connection.packets { servers[receiver].apply(packet) } }
        if path != .stalled { connection.packets = [] }
        let former = connection.link
        connection.link.path = path == .lost || !site.isRunning(sender) ? .none : path == .open ? .direct : .stalled
        connection.link.holdsPackets = !connection.packets.isEmpty
        connection.link.isDisabled = site.disables(sender, receiver)
        if former.path != connection.link.path { connection.link.breaks += 1 }
        if former.holdsPackets, connection.packets.isEmpty { connection.link.drains += 1 }
        if connection.link.path == .none {
            connection.lostSince = connection.lostSince ?? site.now
        } else if path == .open, let since = connection.lostSince.take(), site.now - since > 10_000 {
            // The node has counted as down. So the receiver learns of a takeover, and syncs the calls of that tag (DL-35).
            let tags = servers[sender].tags.intersection(
                site.serving.indices.filter { site.serving[$0] == sender }.map(ModelSite.tag))
            servers[receiver].tags.subtract(tags)
            if isSynced[sender], isSynced[receiver], case let donor = servers[sender] {
                servers[receiver].syncDialogs(from: donor) { $0.tag.map(tags.contains) == true }
                justSynced.insert(receiver)
            }
        }
        connections[sender][receiver] = connection
    }

    private mutating func sync(_ host: Int, _ site: ModelSite) {
        let age = site.now - site.startedAt[host]
        let found = site.hosts.first { isSynced[$0] && site.isRunning($0) && site.path(host, $0) == .open }
        guard age >= 1000, found != nil || host == 0 && age >= 5000 else { return }
        isSynced[host] = true
        justSynced.insert(host)
        guard let donor = found.map({ servers[$0] }) else { return }
        if !site.hasSQL { servers[host].syncContacts(from: donor) }
        servers[host].syncDialogs(from: donor)
        servers[host].gateways = donor.gateways
        servers[host].cache = donor.cache
    }

    /// Returns whether a server acts as a master. Without tags, it cannot tell that it has lost its network.
    private func isMaster(_ host: Int, _ site: ModelSite) -> Bool {
        site.hasTags ? !servers[host].tags.isEmpty : !site.isPlugged(host)
    }

    /// Lets a failure route give up one phone and one gateway that a server without a network cannot reach.
    private mutating func runScript(of host: Int, _ site: ModelSite) {
        guard site.now.isMultiple(of: 3000), !site.isPlugged(host), isMaster(host, site) else { return }
        if let contact = servers[host].contacts.min(by: { $0.uri < $1.uri }) {
            perform(at: host) { $0.remove(contact) }
        }
        if let name = servers[host].gateways.filter({ $1 == 0 }).keys.min() {
            perform(at: host) { $0.set(gateway: name, flags: Self.switchedOff) }
        }
    }

    private mutating func probeGateways(from host: Int, _ site: ModelSite) {
        guard isMaster(host, site) else { return }
        for (name, flags) in servers[host].gateways.sorted(by: <) where flags == 0 || flags == Self.failedProbe {
            let found = site.reaches(host, gateway: name) && site.hasAddress(host) ? 0 : Self.failedProbe
            if found != flags { perform(at: host) { $0.set(gateway: name, flags: found) } }
        }
    }

    private mutating func runTimers(of host: Int, _ site: ModelSite, _ isLive: (String) -> Bool) {
        // A server sends no packet when a contact expires.
        for contact in site.conduct == .heedless ? servers[host].contacts : [] where site.hasExpired(contact, at: host)
        {
            _ = servers[host].remove(contact, withAoR: false)
        }
        let isDeaf = site.now - answeredAt[host] > Self.pingTimeout
        for call in servers[host].dialogs {
            let hasExpired = call.timeout != 0 && call.timeout <= site.unixSeconds(at: host)
            guard call.tag.map(servers[host].tags.contains) != false else {
                if hasExpired { _ = servers[host].end(call) }
                continue
            }
            let isPingDue = site.now.isMultiple(of: Self.pingTimeout)
            let isLive = isLive(call.callID) && effects[call.callID]?.endsAlone(site) != true
            let lacksMedia = site.circumstances.hasMediaRelay && isDeaf && isMaster(host, site)
            guard hasExpired || lacksMedia || call.isPinged && isPingDue && (isDeaf || !isLive) else { continue }
            effects[call.callID, default: Effects()].timedOut += 1
            if site.isPlugged(host), isLive { effects[call.callID]?.isHungUp = true }
            perform(at: host) { $0.end(call) }
        }
        guard isDeaf, !site.isPlugged(host), isMaster(host, site) else { return }
        for contact in servers[host].contacts where contact.flagNames.contains(Self.pingFlag) {
            perform(at: host) { $0.remove(contact, withAoR: false) }
        }
    }
}
