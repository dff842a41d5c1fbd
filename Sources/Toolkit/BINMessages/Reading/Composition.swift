package import BINWire

/// The reason why a message cannot be composed from named values.
package enum CompositionFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// No declared message has this capability, type and version.
    case undeclared(String)
    /// The field has no value, or one of the wrong type or size.
    case noValue(field: String)
    /// The message has no field of this name, or the other values exclude the field.
    case noField(String)
    case wire(WireError)

    package var description: String {
        switch self {
        case .undeclared(let what): "\(what) is not declared"
        case .noValue(let field): "there is no suitable value for the field \(field)"
        case .noField(let name): "there is a value for \(name), which is not a field of this message"
        case .wire(let error): "\(error)"
        }
    }
}

/// The capability, type and version of a message to compose.
package struct PacketIdentity: Hashable, Sendable {
    package var capability: String
    /// The packet type; nil for the content of a sync chunk.
    package var type: Int32?
    /// The version in the packet header, or the data version of a sync chunk. Nil in releases without versions.
    package var version: Int16?
    package var framing: Framing
    /// The names of the allowed layouts; empty if all are allowed.
    package var layouts: [String]

    package init(capability: String, type: Int32?, version: Int16?, framing: Framing, layouts: [String]) {
        self.capability = capability
        self.type = type
        self.version = version
        self.framing = framing
        self.layouts = layouts
    }
}

extension Catalogue {
    /// Composes a whole packet from named values, in the newest allowed layout that has exactly these fields.
    /// - Throws: the reason why the newest allowed layout does not fit.
    package func compose(
        _ identity: PacketIdentity, from source: any FieldSource, routing: Routing?, into writer: inout PacketWriter
    ) throws(CompositionFailure) {
        _ = try write(identity, from: source, routing, &writer)
    }

    /// Composes the content of a sync chunk from named values: the fields without header and trailer.
    package func composeContent(
        _ identity: PacketIdentity, from source: any FieldSource
    ) throws(CompositionFailure) -> [UInt8] {
        var writer = PacketWriter()
        let start = try write(identity, from: source, nil, &writer)
        return Array(writer.copyBytes().dropFirst(start))
    }

    /// Returns the names of the messages that `identity` allows. Releases differ in the numbers of some messages.
    package func messageNames(for identity: PacketIdentity) -> [String] {
        Set(candidates(for: identity).map(\.name.description)).sorted()
    }

    /// Returns whether ``messageNames(for:)`` has a name, in any case.
    package func hasMessage(named name: String, for identity: PacketIdentity) -> Bool {
        let candidates = candidates(for: identity)
        return name.withBytes { name in candidates.contains { name.isEqual($0.name) } }
            || candidates.contains { $0.name.description.lowercased() == name.lowercased() }
    }

    /// Returns the declared versions of the message of `identity`, in ascending order. Its own version does not matter.
    package func versions(for identity: PacketIdentity) -> [Int16] {
        Set(layouts(for: identity).filter { $0.framing == identity.framing }.compactMap(\.identity.version)).sorted()
    }

    /// Returns whether the packets of `identity` end with their routing.
    package func hasTrailer(_ identity: PacketIdentity) -> Bool {
        let capability = identity.capability.withBytes { index.capability(named: $0) }
        guard identity.framing == .v2_3, case .trailer = index.routing(of: capability) else { return false }
        return true
    }

    /// Writes a packet, and returns the offset of its first field.
    private func write(
        _ identity: PacketIdentity, from source: any FieldSource, _ routing: Routing?, _ writer: inout PacketWriter
    ) throws(CompositionFailure) -> Int {
        var first: CompositionFailure?
        for candidate in candidates(for: identity) {
            do throws(CompositionFailure) {
                do throws(WireError) {
                    try writer.begin(
                        capability: identity.capability, type: identity.type ?? 0, version: identity.version ?? 0,
                        framing: identity.framing)
                } catch {
                    throw CompositionFailure.wire(error)
                }
                let start = writer.offset
                try candidate.compose(source, &writer)
                do throws(WireError) { try writer.finish(routing: routing) } catch {
                    throw CompositionFailure.wire(error)
                }
                return start
            } catch {
                first = first ?? error
            }
        }
        guard let type = identity.type else { throw first ?? .undeclared("a chunk of \(identity.capability)") }
        let version = identity.version.map { "\($0)" } ?? "-"
        throw first ?? .undeclared("\(identity.capability) type \(type) version \(version)")
    }

    /// Returns the layouts that `identity` allows in any version and framing.
    private func layouts(for identity: PacketIdentity) -> [MessageCandidate] {
        family(of: identity).filter { $0.hasLayout(among: identity.layouts) }
    }

    private func family(of identity: PacketIdentity) -> [MessageCandidate] {
        guard let capability = identity.capability.withBytes({ index.capability(named: $0) }),
            let family = index.family(identity.type, of: capability)
        else { return [] }
        return index.families[family].candidates
    }

    /// Returns the layouts that `identity` allows, newest first.
    private func candidates(for identity: PacketIdentity) -> [MessageCandidate] {
        var exact = family(of: identity).filter { candidate in
            candidate.framing == identity.framing
                && (candidate.identity.version == identity.version || (identity.type == nil && identity.version == nil))
                && candidate.hasLayout(among: identity.layouts)
        }
        exact.reverse()
        guard exact.isEmpty else { return exact }
        return layouts(for: identity).reading(later: identity.version, identity.framing).map { [$0] } ?? []
    }
}

extension MessageCandidate {
    /// - Parameter names: empty for any layout.
    fileprivate func hasLayout(among names: [String]) -> Bool {
        names.isEmpty || layouts.contains { names.contains($0.name) }
    }
}
