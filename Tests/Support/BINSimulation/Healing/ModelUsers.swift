import BINHealing
import BINMessages
import BINWire

/// Phones, callers and an operator. They do the same in a cluster with agents and in one without, and know the truth.
struct ModelUsers {
    /// One record of the servers.
    enum Subject: Hashable {
        case phone(Int)
        case call(Int)
        case gateway(String)
        case key(String)

        var isPhoneOrCall: Bool {
            switch self {
            case .phone, .call: true
            case .gateway, .key: false
            }
        }

        init?(_ repaired: Repair.Subject) {
            if let index = repaired.contact.flatMap({ Int($0.dropFirst(4).prefix(while: \.isNumber)) }) {
                self = .phone(index)
            } else if let index = repaired.callID.flatMap({ Int($0) }) {
                self = .call(index)
            } else if repaired.kind == .gateway, let name = repaired.name?.split(separator: " ").last {
                self = .gateway(String(name))
            } else if repaired.kind == .cache, let name = repaired.name?.split(separator: "/").last {
                self = .key(String(name))
            } else {
                return nil
            }
        }
    }

    private struct Phone {
        var contact: Contact
        var isLive = false
        var changedAt: Int64 = -10_000
    }

    private struct Call {
        /// One for each passage through the cluster, with the index of its sharing tag.
        var dialogs: [(dialog: ModelCall, tag: Int)]
        let bucket: Int32
        let hasSessionTimer: Bool
        var isLive = true
        var changedAt: Int64 = 0
    }

    private var phones: [Phone]
    private var calls: [Call] = []
    /// For each server, the flags that the operator has last given each gateway there.
    private var gateways: [[String: Int32]]
    /// The same without the changes for single servers, which a restart ends.
    private var sharedGateways = ModelCluster.gateways
    private var operatedAt: Int64 = ModelAgents.start
    private var cache: ModelCache
    private var random: SeededRandom
    private let isHeedless: Bool
    /// Whether a server removes an AoR with its last contact. With SQL, it does not.
    private let removesAoRs: Bool
    /// The deeds of the latest step, as sentences.
    private(set) var deeds: [String] = []

    private static let pause: Int64 = 1500

    init(_ site: ModelSite, seed: UInt64) {
        isHeedless = site.conduct == .heedless
        removesAoRs = !site.hasSQL
        random = SeededRandom(seed: seed)
        gateways = site.hosts.map { _ in ModelCluster.gateways }
        cache = ModelCache(site, seed: seed)
        phones = (0..<12).map { index in
            // The first six share three addresses of record. Servers ping two phones, and two use TCP.
            let uri = Self.uri(of: site.circumstances.keepsTwins && index == 1 ? 0 : index)
            var contact = Contact(
                AddressOfRecord("user\(index < 6 ? index / 2 : index)"), uri: uri, expires: Contact.permanent)
            if index == 8 || index == 9 { contact.branchFlags = ModelServer.flags(named: [ModelCluster.pingFlag]) }
            if site.shape == .mixedReleases, [0, 1, 6, 7].contains(index) {
                contact.branchFlags = ModelServer.flags(named: ["NAT"])
            }
            if site.shape == .midRegistrar { contact.keyValues["expO"] = 3600 }
            return Phone(contact: contact)
        }
    }

    private static func uri(of phone: Int, port: Int? = nil) -> String {
        "sip:\(phone)@192.0.2.1" + (port.map { ":\($0)" } ?? "") + (phone >= 10 ? ";transport=tcp" : "")
    }

    // MARK: The truth

    /// Returns the time at which a phone has made a Call-ID. That of a heedless phone, which can share its URI, also names it.
    static func boot(of callID: String) -> (time: Int, phone: Substring?) {
        let parts = callID.split(separator: "-")
        return (parts.first.flatMap { Int($0) } ?? 0, parts.dropFirst().first)
    }

    var subjects: [Subject] {
        phones.indices.map(Subject.phone) + calls.indices.map(Subject.call)
            + ModelCluster.gateways.keys.sorted().map(Subject.gateway) + cache.keys.map(Subject.key)
    }

    /// Returns the records that a packet about one record can hit, including that one.
    func neighbours(of subject: Subject) -> [Subject] {
        switch subject {
        case .phone(let index): [subject, .phone(index ^ 1)]
        case .call(let index): calls.indices.filter { calls[$0].bucket == calls[index].bucket }.map(Subject.call)
        case .gateway, .key: [subject]
        }
    }

    static func callID(_ index: Int) -> String { "\(index)" }

    func isLive(_ callID: String) -> Bool { Int(callID).map { calls[$0].isLive } == true }

    /// Returns the forms in which a server should have a record.
    func truth(of subject: Subject, at host: Int) -> [String] {
        switch subject {
        case .phone(let index): phones[index].isLive ? [Self.form(phones[index].contact)] : []
        case .call(let index): calls[index].isLive ? calls[index].dialogs.map { Self.form($0.dialog) } : []
        case .gateway(let name): ["\(gateways[host][name] ?? 0)"]
        case .key(let name): cache.truth[host][name].map { [$0] } ?? []
        }
    }

    /// Returns the servers that serve a record, or one of the passages of a call.
    func servingHosts(of subject: Subject, _ cluster: ModelCluster, _ site: ModelSite) -> [Int] {
        guard case .call(let index) = subject else { return site.servingHosts(tag: nil, cluster.servers) }
        return calls[index].dialogs.flatMap { site.servingHosts(tag: $0.dialog.tag, cluster.servers) }
    }

    /// Returns the forms in which a server has a record. The contacts that a phone has left behind do not count.
    func forms(of subject: Subject, on server: ModelServer) -> [String] {
        switch subject {
        case .phone(let index): server.contacts(matching: phones[index].contact).map(Self.form).sorted()
        case .call(let index): server.dialogs.filter { $0.callID == Self.callID(index) }.map(Self.form).sorted()
        case .gateway(let name): ["\(server.gateways[name] ?? 0)"]
        case .key(let name): server.cache[name].map { [$0] } ?? []
        }
    }

    private static func form(_ contact: Contact) -> String {
        ([contact.callID, "\(contact.cseq)"] + contact.flagNames).joined(separator: "/")
    }

    private static func form(_ call: ModelCall) -> String {
        "\(call.passage)/\(call.variables["hop"] ?? "")/\(call.cseq)"
    }

    /// Returns whether complete logs suffice to heal a record. They do not if timers or reloads can change it.
    func mustHeal(_ subject: Subject) -> Bool {
        switch subject {
        // The removal of a phone with flags can be a timeout, because a new server cannot name the flags of an old one.
        case .phone(let index): phones[index].contact.flagNames.isEmpty
        case .call(let index): Set(calls[index].dialogs.map(\.tag)).count == 1
        case .gateway: false
        case .key(let name): name != ModelCache.counter
        }
    }

    // MARK: Deeds

    /// - Parameter clusters: the one with agents, and the control.
    mutating func act(on clusters: inout [ModelCluster], _ site: ModelSite, isBusy: Bool) {
        deeds = []
        for index in calls.indices where calls[index].isLive {
            if site.beginsFullStop || !isHeedless && clusters[0].effects[Self.callID(index)]?.isHungUp == true {
                calls[index].isLive = false
            } else if calls[index].hasSessionTimer, site.now - calls[index].changedAt >= 5000 {
                change(call: index, ends: false, &clusters, site)
            }
        }
        for index in phones.indices where site.beginsFullStop && (site.hasSQL || index >= 10) {
            phones[index].isLive = false
        }
        for index in phones.indices where site.hasExpired(phones[index].contact, at: 0) { phones[index].isLive = false }
        if site.beginsFullStop { sharedGateways = ModelCluster.gateways }
        for host in site.hosts where !site.isRunning(host) { gateways[host] = sharedGateways }
        deeds += cache.act(on: &clusters, site, isBusy: isBusy)
        let anyHost = random.below(site.hosts.count)
        let host = site.hasFloatingAddress ? site.serving[anyHost % site.serving.count] : anyHost
        guard isBusy, site.isUsable(host) else { return }
        switch random.below(site.now < ModelAgents.start ? 8 : 16) {
        case 0...5: change(phone: random.below(phones.count), at: host, &clusters, site)
        case 6, 7: beginCall(&clusters, site)
        case 8...10 where !calls.isEmpty:
            change(call: random.below(calls.count), ends: random.happens(1, of: 2), &clusters, site)
        case 11 where site.now - operatedAt > 4000 && site.isUsable(anyHost): operate(at: anyHost, &clusters, site)
        case 12 where isHeedless && !calls.isEmpty && random.happens(1, of: 3):
            endByMI(call: random.below(calls.count), at: anyHost, &clusters, site)
        case 13 where isHeedless && random.happens(1, of: 2):
            removeByMI(phone: random.below(phones.count), at: anyHost, &clusters, site)
        default: break
        }
    }

    /// Returns whether an end leaves a trace that some software could find.
    ///
    /// A server sends no packet about a record that it lacks. Without a log, only a record that was right everywhere shows its end.
    private func leavesTrace(_ subject: Subject, at host: Int, _ clusters: [ModelCluster], _ site: ModelSite) -> Bool {
        if isHeedless { return true }
        if site.keepsLog(of: host) {
            return forms(of: subject, on: clusters[0].servers[host]).count == truth(of: subject, at: host).count
        }
        return site.showsUnloggedEnd(at: host)
            && clusters.allSatisfy { cluster in
                site.hosts.allSatisfy {
                    !site.isRunning($0) || forms(of: subject, on: cluster.servers[$0]) == truth(of: subject, at: $0)
                }
            }
    }

    private mutating func change(phone index: Int, at host: Int, _ clusters: inout [ModelCluster], _ site: ModelSite) {
        var phone = phones[index]
        let leaves = phone.isLive && random.happens(1, of: 3)
        let reboots = !leaves && (phone.contact.callID.isEmpty || random.happens(1, of: 4))
        let replacesUnlogged = reboots && phone.isLive && !site.keepsLog(of: host)
        guard site.now - phone.changedAt >= Self.pause,
            !leaves && !replacesUnlogged || leavesTrace(.phone(index), at: host, clusters, site)
        else { return }
        if reboots { phone.contact.callID = "\(site.now)" + (isHeedless ? "-\(index)" : "") }
        if isHeedless, !leaves {
            // A NAT gives a phone another port, whether or not the phone has restarted.
            if random.happens(1, of: 8) { phone.contact.uri = Self.uri(of: index, port: 1024 + random.below(60_000)) }
            let isBrief = site.clocksAgree && random.happens(1, of: 3)
            phone.contact.expires = isBrief ? UInt64(site.unixSeconds(at: host) + 15) : Contact.permanent
        }
        phone.contact.cseq = reboots ? 1 : phone.contact.cseq + 1
        phone.contact.lastModified = UInt64(site.unixSeconds(at: host))
        phone.isLive = !leaves
        phone.changedAt = site.now
        phones[index] = phone
        deeds.append("phone(\(index)) \(leaves ? "leaves" : "registers") at node \(host + 1)")
        for world in clusters.indices {
            clusters[world].perform(at: host) { server in
                guard !leaves else { return remove(phone.contact, from: &server) }
                return server.register(
                    phone.contact, limit: site.circumstances.contactLimit, evicts: site.circumstances.evicts)
            }
        }
    }

    private func remove(_ contact: Contact, from server: inout ModelServer) -> [[UInt8]] {
        server.contacts(matching: contact).first.map { server.remove($0, withAoR: removesAoRs) } ?? []
    }

    /// Removes a contact as `ul_rm_contact` does. On a server with a disabled link, the operator means only that server.
    private mutating func removeByMI(
        phone index: Int, at host: Int, _ clusters: inout [ModelCluster], _ site: ModelSite
    ) {
        guard phones[index].isLive, site.isRunning(host) else { return }
        phones[index].isLive = site.hosts.allSatisfy { $0 == host || site.disables(host, $0) }
        deeds.append("phone(\(index)) is removed by MI at node \(host + 1)")
        for world in clusters.indices { clusters[world].perform(at: host) { remove(phones[index].contact, from: &$0) } }
    }

    /// Ends a call as `dlg_end_dlg` does, which a backup refuses. The parties hear of that only from a plugged server.
    private mutating func endByMI(call index: Int, at host: Int, _ clusters: inout [ModelCluster], _ site: ModelSite) {
        guard calls[index].isLive, site.isRunning(host) else { return }
        let serves = calls[index].dialogs.contains { site.serving[$0.tag] == host }
        guard serves || !site.isPlugged(host) else { return }
        calls[index].isLive = !site.isPlugged(host)
        deeds.append("call(\(index)) is ended by MI at node \(host + 1)")
        for world in clusters.indices {
            clusters[world].perform(at: host) { server in
                let tags = server.tags
                return server.dialogs.filter { $0.callID == Self.callID(index) && $0.tag.map(tags.contains) != false }
                    .flatMap { server.end($0) }
            }
        }
    }

    private mutating func beginCall(_ clusters: inout [ModelCluster], _ site: ModelSite) {
        let kind = random.below(8)
        let tags = (0..<(kind == 0 ? 2 : 1)).map { _ in random.below(site.serving.count) }
        guard tags.allSatisfy({ site.isUsable(site.serving[$0]) }) else { return }
        let dialogs = tags.enumerated().map { passage, tag in
            let isUntagged = !site.hasTags || isHeedless && kind == 5
            var dialog = ModelCall(Self.callID(calls.count), tag: isUntagged ? nil : ModelSite.tag(tag))
            dialog.passage = passage
            dialog.variables["hop"] = "\(passage)"
            dialog.cseq = 0
            dialog.isPinged = site.hasTags && (kind == 1 || kind == 2)
            dialog.start = site.unixSeconds(at: site.serving[tag])
            return (dialog, tag)
        }
        let hasSessionTimer = kind == 3 && site.clocksAgree
        calls.append(
            Call(dialogs: dialogs, bucket: kind == 4 ? 0 : Int32(calls.count + 1), hasSessionTimer: hasSessionTimer))
        change(call: calls.count - 1, ends: false, &clusters, site)
    }

    private mutating func change(call index: Int, ends: Bool, _ clusters: inout [ModelCluster], _ site: ModelSite) {
        var call = calls[index]
        let isNew = call.dialogs[0].dialog.cseq == 0
        let hosts = call.dialogs.map { site.serving[$0.tag] }
        // The update of a call with the number of another one corrupts that one beyond repair, so these calls have none.
        guard call.isLive, isNew || ends || call.bucket != 0, isNew || site.now - call.changedAt >= Self.pause,
            hosts.allSatisfy(site.isUsable),
            !ends || hosts.allSatisfy({ leavesTrace(.call(index), at: $0, clusters, site) })
        else { return }
        call.isLive = !ends
        call.changedAt = site.now
        for (passage, host) in hosts.enumerated() {
            call.dialogs[passage].dialog.cseq += 1
            if call.hasSessionTimer { call.dialogs[passage].dialog.timeout = site.unixSeconds(at: host) + 14 }
            let dialog = call.dialogs[passage].dialog
            deeds.append("call(\(index)) \(ends ? "ends" : isNew ? "begins" : "goes on") at node \(host + 1)")
            for world in clusters.indices where clusters[world].effects[dialog.callID]?.endsAlone(site) != true {
                let stored = clusters[world].servers[host].dialogs.first {
                    ($0.callID, $0.passage) == (dialog.callID, passage)
                }
                if stored == nil, !isNew {
                    clusters[world].effects[dialog.callID, default: .init()].isRefused = true
                } else if ends, let stored {
                    clusters[world].perform(at: host) { $0.end(stored) }
                } else {
                    clusters[world].perform(at: host) { $0.invite(dialog, bucket: call.bucket) }
                    clusters[world].deliver(from: host, site)
                }
            }
        }
        calls[index] = call
    }

    /// Switches a gateway for all servers, or without a packet for one, as a reload or a command on a backup does.
    private mutating func operate(at host: Int, _ clusters: inout [ModelCluster], _ site: ModelSite) {
        let name = random.happens(1, of: 2) ? "east" : "west"
        let flags: Int32 = (isHeedless ? gateways[host] : clusters[0].servers[host].gateways)[name] == 0 ? 12 : 0
        let isSilent = random.happens(1, of: 3) || !site.hasAddress(host)
        // A snapshot cannot reveal a change that reverts an earlier, unseen change.
        guard !isSilent || isHeedless || clusters[0].seenGateways[host] == clusters[0].servers[host].gateways else {
            return
        }
        operatedAt = site.now
        if !isSilent { sharedGateways[name] = flags }
        deeds.append("gateway(\"\(name)\") gets \(flags) at node \(host + 1)\(isSilent ? " without a packet" : "")")
        for other in site.hosts where other == host || !isSilent { gateways[other][name] = flags }
        for world in clusters.indices {
            clusters[world].perform(at: host) { $0.set(gateway: name, flags: flags).filter { _ in !isSilent } }
        }
    }
}
