public import BINWire

/// A request for all data of a capability (Spec/clusterer.md, SYNC_REQ).
public struct SyncRequest: Message {
    public static let name: StaticString = "SYNC_REQ"

    public var capability = Text()

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout.extraIdentity(type: 10, version: layout.syncVersion)
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("capability", &capability, .capability, "capability to sync")
    }
}

/// A part of the data of a capability, sent in answer to ``SyncRequest`` (Spec/clusterer.md, SYNC).
public struct SyncPacket: Message {
    public static let name: StaticString = "SYNC"

    public var capability = Text()
    /// The version of the capability's data format. Sent in sync v2 and later.
    public var dataVersion: Int32 = 0
    /// The position of the chunks in the packet. Use ``SyncChunks`` to iterate over them.
    public var chunks = Text()

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout.extraIdentity(type: 11, version: layout.syncVersion)
    }

    public static func layoutName(in layout: ClustererLayout) -> String { "\(layout.name) v\(layout.syncVersion)" }

    public static func reading(version: Int16?, in layout: ClustererLayout) -> ClustererLayout? {
        version == layout.syncVersion ? layout : nil
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("capability", &capability, .capability, "synced capability")
        if layout.syncVersion >= 2 {
            try visitor.integer("dataVersion", &dataVersion, .plain, "version of the data format of the capability")
            try visitor.rest("chunks", &chunks, .chunks, "chunks, each with its size")
        } else {
            try visitor.rest("chunks", &chunks, .unsizedChunks, "chunks without sizes")
        }
    }

    public func isPlausible(in layout: ClustererLayout, source: RawSpan) -> Bool {
        SyncChunks(source, range: chunks.range, isSized: layout.syncVersion >= 2).failure == nil
    }
}

/// The end of a sync (Spec/clusterer.md, SYNC_END).
public struct SyncEnd: Message {
    public static let name: StaticString = "SYNC_END"

    public var capability = Text()
    /// The number of chunks in the whole sync. Sent in sync v3.
    public var chunkCount: Int32 = 0

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout.extraIdentity(type: 12, version: layout.syncVersion)
    }

    public static func layoutName(in layout: ClustererLayout) -> String { "\(layout.name) v\(layout.syncVersion)" }

    public static func reading(version: Int16?, in layout: ClustererLayout) -> ClustererLayout? {
        version == layout.syncVersion ? layout : nil
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("capability", &capability, .capability, "synced capability")
        if layout.syncVersion >= 3 {
            try visitor.integer("totalChunks", &chunkCount, .plain, "number of chunks in all packets of this sync")
        }
    }
}
