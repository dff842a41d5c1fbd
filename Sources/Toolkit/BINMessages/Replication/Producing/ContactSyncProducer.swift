public import BINWire

/// Encodes the answer to a SYNC_REQ for contacts (Spec/usrloc.md, sync; CL-53 to CL-58).
///
/// ```swift
/// var sync = try ContactSyncProducer(for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 7, destination: 2))
/// var output: [[UInt8]] = []
/// try sync.add(AoRRecord(AddressOfRecord("alice"))) { output.append(Array(copying: $0)) }
/// for contact in contacts { try sync.add(contact) { output.append(Array(copying: $0)) } }
/// try sync.end { output.append(Array(copying: $0)) }
/// ```
///
/// Add each AoR before its contacts. The closure receives every complete packet. Call ``end(_:)`` even if there are no
/// contacts, because it sends SYNC_END, which completes the sync.
public struct ContactSyncProducer: ~Copyable, Sendable {
    /// The release of the node that requested the sync.
    public let release: Release
    /// The cluster, this node as the source, and the requester as the destination.
    public let routing: Routing
    /// The size limit of a packet in bytes (`sync_packet_size`). A new packet begins if the length of the current
    /// packet plus the size of its last chunk exceeds the limit (CL-55).
    public let packetSize: Int
    /// The number of chunks added so far.
    public var chunkCount: Int { packer.chunkCount }

    private var contents: ChunkContents
    private var packer: SyncPacker

    /// - Parameters:
    ///   - routing: the cluster, this node as the source, and the requester as the destination.
    ///   - packetSize: the size limit of a packet in bytes. The default is that of OpenSIPS.
    /// - Throws: ``ProductionFailure``, for example for releases before 2.4, which have no sync.
    public init(for release: Release, routing: Routing, packetSize: Int = 32768) throws(ProductionFailure) {
        let layouts = ReplicationLayouts(release)
        guard let contactLayout = layouts.contact else { throw .unknownRelease(release) }
        guard layouts.sync != nil else { throw .notInRelease("contact sync", release) }
        let packer = try SyncPacker(
            contactLayout.capability, dataVersion: contactLayout.version ?? 0, for: release, routing: routing,
            packetSize: packetSize)
        contents = try ChunkContents(for: release)
        self.packer = packer
        self.release = release
        self.routing = routing
        self.packetSize = packetSize
    }

    /// Adds an AoR. Add its contacts directly after it.
    /// - Throws: ``ProductionFailure``. The sync can continue without the AoR.
    public mutating func add(_ record: AoRRecord, _ body: (RawSpan) -> Void) throws(ProductionFailure) {
        try packer.add(try contents.content(of: record), body)
    }

    /// Adds a contact of the AoR that was added last. In a sync, receivers always match contacts by URI and Call-ID, so
    /// ``Contact/matching`` has no effect.
    /// - Throws: ``ProductionFailure``. The sync can continue without the contact.
    public mutating func add(_ contact: borrowing Contact, _ body: (RawSpan) -> Void) throws(ProductionFailure) {
        try packer.add(try contents.content(of: contact), body)
    }

    /// Ends the sync: passes the last packet and SYNC_END to `body`. Afterwards, another sync can begin.
    public mutating func end(_ body: (RawSpan) -> Void) throws(ProductionFailure) {
        try packer.end(body)
    }
}
