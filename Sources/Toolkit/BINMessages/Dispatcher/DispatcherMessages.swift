package import BINWire

/// The layouts of dispatcher states (Spec/dispatcher.md). Both have the same fields; only 3.1 and later have syncs.
package enum DispatcherLayout: UInt8, WireLayout {
    /// DS-A, 3.0: there are no syncs.
    case capability
    /// DS-A, 3.1 and later: there are syncs.
    case sync

    package var name: String { "DS-A" }

    package var releases: ReleaseSet {
        switch self {
        case .capability: ReleaseSet(.series(3, 0))
        case .sync: ReleaseSet(.from((3, 1), through: (4, 1)))
        }
    }

    /// All bits that can be set in the state of a destination.
    static let knownBits: Int32 = 31
}

/// The message that announces a changed state of a destination (Spec/dispatcher.md, type 1).
package struct DispatcherStatusUpdate: Message {
    package static let name: StaticString = "REPL_DS_STATUS_UPDATE"

    /// The name of the partition, such as `default`.
    package var partition = Text()
    package var set: Int32 = 0
    package var address = Text()
    package var type: Int32 = 0
    package var state: Int32 = 0

    package init() {}

    package static func identity(in layout: DispatcherLayout) -> MessageIdentity? {
        .packet("dispatcher-status-repl", type: 1, version: 1, routing: .trailer)
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: DispatcherLayout) throws(WireError) {
        try visitor.text("partition", &partition, .plain, "name of the partition")
        try visitor.integer("setId", &set, .plain, "number of the set of destinations")
        try visitor.text("address", &address, .uri, "URI of the destination as provisioned")
        try visitor.integer("type", &type, .boolean, "1 sets the bits of state, 0 clears them")
        try visitor.integer(
            "state", &state, .dispatcherFlags,
            "1 inactive, 2 probing, 4 resets the failure count, 8 not yet in the database, 16 always probing")
    }

    package func isPlausible(in layout: DispatcherLayout, source: RawSpan) -> Bool {
        (0...1).contains(type) && state & ~DispatcherLayout.knownBits == 0
    }
}

/// The content of a sync chunk: one destination (Spec/dispatcher.md, sync; 3.1 and later).
package struct DispatcherSyncChunk: Message {
    package static let name: StaticString = "sync-chunk"

    package var partition = Text()
    package var set: Int32 = 0
    package var address = Text()
    package var state: Int32 = 0

    package init() {}

    package static func identity(in layout: DispatcherLayout) -> MessageIdentity? {
        layout == .sync ? .chunk("dispatcher-status-repl", version: 1) : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: DispatcherLayout) throws(WireError) {
        try visitor.text("partition", &partition, .plain, "name of the partition")
        try visitor.integer("setId", &set, .plain, "number of the set of destinations")
        try visitor.text("address", &address, .uri, "URI of the destination as provisioned")
        try visitor.integer("state", &state, .dispatcherFlags, "all bits; receivers use only 1 inactive and 2 probing")
    }

    package func isPlausible(in layout: DispatcherLayout, source: RawSpan) -> Bool {
        state & ~DispatcherLayout.knownBits == 0
    }
}
