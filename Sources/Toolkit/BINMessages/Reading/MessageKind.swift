/// The message in a packet, for use in a `switch`. ``ReleaseMessages/kind(of:)`` returns it.
///
/// The packet type alone is ambiguous: type 10 of `clusterer-extra` is a SYNC in 3.1 and a SYNC_REQ in 3.2.
public enum MessageKind: UInt8, Sendable {
    // Links and topology: capability `clusterer` in 2.3, `clusterer-internal` later.
    case ping, pong, linkStateUpdate, fullTopologyUpdate, unknownID, nodeDescription, capabilityUpdate
    // Joining a cluster, 2.3 only: capability `clusterer`.
    case joinRequest, joinAccept, joinConfirm, topologyDescription
    // Other messages of the cluster itself: capability `clusterer-extra`.
    case removeNode, genericMessage, managementCommand, syncRequest, syncPacket, syncEnd, sharingTagActive

    // Contacts: capability `usrloc-contact-repl`.
    case aorInsert, aorDelete, contactInsert, contactUpdate, contactDelete, contactSyncChunk
    // Dialogs and dialog profiles.
    case dialogCreated, dialogUpdated, dialogDeleted, dialogSharingTagActive, dialogCSeqUpdate, dialogValue
    case dialogSyncChunk, profileCounters
    // Counters of rate-limit pipes.
    case pipeCounters, pipeAggregateEdge, pipeAggregateCore

    // Extensions of this package.
    case deflateEnvelope
    case gossipSummary, gossipDigest, gossipDelta, heartbeatRequest, heartbeat, probeRequest, probeResult
    case leaseRequest, leaseAnswer, gossipMemory, gossipSealed

    /// Any other declared message. This package describes such messages, but keeps no state from them.
    case other

    /// Whether the cluster itself uses the message. Other messages belong to modules.
    var belongsToCluster: Bool { rawValue <= MessageKind.sharingTagActive.rawValue }

    /// The name of the message in the specification, such as `PING`; `other` for ``other``.
    public var name: String { Self.names[self] ?? "other" }

    private static let names = Dictionary(
        Catalogue.declared.candidates.filter { $0.kind != .other }
            .map { ($0.kind, $0.name.description) }
    ) { first, _ in first }
}
