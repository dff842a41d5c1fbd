package import BINWire

/// A request for all data of a capability (Spec/clusterer.md, SYNC_REQ).
package struct SyncRequest: Message {
    package static let name: StaticString = "SYNC_REQ"

    package var capability = Text()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout.extraIdentity(type: 10, version: layout.syncVersion)
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("capability", &capability, .capability, "capability to sync")
    }
}

/// A part of the data of a capability, sent in answer to ``SyncRequest`` (Spec/clusterer.md, SYNC).
package struct SyncPacket: Message {
    package static let name: StaticString = "SYNC"

    package var capability = Text()
    /// The version of the capability's data format. Sent in sync v2 and later.
    package var dataVersion: Int32 = 0
    /// The position of the chunks in the packet. Use ``SyncChunks`` to iterate over them.
    package var chunks = Text()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout.extraIdentity(type: 11, version: layout.syncVersion)
    }

    package static func layoutName(in layout: ClustererLayout) -> String { "\(layout.name) v\(layout.syncVersion)" }

    package static func reading(version: Int16?, in layout: ClustererLayout) -> ClustererLayout? {
        version == layout.syncVersion ? layout : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("capability", &capability, .capability, "synced capability")
        if layout.syncVersion >= 2 {
            try visitor.integer("dataVersion", &dataVersion, .plain, "version of the data format of the capability")
            try visitor.rest("chunks", &chunks, .chunks, "chunks, each with its size")
        } else {
            try visitor.rest("chunks", &chunks, .unsizedChunks, "chunks without sizes")
        }
    }

    package func isPlausible(in layout: ClustererLayout, source: RawSpan) -> Bool {
        SyncChunks(source, range: chunks.range, isSized: layout.syncVersion >= 2).failure == nil
    }
}

/// The end of a sync (Spec/clusterer.md, SYNC_END).
package struct SyncEnd: Message {
    package static let name: StaticString = "SYNC_END"

    package var capability = Text()
    /// The number of chunks in the whole sync. Sent in sync v3.
    package var chunkCount: Int32 = 0

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout.extraIdentity(type: 12, version: layout.syncVersion)
    }

    package static func layoutName(in layout: ClustererLayout) -> String { "\(layout.name) v\(layout.syncVersion)" }

    package static func reading(version: Int16?, in layout: ClustererLayout) -> ClustererLayout? {
        version == layout.syncVersion ? layout : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("capability", &capability, .capability, "synced capability")
        if layout.syncVersion >= 3 {
            try visitor.integer("totalChunks", &chunkCount, .plain, "number of chunks in all packets of this sync")
        }
    }
}
