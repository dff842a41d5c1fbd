import BINConformance
import BINMessages
import BINWire

/// A packet that may be invalid. The library's packet writer creates only valid ones.
struct RawPacket {
    var framing: Framing
    var capability: [UInt8]
    var type: Int32
    var version: Int16
    var body: [UInt8] = []
    /// The integers of the trailer, which follows the body.
    var trailer: [Int32] = []
    /// The undefined bytes in headers of 2.2: two after the length and two after the version.
    var undefined: (UInt16, UInt16) = (0, 0)

    var bodyOffset: Int { framing.fixedHeaderSize + capability.count + 4 }

    /// The bytes of the packet, with a correct length or checksum.
    var bytes: [UInt8] {
        var bytes = Array("P4CK".utf8)
        let length = bodyOffset + body.count + 4 * trailer.count
        switch framing {
        case .v2_1:
            bytes += [UInt8](littleEndian: UInt32(0))
            bytes += [UInt8](littleEndian: UInt32(truncatingIfNeeded: capability.count))
        case .v2_2:
            bytes += [UInt8](littleEndian: UInt16(truncatingIfNeeded: length)) + [UInt8](littleEndian: undefined.0)
            bytes += [UInt8](littleEndian: UInt16(bitPattern: version)) + [UInt8](littleEndian: undefined.1)
            bytes += [UInt8](littleEndian: UInt32(truncatingIfNeeded: capability.count))
        case .v2_3:
            bytes += [UInt8](littleEndian: UInt32(truncatingIfNeeded: length))
            bytes += [UInt8](littleEndian: UInt16(bitPattern: version))
            bytes += [UInt8](littleEndian: UInt16(truncatingIfNeeded: capability.count))
        }
        bytes += capability + [UInt8](littleEndian: UInt32(bitPattern: type)) + body
        for value in trailer { bytes += [UInt8](littleEndian: UInt32(bitPattern: value)) }
        if framing == .v2_1 { RawPacket.sign(&bytes) }
        return bytes
    }

    /// Writes the correct checksum into a 2.1 packet.
    static func sign(_ bytes: inout [UInt8]) {
        guard bytes.count >= 8 else { return }
        let checksum = Checksum.compute(Array(bytes[8...]).span.bytes)
        bytes.store(littleEndian: checksum, at: 4)
    }
}

/// A message in one layout, for which vectors are generated. A sync chunk includes the sync packet around it.
struct VectorSubject {
    let candidate: MessageCandidate
    /// The sync packet that carries the message; nil if the message is not a chunk.
    let carrier: MessageCandidate?
    /// The releases that send this message in this layout.
    let releases: ReleaseSet
    /// The versions of all layouts with the same capability and type.
    let versions: Set<Int16>
    /// False for a chunk that an older kind of sync packet carries, too. Such subjects need fewer vectors.
    let isFirstCarrier: Bool
    /// Whether this layout is the newest one of the message.
    let isNewest: Bool

    static let routing = Routing(cluster: 1, source: 1, destination: 2)

    /// All messages in the order of the catalogue, except envelopes (``EnvelopeVectors``).
    static let all: [VectorSubject] = {
        let families = Catalogue.declared.capabilities.flatMap(\.families)
        let carriers = families.flatMap(\.candidates).filter {
            $0.fields.last?.meaning == .chunks || $0.fields.last?.meaning == .unsizedChunks
        }
        return families.flatMap { family in
            family.candidates.filter { $0.identity.capability != Envelope.capability }.flatMap {
                candidate -> [VectorSubject] in
                let versions = Set(family.candidates.compactMap(\.identity.version))
                let namesakes = family.candidates.filter { $0.name.description == candidate.name.description }
                let isNewest = namesakes.last.map { same($0, candidate) } ?? true
                guard family.type == nil else {
                    return [
                        VectorSubject(
                            candidate: candidate, carrier: nil, releases: candidate.releases, versions: versions,
                            isFirstCarrier: true, isNewest: isNewest)
                    ]
                }
                let fitting = carriers.filter { $0.releases.overlaps(candidate.releases) }
                return fitting.enumerated().map { index, carrier in
                    VectorSubject(
                        candidate: candidate, carrier: carrier,
                        releases: carrier.releases.intersection(candidate.releases), versions: versions,
                        isFirstCarrier: index == 0, isNewest: isNewest)
                }
            }
        }
    }()

    var framing: Framing { carrier?.framing ?? candidate.framing }
    var isSized: Bool { carrier?.fields.last?.meaning == .chunks }
    private var header: MessageIdentity { carrier?.identity ?? candidate.identity }
    var hasTrailer: Bool { header.routing == .trailer }

    /// Returns whether this subject has the given message and the given sync packet.
    func isAbout(_ other: MessageCandidate, _ otherCarrier: MessageCandidate?) -> Bool {
        VectorSubject.same(candidate, other)
            && (carrier.map { mine in otherCarrier.map { VectorSubject.same(mine, $0) } ?? false }
                ?? (otherCarrier == nil))
    }

    private static func same(_ left: MessageCandidate, _ right: MessageCandidate) -> Bool {
        left.name.description == right.name.description && left.identity == right.identity
            && left.framing == right.framing && left.layouts[0].name == right.layouts[0].name
            && left.fields == right.fields
    }

    func group(_ vectors: [Vector]) -> VectorGroup {
        let names = candidate.layouts.filter { candidate.isExtension || $0.releases.overlaps(releases) }.map(\.name)
        let layout = names.reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }.joined(separator: "|")
        return VectorGroup(
            capability: candidate.identity.capability, message: candidate.name.description,
            type: candidate.identity.type, version: carrier == nil || isSized ? candidate.identity.version : nil,
            layout: layout, framing: framing, releases: releases,
            carrier: carrier.map { ($0.identity.type ?? 0, $0.identity.version ?? 0) }, vectors: vectors)
    }

    /// The first and the last release of each layout; `[nil]` if no release sends the message.
    var probes: [Release?] {
        guard !candidate.isExtension else { return [nil] }
        let sets = candidate.layouts.map { $0.releases.intersection(releases) }.filter { !$0.isEmpty }
        return sets.flatMap { set in
            let all = set.releases
            return all.count == 1 ? [all[0]] : [all[0], all[all.count - 1]]
        }
    }

    /// Returns a packet with the message `contents[0]`, or a sync packet with one chunk for each of `contents`.
    func raw(_ contents: [[UInt8]], routing: Routing = VectorSubject.routing, dataVersion: Int16? = nil) -> RawPacket {
        var packet = RawPacket(
            framing: framing, capability: Array(header.capability.utf8), type: header.type ?? 0,
            version: header.version ?? 0)
        if hasTrailer {
            packet.trailer = [routing.cluster, routing.source, routing.destination]
            if let other = routing.destinationCluster { packet.trailer.insert(other, at: 1) }
        }
        guard carrier != nil else {
            packet.body = contents.first ?? []
            return packet
        }
        let name = Array(candidate.identity.capability.utf8)
        packet.body = [UInt8](littleEndian: UInt16(truncatingIfNeeded: name.count)) + name
        if isSized { packet.body += [UInt8](littleEndian: Int32(dataVersion ?? candidate.identity.version ?? 0)) }
        for content in contents { SyncChunks.append(content.span.bytes, isSized: isSized, to: &packet.body) }
        return packet
    }

    /// The offset of the message in the packet. In a sync packet, this is the offset of the first chunk's content.
    var contentOffset: Int {
        let empty = raw([[]])
        return empty.bodyOffset + (carrier == nil ? 0 : empty.body.count)
    }

    /// Returns the message with the values of `filler`; nil if its packet would exceed `maximumLength` bytes.
    func content(_ filler: consuming Filler, maximumLength: Int = 60_000) -> [UInt8]? {
        var filler = filler
        var writer = PacketWriter(maximumLength: maximumLength)
        let name = Array("x".utf8)
        do {
            try writer.begin(capability: name.span.bytes, type: 0, version: 0, framing: candidate.framing)
            try candidate.fill(&filler, &writer)
            try writer.finish()
        } catch {
            return nil
        }
        return Array(writer.copyBytes().dropFirst(candidate.framing.fixedHeaderSize + 1 + 4))
    }

    /// Returns the fields of a message, with their offsets in the packet.
    func nodes(_ content: [UInt8]) -> [FieldNode] {
        let packet = raw([content]).bytes
        var nodes: [FieldNode] = []
        let start = contentOffset
        _ = candidate.describe(packet.span.bytes, start..<(start + content.count), &nodes)
        return nodes
    }

    /// Returns a vector that expects the fields that the library reads. Returns nil if the library refuses the packet,
    /// or if the result depends on the release.
    func reading(
        _ slug: String, _ comment: String, _ flags: [VectorFlag], _ packet: [UInt8], isStrict: Bool = true,
        release: Release? = nil
    ) -> Vector? {
        let readings = (release.map { [$0] } ?? probes).map {
            VectorReading(packet, framing: framing, release: $0).withoutLayout
        }
        guard let first = readings.first, readings.allSatisfy({ $0 == first }),
            case .read(let message, _, let fields, let routing) = first
        else { return nil }
        guard carrier != nil || message == candidate.name.description else { return nil }
        return Vector(
            slug: slug, comment: comment, flags: flags, packet: packet,
            expectation: .fields(fields, routing, isStrict: isStrict), release: release)
    }

    /// Returns a vector that expects the error `reason` at `offset`. Returns nil if the library accepts the packet or
    /// reports another error.
    func refusal(
        _ slug: String, _ comment: String, _ flag: VectorFlag, _ packet: [UInt8], _ reason: String, at offset: Int
    ) -> Vector? {
        let expected = VectorReading.refused(reason: reason, offset: offset)
        guard probes.allSatisfy({ VectorReading(packet, framing: framing, release: $0) == expected }),
            VectorReading(packet, framing: framing).isRefused
        else { return nil }
        return Vector(
            slug: slug, comment: comment, flags: [flag], packet: packet,
            expectation: .error(reason: reason, offset: offset))
    }
}

extension VectorReading {
    /// This result without the name of the layout, for comparison between releases.
    fileprivate var withoutLayout: VectorReading {
        guard case .read(let message, _, let fields, let routing) = self else { return self }
        return .read(message: message, layout: "", fields: fields, routing: routing)
    }
}
