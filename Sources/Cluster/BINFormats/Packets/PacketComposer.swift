package import BINCapture
package import BINMessages
package import BINWire
import Phrases

/// Composes packets from the JSON objects that `inspect --json` prints.
package final class PacketComposer {
    package struct Failure: Error, CustomStringConvertible {
        package let description: String

        init(_ description: String) { self.description = description }
    }

    /// A composed packet, with the time and addresses from its JSON object.
    package struct Composed {
        package var bytes: [UInt8]
        package var framing: Framing
        package var origin: PacketOrigin
    }

    private let catalogue: Catalogue
    private var writer = PacketWriter()
    /// The field that was looked up last, with the kind of value that it takes. Only one access is in progress at a time.
    @exclusivity(unchecked) var latestField: (name: String, value: JSONValue?, expected: StaticString)?
    /// Whether ``latestField`` is kept. That is slow, so it is done only when a failed packet is composed again.
    @exclusivity(unchecked) private(set) var notesFields = false
    /// The position of the latest field in its object.
    @exclusivity(unchecked) var latestMember = 0

    package init(_ catalogue: Catalogue = .declared) { self.catalogue = catalogue }

    /// Composes a packet that is to be sent or stored. Also refuses misspelt members, and those that contradict each other.
    package func composeWhole(_ object: JSONValue) throws(Failure) -> Composed {
        let members = PacketObject(object)
        if let damaged = try members.damaged() {
            guard let name = editedMember(of: object, damaged) else { return damaged }
            throw Failure("'\(name)' was edited, but the packet is damaged, so it can only be sent unchanged")
        }
        try members.checkSpelling()
        var identity = try members.identity()
        guard members.unknownBody(catalogue) == nil else { return try compose(object, as: identity) }
        if identity.version != nil, !members.statesVersion { identity.version = try onlyVersion(of: object, identity) }
        let composed = try compose(object, as: identity)
        try members.checkAgreement(of: identity, with: catalogue)
        return composed
    }

    /// Returns the name of a number or text that is not the same in the object and in its bytes.
    private func editedMember(of object: JSONValue, _ damaged: Composed) -> String? {
        let bytes = damaged.bytes.span.bytes
        guard object["bytes"] != nil, let header = try? PacketHeader(datagram: bytes, framing: damaged.framing) else {
            return nil
        }
        var (interpreter, description) = (Interpreter(release: nil, showing: catalogue), PacketDescription())
        interpreter.interpret(bytes, header, from: damaged.origin.source.address, listsFields: true, into: &description)
        let line = OutputBuffer(descriptor: -1, flushThreshold: 1024)
        PacketJSON(line).packet(bytes, header, description, at: 0)
        // A reader that knew the release may have chosen another layout, with other fields.
        guard let shown = try? JSONParser.parse(line.bytes), shown["layout"] == object["layout"],
            shown["error"]?["offset"] == object["error"]?["offset"]
        else { return nil }
        for part in ["fields", "routing"] {
            guard case .object(let members)? = shown[part] else { continue }
            for (name, value) in members {
                switch (value, object[part]?[name]) {
                case (.number(let own), .number(let given)?) where Double(own) != Double(given): return name
                case (.string(let own), .string(let given)?) where own != given: return name
                default: continue
                }
            }
        }
        return nil
    }

    /// Returns the only version that fits the fields of an object. Receivers drop packets with a wrong version.
    private func onlyVersion(of object: JSONValue, _ identity: PacketIdentity) throws(Failure) -> Int16 {
        let versions = catalogue.versions(for: identity)
        guard versions.count > 1 else { return versions.first ?? 1 }
        let fitting = versions.filter { version in
            var candidate = identity
            candidate.version = version
            return (try? compose(object, as: candidate)) != nil
        }
        guard fitting.count > 1 else { return fitting.first ?? versions[0] }
        throw Failure(
            "the object has no version, and its fields fit the versions \(fitting.map(String.init).listed); "
                + "add the one that its receivers expect")
    }

    /// Composes the packets of one JSON object. If the `packets` of an envelope were edited or filtered, returns them instead
    /// of the envelope, because its payload still has the original packets.
    package func composeAll(_ object: JSONValue) throws(Failure) -> [Composed] {
        let whole = try composeWhole(object)
        guard let listed = object["packets"]?.array, let packed = Self.packets(inEnvelope: whole.bytes) else {
            return [whole]
        }
        var packets: [[UInt8]] = []
        for (index, packet) in listed.enumerated() {
            // The JSON of a damaged packet is incomplete, so it cannot have been edited.
            let isDamaged = packet["error"] != nil && listed.count == packed.count
            packets.append(isDamaged ? packed[index] : try composeWhole(packet).bytes)
        }
        return packets == packed ? [whole] : packets.map { Composed(bytes: $0, framing: .v2_3, origin: whole.origin) }
    }

    private static func packets(inEnvelope bytes: [UInt8]) -> [[UInt8]]? {
        guard let header = try? PacketHeader(datagram: bytes.span.bytes, framing: .v2_3),
            Envelope.isEnvelope(header, bytes.span.bytes)
        else { return nil }
        var opener = EnvelopeOpener()
        var packets: [[UInt8]] = []
        try? opener.open(bytes.span.bytes, header) { packet, _ in packets.append(packet.array) }
        return packets.isEmpty ? nil : packets
    }

    package func compose(_ object: JSONValue) throws(Failure) -> Composed {
        try compose(object, as: PacketObject(object).identity())
    }

    private func compose(_ object: JSONValue, as identity: PacketIdentity) throws(Failure) -> Composed {
        let members = PacketObject(object)
        if let body = members.unknownBody(catalogue) { return try compose(body, identity, members) }
        if case .object? = object["error"] {
            throw Failure(
                "\(identity.capability) type \(identity.type ?? 0) could not be read to its last byte, "
                    + "so it cannot be composed again")
        }
        let routing = try members.routing()
        let inner = inner(of: object)
        let fields = JSONFields(object["fields"] ?? .object([]), inner)
        do throws(CompositionFailure) {
            try catalogue.compose(identity, from: fields, routing: routing, into: &writer)
        } catch {
            guard catalogue.has(capability: identity.capability) else {
                throw Failure("\(error); name its schema with --schema")
            }
            var anyLayout = identity
            anyLayout.layouts = []
            if case .undeclared = error, !catalogue.messageNames(for: anyLayout).isEmpty {
                throw Failure("this message has no layout '\(identity.layouts.joined(separator: "|").prefix(60))'")
            }
            if case .noValue = error {
                inner.notesFields = true
                try? catalogue.compose(identity, from: fields, routing: routing, into: &writer)
            }
            guard let field = inner.latestField, error == .noValue(field: field.name) else { throw Failure("\(error)") }
            let given = field.value.map { ", not \($0.text.prefix(40))" } ?? ", and is missing"
            throw Failure("\(error): it needs \(field.expected)\(given)")
        }
        return Composed(bytes: writer.copyBytes(), framing: identity.framing, origin: try members.origin())
    }

    private func compose(_ body: [UInt8], _ identity: PacketIdentity, _ members: PacketObject) throws(Failure)
        -> Composed
    {
        let routing = try members.routing()
        do throws(WireError) {
            let name = identity.capability.wireBytes
            try writer.begin(
                capability: name.span.bytes, type: identity.type ?? 0, version: identity.version ?? 0,
                framing: identity.framing)
            try writer.writeRaw(body.span.bytes)
            try writer.finish(routing: routing)
        } catch {
            throw Failure("\(error)")
        }
        return Composed(bytes: writer.copyBytes(), framing: identity.framing, origin: try members.origin())
    }

    /// Returns another composer for the packets and chunks inside `object`, because ``writer`` is in use. The layout of
    /// the chunks is the part after the `/` in `layout`.
    private func inner(of object: JSONValue) -> PacketComposer {
        let composer = PacketComposer(catalogue)
        composer.chunkLayouts = PacketObject.layouts(in: object["layout"]?.string ?? "").inner
        return composer
    }

    private var chunkLayouts: [String] = []

    /// Returns the chunks of a sync packet as bytes; nil if a chunk is not valid.
    package func chunks(_ value: JSONValue, of fields: JSONValue, sized: Bool) -> [UInt8]? {
        guard let chunks = value.array else { return value.bytes }
        // The capability may be missing if all chunks are empty.
        let capability = fields["capability"]?.string ?? ""
        let version = sized ? fields["dataVersion"]?.integer.flatMap { Int16(exactly: $0) } : nil
        let identity = PacketIdentity(
            capability: capability, type: nil, version: version, framing: .v2_3, layouts: chunkLayouts)
        var bytes: [UInt8] = []
        for chunk in chunks {
            var content: [UInt8] = []
            if !isEmpty(chunk, sized: sized) {
                let fields = sized ? chunk.withoutFirst("size") : chunk
                do throws(CompositionFailure) {
                    content = try catalogue.composeContent(identity, from: JSONFields(fields, self))
                } catch {
                    guard !Catalogue.declared.has(capability: capability), let body = fields.soleBody else {
                        return nil
                    }
                    content = body
                }
            }
            SyncChunks.append(content.span.bytes, isSized: sized, to: &bytes)
        }
        return bytes
    }

    /// Returns whether a chunk is empty (CL-57): it has the size 0 or, in layouts without sizes, no fields.
    private func isEmpty(_ chunk: JSONValue, sized: Bool) -> Bool {
        if sized { return chunk["size"]?.integer == 0 }
        guard case .object(let members) = chunk else { return false }
        return members.isEmpty
    }

    /// Composes the packet that a dialog variable contains; returns nil if `value` is not a packet.
    package func embedded(_ value: JSONValue) -> [UInt8]? {
        guard value["capability"] != nil, value["fields"] != nil else { return nil }
        return try? PacketComposer(catalogue).compose(value).bytes
    }
}
