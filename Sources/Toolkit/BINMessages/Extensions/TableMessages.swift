package import BINWire

/// The layout of replicated tables (Spec/extensions/table.md), which no release of OpenSIPS has.
package enum TableLayout: UInt8, WireLayout {
    case a

    package static let capability = "ext-table"
    package static let version: Int16 = 1

    package var name: String { "TB-A" }
    package var releases: ReleaseSet { ReleaseSet() }

    fileprivate func identity(type: Int32) -> MessageIdentity {
        .packet(Self.capability, type: type, version: Self.version, routing: .trailer)
    }
}

/// The first packet of a follower on each connection (type 1).
package struct TableFollow: Message {
    package static let name: StaticString = "FOLLOW"

    package var rowCapability = Text()
    package var rowType: Int32 = 0
    package var epoch: UInt64 = 0
    package var revision: UInt64 = 0
    package var probe: UInt64 = 0

    package init() {}

    package static func identity(in layout: TableLayout) -> MessageIdentity? { layout.identity(type: 1) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: TableLayout) throws(WireError) {
        try visitor.text("rowCapability", &rowCapability, .plain, "capability of the wanted rows; empty for any")
        try visitor.integer("rowType", &rowType, .plain, "packet type of the wanted rows")
        try visitor.value64("epoch", &epoch, .bits, "epoch of the follower's copy; 0 without one")
        try visitor.value64("revision", &revision, .plain, "revision of the follower's copy")
        try visitor.value64("probe", &probe, .bits, "number that the producer returns in CURRENT")
    }
}

/// The question of a follower whether its copy is current (type 2).
package struct TableProbe: Message {
    package static let name: StaticString = "PROBE"

    package var revision: UInt64 = 0
    package var probe: UInt64 = 0

    package init() {}

    package static func identity(in layout: TableLayout) -> MessageIdentity? { layout.identity(type: 2) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: TableLayout) throws(WireError) {
        try visitor.value64("revision", &revision, .plain, "revision of the follower's copy")
        try visitor.value64("probe", &probe, .bits, "number that the producer returns in CURRENT")
    }
}

/// The beginning of a new copy (type 3).
package struct TableSnapshot: Message {
    package static let name: StaticString = "SNAPSHOT"

    package var rowCapability = Text()
    package var rowType: Int32 = 0
    package var epoch: UInt64 = 0
    package var revision: UInt64 = 0
    package var rowCount: Int32 = 0

    package init() {}

    package static func identity(in layout: TableLayout) -> MessageIdentity? { layout.identity(type: 3) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: TableLayout) throws(WireError) {
        try visitor.text("rowCapability", &rowCapability, .plain, "capability of the rows")
        try visitor.integer("rowType", &rowType, .plain, "packet type of the rows")
        try visitor.value64("epoch", &epoch, .bits, "random number of this run of the producer")
        try visitor.value64("revision", &revision, .plain, "revision at which the snapshot begins")
        try visitor.integer("rowCount", &rowCount, .plain, "number of rows at that revision")
    }
}

/// Rows that are set or removed (type 4).
package struct TableUpdate: Message {
    package static let name: StaticString = "UPDATE"

    package var previous: UInt64 = 0
    package var revision: UInt64 = 0
    package var continues: Int32 = 0
    package var entries: [TableEntry] = []

    package init() {}

    package static func identity(in layout: TableLayout) -> MessageIdentity? { layout.identity(type: 4) }

    @inline(__always)
    package mutating func fields(_ visitor: inout some Visitor, in layout: TableLayout) throws(WireError) {
        try visitor.value64("previous", &previous, .plain, "revision in the packet before")
        try visitor.value64(
            "revision", &revision, .plain, "latest revision whose entries are complete with this packet")
        try visitor.integer("continues", &continues, .boolean, "1 if the last batch goes on in the next packet")
        try visitor.records(FieldLabel("entries", "the changes, in order"), &entries, count: nil, in: layout)
    }
}

/// One row that is set or removed.
package struct TableEntry: FieldGroup {
    package var key = Text()
    package var rowVersion: Int32 = 0
    package var row = Text()

    package init() {}

    @inline(__always)
    package mutating func fields(_ visitor: inout some Visitor, in layout: TableLayout) throws(WireError) {
        try visitor.text("key", &key, .opaque, "the key of the row")
        try visitor.integer("rowVersion", &rowVersion, .plain, "version of the row; 0 removes the row")
        try visitor.text("row", &row, .opaque, "the fields of the row")
    }
}

/// The statement that the follower has got every revision (type 5).
package struct TableCurrent: Message {
    package static let name: StaticString = "CURRENT"

    package var revision: UInt64 = 0
    package var rowCount: Int32 = 0
    package var probe: UInt64 = 0

    package init() {}

    package static func identity(in layout: TableLayout) -> MessageIdentity? { layout.identity(type: 5) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: TableLayout) throws(WireError) {
        try visitor.value64("revision", &revision, .plain, "latest revision of the table")
        try visitor.integer("rowCount", &rowCount, .plain, "number of rows at that revision")
        try visitor.value64("probe", &probe, .bits, "number in the latest FOLLOW or PROBE")
    }
}

/// The last packet of a producer that does not serve a follower (type 6).
package struct TableRefusal: Message {
    package static let name: StaticString = "REFUSAL"

    package var reason = Text()

    package init() {}

    package static func identity(in layout: TableLayout) -> MessageIdentity? { layout.identity(type: 6) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: TableLayout) throws(WireError) {
        try visitor.text("reason", &reason, .plain, "a sentence for people")
    }
}
