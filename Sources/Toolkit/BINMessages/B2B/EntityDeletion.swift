package import BINWire

// A delete ends with fields of the module that owns the entity, but does not name the module (BB-1). The decoder
// therefore tries every message in this file.

/// The message that deletes a back-to-back entity, without fields of the owning module (Spec/b2b.md, type 5).
package struct EntityDelete: Message {
    package static let name: StaticString = "REPL_ENTITY_DELETE"

    package var key = EntityKey()

    package init() {}

    package static func identity(in layout: EntityLayout) -> MessageIdentity? { layout.identity(type: 5) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try key.fields(&visitor, in: layout)
    }

    package func isPlausible(in layout: EntityLayout, source: RawSpan) -> Bool { key.isPlausible }
}

/// The message that deletes a back-to-back entity of b2b_logic (Spec/b2b.md, type 5).
package struct LogicEntityDelete: Message {
    package static let name: StaticString = "REPL_ENTITY_DELETE"

    package var key = EntityKey()
    package var logic = LogicTail()

    package init() {}

    package static func identity(in layout: EntityLayout) -> MessageIdentity? { layout.identity(type: 5) }

    package static func layoutName(in layout: EntityLayout) -> String { "\(layout.name) b2b_logic" }

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try key.fields(&visitor, in: layout)
        visitor.beginGroup("tail")
        try logic.tupleOnlyFields(&visitor, in: layout)
        visitor.endGroup()
    }

    package func isPlausible(in layout: EntityLayout, source: RawSpan) -> Bool {
        key.isPlausible && logic.isPlausible(in: layout, kinds: [0, 2, 3], source: source)
    }
}

/// The message that deletes a back-to-back entity of media_exchange (Spec/b2b.md, type 5).
package struct MediaEntityDelete: Message {
    package static let name: StaticString = "REPL_ENTITY_DELETE"

    package var key = EntityKey()
    package var media = MediaTail()

    package init() {}

    package static func identity(in layout: EntityLayout) -> MessageIdentity? { layout.identity(type: 5) }

    package static func layoutName(in layout: EntityLayout) -> String { "\(layout.name) media_exchange" }

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try key.fields(&visitor, in: layout)
        visitor.beginGroup("tail")
        try media.deleteFields(&visitor, in: layout)
        visitor.endGroup()
    }

    package func isPlausible(in layout: EntityLayout, source: RawSpan) -> Bool {
        key.isPlausible && media.isPlausible(source: source)
    }
}
