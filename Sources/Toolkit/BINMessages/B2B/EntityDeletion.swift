public import BINWire

// A delete ends with fields of the module that owns the entity, but does not name the module (BB-1). The decoder
// therefore tries every message in this file.

/// The message that deletes a back-to-back entity, without fields of the owning module (Spec/b2b.md, type 5).
public struct EntityDelete: Message {
    public static let name: StaticString = "REPL_ENTITY_DELETE"

    public var key = EntityKey()

    public init() {}

    public static func identity(in layout: EntityLayout) -> MessageIdentity? { layout.identity(type: 5) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try key.fields(&visitor, in: layout)
    }

    public func isPlausible(in layout: EntityLayout, source: RawSpan) -> Bool { key.isPlausible }
}

/// The message that deletes a back-to-back entity of b2b_logic (Spec/b2b.md, type 5).
public struct LogicEntityDelete: Message {
    public static let name: StaticString = "REPL_ENTITY_DELETE"

    public var key = EntityKey()
    public var logic = LogicTail()

    public init() {}

    public static func identity(in layout: EntityLayout) -> MessageIdentity? { layout.identity(type: 5) }

    public static func layoutName(in layout: EntityLayout) -> String { "\(layout.name) b2b_logic" }

    public mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try key.fields(&visitor, in: layout)
        visitor.beginGroup("tail")
        try logic.tupleOnlyFields(&visitor, in: layout)
        visitor.endGroup()
    }

    public func isPlausible(in layout: EntityLayout, source: RawSpan) -> Bool {
        key.isPlausible && logic.isPlausible(in: layout, kinds: [0, 2, 3], source: source)
    }
}

/// The message that deletes a back-to-back entity of media_exchange (Spec/b2b.md, type 5).
public struct MediaEntityDelete: Message {
    public static let name: StaticString = "REPL_ENTITY_DELETE"

    public var key = EntityKey()
    public var media = MediaTail()

    public init() {}

    public static func identity(in layout: EntityLayout) -> MessageIdentity? { layout.identity(type: 5) }

    public static func layoutName(in layout: EntityLayout) -> String { "\(layout.name) media_exchange" }

    public mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try key.fields(&visitor, in: layout)
        visitor.beginGroup("tail")
        try media.deleteFields(&visitor, in: layout)
        visitor.endGroup()
    }

    public func isPlausible(in layout: EntityLayout, source: RawSpan) -> Bool {
        key.isPlausible && media.isPlausible(source: source)
    }
}
