public import BINWire

/// Describes packets from senders whose release is unknown, and narrows down which releases they may run.
///
/// A packet does not name its layout. The interpreter therefore tries every layout that the capability, type and
/// version allow. A layout fits if it decodes the packet to the last byte, with plausible values. The sender must run a
/// release with such a layout, so its later packets are read only in layouts of these releases.
public struct Interpreter: Sendable {
    /// The release of all senders. If nil, the interpreter derives the release of each sender from its packets.
    package let forcedRelease: Release?
    /// For each sender, the releases that fit all its packets so far.
    package private(set) var senders: [Sender: ReleaseSet] = [:]

    /// The maximum number of remembered senders. Packets of further senders are read without knowledge of
    /// earlier packets.
    package static let senderLimit = 4096

    package private(set) var catalogue = Catalogue.declared
    /// Whether the body of an unknown capability is only bytes, and not an error.
    private var acceptsUnknown = false
    private let forced: ReleaseSet?
    /// The entry of ``senders`` for the sender of the last packet. Most packets change nothing in it.
    private var latest: (sender: Sender, releases: ReleaseSet)?
    private var layoutNames: [LayoutNameKey: String] = [:]

    /// - Parameter release: the release of all senders, if it is known.
    public init(release: Release? = nil) {
        self.forcedRelease = release
        self.forced = release.map { ReleaseSet($0) }
    }

    /// Creates an interpreter for tools, which show the packets of other capabilities than those of `catalogue` as bytes.
    package init(release: Release?, showing catalogue: Catalogue) {
        self.init(release: release)
        (self.catalogue, acceptsUnknown) = (catalogue, true)
    }

    /// Reads one packet into `description`, which can be reused. `address` identifies senders without a node id.
    public mutating func interpret(
        _ bytes: RawSpan, _ header: PacketHeader, from address: IPAddress,
        into description: inout PacketDescription
    ) {
        interpret(bytes, header, from: address, listsFields: true, into: &description)
    }

    /// - Parameters:
    ///   - releases: the releases that the sender may run; nil to derive them from its earlier packets.
    ///   - listsFields: false to save time by not listing fields that have no errors.
    ///     ``PacketDescription/listFields(of:into:)`` can list them later.
    package mutating func interpret(
        _ bytes: RawSpan, _ header: PacketHeader, from address: IPAddress, knowing releases: ReleaseSet? = nil,
        listsFields: Bool, into description: inout PacketDescription
    ) {
        description.reset()
        description.sender = .address(address)
        do throws(WireError) {
            let packet = try OpenedPacket(bytes, header, in: catalogue.index)
            if let cluster = packet.cluster, let node = packet.node {
                description.sender = .node(cluster: cluster, node: node)
            }
            description.routing = packet.routing
            description.body = packet.body
            description.releases = releases ?? forced ?? known(description.sender)
            interpret(packet, listsFields: listsFields, into: &description)
        } catch {
            let end = Swift.min(header.length, bytes.byteCount)
            description.body = Swift.min(header.bodyOffset, end)..<end
            refuse(bytes, header, .wire(error.code), at: Int(error.offset), &description)
            return
        }
        if !description.hasFailure, description.candidate?.kind == .deflateEnvelope {
            openEnvelope(bytes, header, from: address, into: &description)
        }
        remember(description)
    }

    private mutating func interpret(
        _ packet: OpenedPacket, listsFields: Bool, into description: inout PacketDescription
    ) {
        let (bytes, header, body) = (packet.bytes, packet.header, packet.body)
        guard let family = packet.family.map({ catalogue.index.families[$0] }) else {
            let reason = packet.isDeclared ? DecodingFailure.Reason.undeclaredType(header.type) : .undeclaredCapability
            return refuse(bytes, header, reason, &description)
        }
        let version = packet.version
        guard
            let choice = choose(
                family.candidates, { $0.framing == header.framing && $0.identity.version == version },
                description.releases,
                { $0.check(bytes, body) })
                ?? family.candidates.reading(later: version, header.framing).flatMap({ later in
                    choose([later], { _ in true }, description.releases, { $0.check(bytes, body) })
                })
        else {
            description.message = family.candidates.last { $0.framing == header.framing }?.name
            return refuse(bytes, header, .undeclaredVersion(header.version), &description)
        }
        // The chunks of a sync, and the errors in an envelope, are found through their fields.
        let isContainer = choice.candidate.kind == .syncPacket || choice.candidate.kind == .deflateEnvelope
        describe(packet, choice, listsFields: listsFields || isContainer || !choice.fits, &description)
        if !description.hasFailure, let chunks = description.nodes.last,
            chunks.meaning == .chunks || chunks.meaning == .unsizedChunks
        {
            describeChunks(bytes, chunks, listsFields: listsFields, &description)
        }
    }

    /// Opens an envelope and describes the packets inside, which also narrow down the releases of the sender.
    private mutating func openEnvelope(
        _ bytes: RawSpan, _ header: PacketHeader, from address: IPAddress,
        into description: inout PacketDescription
    ) {
        var opener = EnvelopeOpener()
        var packets: [EnvelopedPacket] = []
        do throws(WireError) {
            try opener.open(bytes, header) { packet, header in
                packets.append(EnvelopedPacket(bytes: packet.array, header: header))
            }
        } catch {
            let field = description.nodes.last { $0.offset <= error.offset }
            description.fail(
                .wire(error.code), at: Int(error.offset), Interpreter.name(header.capability, bytes),
                field: field?.name.description)
            return
        }
        for index in packets.indices {
            let packet = packets[index].bytes
            interpret(unsafe packet.span.bytes, packets[index].header, from: address, into: &packets[index].description)
        }
        description.packets = packets
        if let releases = senders[description.sender], forced == nil { description.releases = releases }
        // If an inner packet cannot be read, the envelope reports the same failure, at the offset of its payload field.
        guard let failure = packets.lazy.compactMap(\.description.failure).first else { return }
        description.failure = DecodingFailure(
            failure.reason, offset: Int(description.nodes.last?.offset ?? 0), capability: failure.capability,
            message: failure.message, layout: failure.layout, field: failure.field)
    }

    /// Returns the releases that a sender may run, as far as its earlier packets tell.
    private mutating func known(_ sender: Sender) -> ReleaseSet {
        if let latest, latest.sender == sender { return latest.releases }
        guard let releases = senders[sender] else { return .all }
        latest = (sender, releases)
        return releases
    }

    /// Remembers which releases the sender of a packet may run, unless the packet has errors.
    private mutating func remember(_ description: PacketDescription) {
        let (sender, releases) = (description.sender, description.releases)
        guard forced == nil, !description.hasFailure else { return }
        if let latest, latest == (sender, releases) { return }
        guard senders[sender] != nil || senders.count < Interpreter.senderLimit else { return }
        senders[sender] = releases
        latest = (sender, releases)
    }

    /// Describes the body as one field of unexplained bytes. The error is at `offset`, by default at the packet type.
    private func refuse(
        _ bytes: RawSpan, _ header: PacketHeader, _ reason: DecodingFailure.Reason, at offset: Int? = nil,
        _ description: inout PacketDescription
    ) {
        description.nodes.append(FieldNode(body: description.body))
        if header.length <= bytes.byteCount, isAcceptedUnknown(header.capability, bytes) { return }
        description.fail(reason, at: offset ?? header.typeOffset, Interpreter.name(header.capability, bytes))
    }

    private func isAcceptedUnknown(_ capability: Text, _ bytes: RawSpan) -> Bool {
        guard acceptsUnknown, let name = capability.string(in: bytes) else { return false }
        // Control characters show that the name is damaged.
        return name.printable == name && !catalogue.has(capability: name)
    }

    private static func name(_ capability: Text, _ bytes: RawSpan) -> String {
        capability.string(in: bytes) ?? "(a capability that is not UTF-8)"
    }

    // MARK: Choosing a layout

    /// The layout in which a packet is read, and the releases that it fits.
    private struct Choice {
        /// The newest candidate that fits the packet. If no candidate fits, the newest one that the sender may use.
        var candidate: MessageCandidate
        /// The older candidates that also fit the packet.
        var others: [MessageCandidate] = []
        /// The releases of all candidates that fit the packet.
        var releases: ReleaseSet
        var fits = true
        /// Whether the packet fits only releases that earlier packets of the sender had ruled out.
        var contradicts = false
    }

    /// Chooses among the candidates that `isPossible` allows. Those of the known releases come first. Returns nil if it
    /// allows none.
    private func choose(
        _ candidates: [MessageCandidate], _ isPossible: (MessageCandidate) -> Bool, _ known: ReleaseSet,
        _ verdict: (MessageCandidate) -> MessageCandidate.Verdict
    ) -> Choice? {
        func isAllowed(_ candidate: MessageCandidate) -> Bool {
            candidate.senderReleases.overlaps(known) && isPossible(candidate)
        }
        if let choice = best(of: candidates, isAllowed, verdict) { return choice }
        if forced == nil, var choice = best(of: candidates, { isPossible($0) && !isAllowed($0) }, verdict) {
            choice.contradicts = true
            return choice
        }
        return (candidates.last(where: isAllowed) ?? candidates.last(where: isPossible))
            .map { Choice(candidate: $0, releases: known, fits: false) }
    }

    private func best(
        of candidates: [MessageCandidate], _ isPossible: (MessageCandidate) -> Bool,
        _ verdict: (MessageCandidate) -> MessageCandidate.Verdict
    ) -> Choice? {
        var full: Choice?
        var byLength: Choice?
        for candidate in candidates where isPossible(candidate) {
            switch verdict(candidate) {
            case .fits: full = merged(full, candidate)
            case .fitsByLength: byLength = merged(byLength, candidate)
            case .fails: continue
            }
        }
        return full ?? byLength
    }

    private func merged(_ earlier: Choice?, _ candidate: MessageCandidate) -> Choice {
        guard let earlier else { return Choice(candidate: candidate, releases: candidate.senderReleases) }
        return Choice(
            candidate: candidate, others: earlier.others + [earlier.candidate],
            releases: earlier.releases.union(candidate.senderReleases))
    }

    /// Narrows the releases of the sender down to those of `choice`. Returns the name of the layout.
    private mutating func accept(_ choice: Choice, _ description: inout PacketDescription) -> String {
        if choice.contradicts {
            description.releases = choice.releases
            description.contradictsEarlierPackets = true
        } else if choice.fits {
            description.releases = description.releases.intersection(choice.releases)
        }
        return layoutName(choice, description.releases)
    }

    // MARK: Describing

    private mutating func describe(
        _ packet: OpenedPacket, _ choice: Choice, listsFields: Bool, _ description: inout PacketDescription
    ) {
        let (candidate, body) = (choice.candidate, packet.body)
        description.message = candidate.name
        description.layout = accept(choice, &description)
        description.candidate = candidate
        if !listsFields { description.unlisted = .body }
        let part =
            listsFields ? candidate.describe(packet.bytes, body, &description.nodes) : .init(end: body.upperBound)
        if part.end < body.upperBound { description.trailing = part.end..<body.upperBound }
        let reason: DecodingFailure.Reason
        if let error = part.error {
            reason = .wire(error.code)
        } else if part.end < body.upperBound {
            reason = .wire(.trailingBytes)
        } else if let forced, !candidate.senderReleases.overlaps(forced) {
            reason = .wrongRelease(forced)
        } else {
            return
        }
        description.fail(
            reason, at: part.error.map { Int($0.offset) } ?? part.end,
            Interpreter.name(packet.header.capability, packet.bytes), field: part.failedField?.description)
    }

    /// Describes the fields of each chunk in a sync packet. They replace `node`, which covers all chunks as one field.
    private mutating func describeChunks(
        _ bytes: RawSpan, _ node: FieldNode, listsFields: Bool, _ description: inout PacketDescription
    ) {
        description.nodes.removeLast()
        let isSized = node.meaning == .chunks
        var reader = SyncReader(range: node.text.range, isSized: isSized)
        let capability = description.nodes.first?.text ?? Text()
        if isAcceptedUnknown(capability, bytes) { reader.refusal = nil }
        if !reader.range.isEmpty, let name = try? capability.bytes(in: bytes),
            let family = catalogue.index.chunks(of: name)
        {
            let version = isSized ? description.nodes.last.map { Int16(truncatingIfNeeded: $0.value) } : nil
            let candidates = catalogue.index.families[family].candidates
            if let choice = choose(
                candidates, { !isSized || $0.identity.version == version }, description.releases,
                { reader.check($0, bytes) })
            {
                reader.candidate = choice.candidate
                description.chunkCandidate = choice.candidate
                let inner = accept(choice, &description)
                description.layout = description.layout.map { "\($0)/\(inner)" }
                if choice.fits, !listsFields { return description.unlisted = .chunks(reader.range, isSized: isSized) }
            } else {
                reader.refusal = .undeclaredVersion(version ?? 0)
            }
        }
        guard let failure = reader.describe(bytes, into: &description.nodes) else { return }
        if let trailing = failure.trailing { description.trailing = trailing }
        description.failure = DecodingFailure(
            failure.reason, offset: failure.offset, capability: Interpreter.name(capability, bytes),
            message: "sync-chunk", layout: description.layout, field: failure.field)
    }

    // MARK: Layout names

    /// The key of a cached layout name. Different messages can have the same releases, so both parts are needed.
    private struct LayoutNameKey: Hashable {
        var candidates: [ObjectIdentifier]
        var releases: ReleaseSet
    }

    /// Returns the names of the layouts that fit. The names are cached, because joining them for each packet is slow.
    private mutating func layoutName(_ choice: Choice, _ releases: ReleaseSet) -> String {
        let candidate = choice.candidate
        guard candidate.layouts.count > 1 || !choice.others.isEmpty else { return candidate.layouts[0].name }
        let candidates = choice.others + [candidate]
        let key = LayoutNameKey(candidates: candidates.map(ObjectIdentifier.init), releases: releases)
        if let name = layoutNames[key] { return name }
        let name = MessageCandidate.layoutName(of: candidates, for: releases)
        if layoutNames.count < 4096 { layoutNames[key] = name }
        return name
    }
}

extension PacketDescription {
    fileprivate mutating func fail(
        _ reason: DecodingFailure.Reason, at offset: Int, _ capability: String, field: String? = nil
    ) {
        failure = DecodingFailure(
            reason, offset: offset, capability: capability, message: message?.description, layout: layout, field: field)
    }
}

extension FieldNode {
    /// Creates a single field for a body or chunk of unknown content.
    init(body: Range<Int>) {
        self.init(.bytes, "body", .opaque, offset: body.lowerBound, end: body.upperBound, text: Text(body))
    }
}
