package import BINWire

/// The message that announces a new back-to-back entity (Spec/b2b.md, type 1).
package struct EntityCreate: Message {
    package static let name: StaticString = "REPL_ENTITY_CREATE"

    package var entity = EntityState()
    package var tail = EntityTail()

    package init() {}

    package static func identity(in layout: EntityLayout) -> MessageIdentity? { layout.identity(type: 1) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try entity.fields(&visitor, in: layout)
        try tail.createFields(&visitor, in: layout, of: entity.moduleName)
    }

    package func isPlausible(in layout: EntityLayout, source: RawSpan) -> Bool {
        entity.isPlausible
            && tail.isPlausible(in: layout, of: entity.moduleName, kinds: [1, 3], source: source)
    }
}

/// The message that announces a change to a back-to-back entity (Spec/b2b.md, type 2).
package struct EntityUpdate: Message {
    package static let name: StaticString = "REPL_ENTITY_UPDATE"

    package var entity = EntityState()
    package var tail = EntityTail()

    package init() {}

    package static func identity(in layout: EntityLayout) -> MessageIdentity? { layout.identity(type: 2) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try entity.fields(&visitor, in: layout)
        try tail.updateFields(&visitor, in: layout, of: entity.moduleName)
    }

    package func isPlausible(in layout: EntityLayout, source: RawSpan) -> Bool {
        entity.isPlausible
            && tail.isPlausible(in: layout, of: entity.moduleName, kinds: [2, 3], source: source)
    }
}

/// The message that replaces the key that the owning module uses for an entity (Spec/b2b.md, type 3).
package struct EntityParameterUpdate: Message {
    package static let name: StaticString = "REPL_ENTITY_PARAM_UPDATE"

    package var key = EntityKey()
    /// The key that the owning module, such as b2b_logic, uses for the entity. Before 3.3, it has at most 21 bytes.
    package var logicKey = Text()

    package init() {}

    package static func identity(in layout: EntityLayout) -> MessageIdentity? { layout.identity(type: 3) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try key.fields(&visitor, in: layout)
        try visitor.text("logicKey", &logicKey, .plain, "new key of the upper module")
    }

    package func isPlausible(in layout: EntityLayout, source: RawSpan) -> Bool { key.isPlausible }
}

/// The message that announces that the INVITE of a back-to-back entity was acknowledged (Spec/b2b.md, type 4).
package struct EntityAcknowledge: Message {
    package static let name: StaticString = "REPL_ENTITY_ACK"

    package var entity = EntityState()
    package var tail = EntityTail()

    package init() {}

    package static func identity(in layout: EntityLayout) -> MessageIdentity? { layout.identity(type: 4) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try entity.fields(&visitor, in: layout)
        try tail.acknowledgeFields(&visitor, in: layout, of: entity.moduleName)
    }

    package func isPlausible(in layout: EntityLayout, source: RawSpan) -> Bool {
        entity.isPlausible
            && tail.isPlausible(in: layout, of: entity.moduleName, kinds: [2, 3], source: source)
    }
}

/// The content of a sync chunk: one entity, with the same fields as ``EntityCreate`` (Spec/b2b.md, sync).
package struct EntitySyncChunk: SingleGroupMessage {
    package static let name: StaticString = "sync-chunk"

    package var content = EntityCreate()

    package init() {}

    package static func identity(in layout: EntityLayout) -> MessageIdentity? {
        .chunk("b2be-entities-repl", version: 1)
    }
}
