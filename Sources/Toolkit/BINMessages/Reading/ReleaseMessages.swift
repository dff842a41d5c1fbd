import BINWire

/// The messages that one release sends, with their versions and layouts. Create one value per release, not per packet,
/// because creating it takes microseconds.
public struct ReleaseMessages: Sendable {
    public let release: Release
    private let framing: Framing
    package let layouts: ReplicationLayouts
    /// The messages of the release, by their index in ``CatalogueIndex/families``; nil where the release has none.
    private let messages: [(kind: MessageKind, version: Int16?)?]

    public init(_ release: Release) {
        self.release = release
        framing = release.framing
        layouts = ReplicationLayouts(release)
        let releases = ReleaseSet(release)
        messages = Catalogue.declared.index.families.map { family in
            family.candidates.first { $0.senderReleases.overlaps(releases) }.map { ($0.kind, $0.identity.version) }
        }
    }

    /// Returns the kind of `packet`, assuming that this release sent it; nil if the release has no such message.
    public func kind(of packet: borrowing OpenedPacket) -> MessageKind? {
        guard let index = packet.family, packet.header.framing == framing else { return nil }
        return messages[index]?.kind
    }

    /// Returns the Swift type for the message in `packet`; nil if the release has no such message.
    package func messageType(of packet: borrowing OpenedPacket) -> (any Message.Type)? {
        guard let index = packet.family, packet.header.framing == framing else { return nil }
        let releases = ReleaseSet(release)
        return Catalogue.declared.index.families[index].candidates.first { $0.senderReleases.overlaps(releases) }?
            .message
    }

    /// Returns whether `packet` has the version that this release sends. Receivers may accept others: see
    /// ``Message/reading(version:in:)``.
    func hasOwnVersion(_ packet: borrowing OpenedPacket) -> Bool {
        guard let index = packet.family, let message = messages[index] else { return false }
        return message.version == packet.version
    }

    /// Returns the kind of message in the sync chunks of `capability`; nil if the release cannot sync it.
    package func chunkKind(of capability: RawSpan) -> MessageKind? {
        Catalogue.declared.index.chunks(of: capability).flatMap { messages[$0]?.kind }
    }
}

extension ReleaseMessages: Hashable {
    public static func == (left: Self, right: Self) -> Bool { left.release == right.release }
    public func hash(into hasher: inout Hasher) { hasher.combine(release) }
}
