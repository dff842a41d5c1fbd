package import BINFormats
package import BINMessages
package import BINReplica
package import BINWire
package import ManagementProtocol

/// What an agent knows at first hand (AG-7).
package struct HostReport: Equatable, Sendable {
    /// Changes whenever another field does, apart from `readingAge`. It is nil until the report is sent.
    package var serial: Int32?
    /// The name of the machine.
    package var host = ""
    /// The site of the server. Only servers of one site have the same contacts.
    package var site = ""
    package var release: Release?
    /// The cluster as the server lists it; nil if the server does not answer.
    package var listing: ClusterListing?
    /// The other clusters of the server, by id.
    package var otherListings: [Int32: ClusterListing] = [:]
    /// Why the server does not answer.
    package var failure = ""
    /// Whether nothing listens at its management interface.
    package var isStopped = false
    /// The numbers of records in the agent's copy; nil while the copy is stale.
    package var contacts: Int?
    package var dialogs: Int?
    /// The time since the start of the latest complete reading; nil unless the copy comes from logs.
    package var readingAge: Duration?
    /// The findings of the agent, as `doctor --json` prints them.
    package var findings: [JSONValue] = []
    package var examination: ServerExamination?
    /// The peers to which the packets of the server are shown to get through.
    package var reached: Set<Int32> = []
    /// Whether the host has the addresses of the server's SIP sockets; nil if that is unknown.
    package var addresses: [IPAddress: AddressState]?
    package var leftovers: [ClusterRecord.Kind: Leftovers] = [:]

    /// The largest number of nodes, capabilities, tags and findings that are read.
    private static let limit = 256

    package init() {}

    /// Returns the number of contacts or dialogs; nil unless the server answers, and the copy is current.
    package func count(of kind: ClusterRecord.Kind) -> Int? {
        listing == nil ? nil : kind == .contact ? contacts : dialogs
    }

    /// Returns whether two servers must have the same records of a kind. A silent server may.
    package func shares(_ kind: ClusterRecord.Kind, with other: HostReport) -> Bool {
        guard kind != .contact || site == other.site else { return false }
        func has(_ listing: ClusterListing?) -> Bool { listing.map { $0.capabilities[kind.capability] != nil } ?? true }
        return has(listing) && has(other.listing)
            || otherListings.contains { has($1) && (other.listing == nil || other.otherListings[$0].map(has) == true) }
            || listing == nil && other.otherListings.values.contains(where: has)
    }

    var members: [(name: String, value: JSONValue)] {
        [
            ("host", .string(host)), ("site", .string(site)), ("release", release.map { .string("\($0)") } ?? .null),
            ("cluster", listing.map(Self.json) ?? .null), ("failure", .string(failure)),
            ("contacts", contacts.map { .of($0) } ?? .null), ("dialogs", dialogs.map { .of($0) } ?? .null),
            ("readingAge", readingAge.map { .of($0.milliseconds) } ?? .null),
            ("otherClusters", .object(otherListings.sorted { $0.key < $1.key }.map { ("\($0)", Self.json($1)) })),
            ("findings", .array(findings)), ("examination", examination?.json ?? .null),
            ("reached", .array(reached.sorted().map { .of($0) })), ("stopped", .bool(isStopped)),
            ("routes", .bool(true)), ("serial", serial.map { .of($0) } ?? .null),
            ("addresses", addresses.map(Self.json) ?? .null),
            ("leftovers", .sorted(Dictionary(uniqueKeysWithValues: leftovers.map { ($0.rawValue, $1.json) }))),
        ]
    }

    init(_ object: JSONValue) {
        host = object.text(of: "host")
        site = object.text(of: "site")
        failure = object.text(of: "failure")
        serial = object["serial"]?.int32
        isStopped = object["stopped"] == .bool(true)
        release = Release(object.text(of: "release"))
        if case .object? = object["cluster"] { listing = object["cluster"].map(Self.listing) }
        if case .object(let members)? = object["otherClusters"] {
            for (name, value) in members.prefix(Self.limit) {
                if let id = Int32(name) { otherListings[id] = Self.listing(value) }
            }
        }
        contacts = object["contacts"]?.int32.map(Int.init)
        dialogs = object["dialogs"]?.int32.map(Int.init)
        readingAge = object["readingAge"]?.int32.map { .milliseconds($0) }
        findings = Self.list("findings", in: object)
        if let item = object["examination"], case .object = item { examination = ServerExamination(item) }
        reached = Set(Self.list("reached", in: object).compactMap(\.int32))
        for kind in [ClusterRecord.Kind.contact, .dialog] {
            leftovers[kind] = object["leftovers"]?[kind.rawValue].map(Leftovers.init)
        }
        if case .object? = object["addresses"] {
            let states = object.members(of: "addresses").compactMap { name, value in
                IPAddress(name).flatMap { address in value.string.flatMap(AddressState.init).map { (address, $0) } }
            }
            addresses = Dictionary(states) { first, _ in first }
        }
    }

    private static func json(_ addresses: [IPAddress: AddressState]) -> JSONValue {
        .sorted(Dictionary(addresses.map { ("\($0)", .string($1.rawValue)) }) { first, _ in first })
    }

    private static func list(_ name: String, in object: JSONValue) -> [JSONValue] {
        Array((object[name]?.array ?? []).prefix(limit))
    }

    private static func json(_ listing: ClusterListing) -> JSONValue {
        func flags(_ values: [String: Bool]) -> JSONValue {
            .object(values.sorted { $0.key < $1.key }.map { ($0, .bool($1)) })
        }
        let peers = listing.peers.sorted { $0.key < $1.key }.map { id, peer -> JSONValue in
            [
                "node": .of(id), "url": peer.url.map { .string("\($0)") } ?? .null, "link": .string("\(peer.link)"),
                "enabled": .bool(peer.isEnabled), "reachable": .bool(peer.isReachable),
            ]
        }
        // The neighbours of more than a hundred nodes would not fit into a message.
        let all = Set(listing.peers.keys).union(listing.neighbours.keys)
        var links = [JSONValue]()
        var meshes = [JSONValue]()
        for (id, others) in listing.neighbours.sorted(by: { $0.key < $1.key }) {
            let isMeshed = others.count > max(32, all.count / 2) && others.isSubset(of: all) && !others.contains(id)
            let named = JSONValue.array((isMeshed ? all.subtracting(others + [id]) : others).sorted().map { .of($0) })
            if isMeshed {
                meshes.append(["node": .of(id), "except": named])
            } else {
                links.append(["node": .of(id), "neighbours": named])
            }
        }
        return [
            "peers": .array(peers), "links": .array(links), "meshes": .array(meshes),
            "capabilities": flags(listing.capabilities),
            "tags": flags(listing.tags), "disabled": .array(listing.disabledCapabilities.sorted().map { .string($0) }),
        ]
    }

    private static func listing(_ object: JSONValue) -> ClusterListing {
        func flags(_ name: String) -> [String: Bool] {
            guard case .object(let members)? = object[name] else { return [:] }
            return Dictionary(members.prefix(limit).map { ($0, $1 == .bool(true)) }) { first, _ in first }
        }
        var listing = ClusterListing()
        for item in list("peers", in: object) {
            guard let id = item["node"]?.int32 else { continue }
            listing.peers[id] = ClusterListing.Peer(
                url: try? BINEndpoint(parsing: item.text(of: "url")), link: ListedLink(item.text(of: "link")),
                isEnabled: item["enabled"] == .bool(true), isReachable: item["reachable"] == .bool(true))
        }
        for item in list("links", in: object) {
            guard let id = item["node"]?.int32 else { continue }
            listing.neighbours[id] = Set(list("neighbours", in: item).compactMap(\.int32))
        }
        let meshes = list("meshes", in: object).compactMap { item in item["node"]?.int32.map { (id: $0, item: item) } }
        let all = Set(listing.peers.keys).union(listing.neighbours.keys).union(meshes.map(\.id))
        for (id, item) in meshes {
            listing.neighbours[id] = all.subtracting(list("except", in: item).compactMap(\.int32) + [id])
        }
        listing.capabilities = flags("capabilities")
        listing.tags = flags("tags")
        listing.disabledCapabilities = Set(list("disabled", in: object).compactMap(\.string))
        return listing
    }
}
