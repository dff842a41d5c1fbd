public import BINCluster
public import BINTransport

/// Processes the packets of one capability, for example to store or print their data.
///
/// A ``ClusterNode`` makes one call at a time and keeps the order of each peer's packets. During a call it reads no
/// packets, so do slow work in another task.
public protocol CapabilityHandler: Sendable {
    /// The name of the capability, such as `usrloc-contact-repl`.
    var capability: String { get }

    /// Processes a packet that another node sent.
    /// - Parameter connection: the connection of the packet; nil if the packet was held back until the end of a sync.
    func receive(_ delivery: Delivery, on connection: PacketConnection?)

    /// Called each time this node requests a sync, including retries. Each sync sends all data from the start.
    func syncRequested()

    /// Applies one packet of a sync that this node requested.
    /// - Returns: the number of applied chunks (records). The sync fails if the total over all packets differs from the
    ///   number that the donor announced.
    func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int

    /// Returns all data of the capability for `node`, which requested a sync. Called only if
    /// ``BINCluster/CapabilityConfiguration/servesSync`` is true.
    func chunks(for node: Int32) -> SyncChunkSource?
}

extension CapabilityHandler {
    public func syncRequested() {}

    /// By default, discards the data and reports all chunks as applied.
    public func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int { part.count ?? 0 }

    /// By default, returns nil: this node cannot serve a sync.
    public func chunks(for node: Int32) -> SyncChunkSource? { nil }
}

/// The data that this node sends in a sync, one chunk at a time.
public struct SyncChunkSource: Sendable {
    /// The format version of the chunks (Spec/clusterer.md, SYNC).
    public var dataVersion: Int16
    /// Returns the next chunk, or nil after the last one. Only one task calls it at a time.
    public var next: @Sendable () -> [UInt8]?

    public init(dataVersion: Int16, next: @escaping @Sendable () -> [UInt8]?) {
        self.dataVersion = dataVersion
        self.next = next
    }
}
