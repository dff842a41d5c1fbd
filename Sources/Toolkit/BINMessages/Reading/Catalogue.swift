import BINWire

/// All declared messages, grouped by capability and packet type.
package struct Catalogue: Sendable {
    /// The messages that share a capability and a packet type.
    package struct Family: Sendable {
        /// The packet type; nil for sync chunks.
        package let type: Int32?
        /// The layouts in which these messages can be read, oldest first.
        package internal(set) var candidates: [MessageCandidate]
    }

    package struct Capability: Sendable {
        package let name: String
        package internal(set) var families: [Family]
    }

    package private(set) var capabilities: [Capability] = []
    private(set) var index = CatalogueIndex()

    /// All messages that this library declares.
    package static let declared = Catalogue()

    private init() {
        for (message, kind) in Catalogue.messages { add(message, kind) }
        index = CatalogueIndex(capabilities)
    }

    /// All messages in all their layouts.
    package var candidates: [MessageCandidate] { index.families.flatMap(\.candidates) }

    package func has(capability name: String) -> Bool { name.withBytes { index.capability(named: $0) != nil } }

    /// Returns a catalogue that also has the messages of a schema. A message may repeat a known one, but not change it.
    /// - Parameter lasting: returns a name as a `StaticString`, which descriptions of packets need.
    package func adding(_ messages: [MessageSchema], lasting: @escaping (String) -> StaticString) throws(SchemaFault)
        -> Catalogue
    {
        var catalogue = self
        var earlier = candidates.map(MessageSchema.init)
        for (index, message) in messages.enumerated() {
            do { try catalogue.add(message, after: earlier, lasting) } catch {
                throw SchemaFault(cause: error.cause, message: index, fields: error.fields)
            }
            earlier.append(message)
        }
        catalogue.index = CatalogueIndex(catalogue.capabilities)
        return catalogue
    }

    private mutating func add(
        _ message: MessageSchema, after earlier: [MessageSchema], _ lasting: @escaping (String) -> StaticString
    ) throws(SchemaFault) {
        let identity = message.identity
        let rivals = earlier.filter {
            $0.identity.capability == identity.capability && $0.framing == message.framing
                && ($0.identity.type, $0.identity.version) == (identity.type, identity.version)
        }
        if rivals.contains(where: { ($0.name, $0.identity, $0.fields) == (message.name, identity, message.fields) }) {
            return
        }
        if let rival = rivals.first {
            throw SchemaFault(cause: "\(identity.capability)/\(rival.name) already has this packet type and version")
        }
        let candidate = try SchemaCompiler.candidate(for: message, lasting: lasting)
        let known = capabilities.filter { $0.name == identity.capability }.flatMap(\.families).flatMap(\.candidates)
        if let routing = [candidate].routing, let other = known.routing, routing != other {
            throw SchemaFault(cause: "the routing must be '\(other)', as in the other messages of the capability")
        }
        add(candidate)
    }

    /// Returns the messages that a release has, in the order of their declaration.
    func roles(in release: Release) -> [MessageRole] { Catalogue.messages.compactMap { $0.type.role(in: release) } }

    private mutating func add<M: Message>(_ message: M.Type, _ kind: MessageKind) {
        for layout in M.Layout.allCases {
            if let candidate = MessageCandidate(M.self, kind, in: layout) { add(candidate) }
        }
    }

    /// Adds a candidate to its family. Layouts with the same fields share a candidate.
    private mutating func add(_ candidate: MessageCandidate) {
        let (name, type) = (candidate.identity.capability, candidate.identity.type)
        let capability = capabilities.firstIndex { $0.name == name } ?? capabilities.endIndex
        if capability == capabilities.endIndex { capabilities.append(Capability(name: name, families: [])) }
        guard let family = capabilities[capability].families.firstIndex(where: { $0.type == type }) else {
            capabilities[capability].families.append(Family(type: type, candidates: [candidate]))
            return
        }
        for (index, known) in capabilities[capability].families[family].candidates.enumerated() {
            if let joined = known.joined(with: candidate) {
                capabilities[capability].families[family].candidates[index] = joined
                return
            }
        }
        capabilities[capability].families[family].candidates.append(candidate)
    }

    /// Returns whether a release can sync a capability. Nil if no message of the capability is declared for the
    /// release, as with third-party modules.
    package func hasSync(capability name: String, in release: Release) -> Bool? {
        let families = capabilities.filter { $0.name == name }.flatMap(\.families)
        guard families.contains(where: { $0.candidates.contains { $0.releases.contains(release) } }) else { return nil }
        return families.contains { $0.type == nil && $0.candidates.contains { $0.releases.contains(release) } }
    }
}

extension [MessageCandidate] {
    /// The routing of these messages of one capability in framing 2.3; nil if they have no such packets.
    fileprivate var routing: RoutingKind? { first { $0.identity.type != nil && $0.framing == .v2_3 }?.identity.routing }
}

/// An index of messages by capability and packet type. Each received packet needs a lookup, so lookups copy nothing.
struct CatalogueIndex: Sendable {
    private struct Capability {
        /// The end of the capability's name in ``names``. The name begins where that of the preceding capability ends.
        var nameEnd: Int
        /// The index after the capability's last element in ``types`` and ``families``.
        var familiesEnd: Int
        var routing: RoutingKind
        var belongsToCluster: Bool
    }

    private var capabilities: [Capability] = []
    private var names: [UInt8] = []
    private var types: [Int32?] = []
    /// The families of all capabilities. ``types`` has the packet type of each.
    private(set) var families: [Catalogue.Family] = []

    init() {}

    init(_ declared: [Catalogue.Capability]) {
        for capability in declared {
            names += Array(capability.name.utf8)
            families += capability.families
            types += capability.families.map(\.type)
            let packets = capability.families.first { $0.type != nil }
            capabilities.append(
                Capability(
                    nameEnd: names.count, familiesEnd: families.count,
                    routing: capability.families.flatMap(\.candidates).routing ?? packets?.candidates.last?.identity
                        .routing ?? .trailer,
                    belongsToCluster: packets?.candidates.contains { $0.kind.belongsToCluster } ?? false))
        }
    }

    func capability(named name: RawSpan) -> Int? {
        let names = unsafe names.span.bytes
        var start = 0
        for index in capabilities.indices {
            let end = capabilities[index].nameEnd
            if end - start == name.byteCount, names.extracting(start..<end).isEqual(name) { return index }
            start = end
        }
        return nil
    }

    /// Returns the index in ``families`` for a packet type; nil if the type is undeclared. For sync chunks, pass nil as
    /// `type`.
    func family(_ type: Int32?, of capability: Int) -> Int? {
        let start = capability == 0 ? 0 : capabilities[capability - 1].familiesEnd
        for index in start..<capabilities[capability].familiesEnd where types[index] == type { return index }
        return nil
    }

    /// Returns the index in ``families`` for the sync chunks of a capability; nil if undeclared.
    func chunks(of capability: RawSpan) -> Int? { self.capability(named: capability).flatMap { family(nil, of: $0) } }

    /// Returns which part of a packet names the sender. For undeclared capabilities, this is the trailer.
    func routing(of capability: Int?) -> RoutingKind { capability.map { capabilities[$0].routing } ?? .trailer }

    func belongsToCluster(_ capability: Int?) -> Bool { capability.map { capabilities[$0].belongsToCluster } ?? false }
}
