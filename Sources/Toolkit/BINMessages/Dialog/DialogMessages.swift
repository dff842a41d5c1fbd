public import BINWire

/// The message that announces a newly confirmed dialog (Spec/dialog.md, type 1).
public struct DialogCreated: SingleGroupMessage {
    public static let name: StaticString = "created"

    public var content = DialogState()

    public init() {}

    public static func identity(in layout: DialogLayout) -> MessageIdentity? { layout.identity(type: 1) }
}

/// The message that announces a changed dialog (Spec/dialog.md, type 2).
public struct DialogUpdated: SingleGroupMessage {
    public static let name: StaticString = "updated"

    public var content = DialogState()

    public init() {}

    public static func identity(in layout: DialogLayout) -> MessageIdentity? { layout.identity(type: 2) }
}

/// The content of a sync chunk: one dialog (Spec/dialog.md, sync).
public struct DialogSyncChunk: SingleGroupMessage {
    public static let name: StaticString = "sync-chunk"

    public var content = DialogState()

    public init() {}

    public static func identity(in layout: DialogLayout) -> MessageIdentity? {
        guard layout >= .e2_4 else { return nil }
        return .chunk(layout.capability, version: layout.version)
    }
}

/// The message that announces the end of a dialog (Spec/dialog.md, type 3).
public struct DialogDeleted: Message {
    public static let name: StaticString = "deleted"

    /// The node id of the sender. Sent by 2.2 only.
    public var serverID: Int32 = 0
    public var callID = Text()
    public var fromTag = Text()
    public var toTag = Text()
    public var hashID: Int32 = 0

    public init() {}

    public static func identity(in layout: DialogLayout) -> MessageIdentity? { layout.identity(type: 3) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: DialogLayout) throws(WireError) {
        if layout.hasServerID { try visitor.serverID(&serverID) }
        try visitor.text("callid", &callID, .plain, "Call-ID")
        try visitor.text("fromTag", &fromTag, .plain, "tag of the caller")
        try visitor.text("toTag", &toTag, .plain, "tag of the callee")
        if layout.hasDialogID {
            try visitor.integer("hId", &hashID, .plain, "number of the dialog in its hash bucket")
        }
    }
}

/// The message that announces the last CSeq generated for one leg of a dialog (Spec/dialog.md, CSeq update).
package struct DialogCSeqUpdate: Message {
    package static let name: StaticString = "cseq-update"

    package var callID = Text()
    package var oppositeTag = Text()
    package var legTag = Text()
    package var hashID: Int32 = 0
    package var generatedCSeq: Int32 = 0

    package init() {}

    package static func identity(in layout: DialogLayout) -> MessageIdentity? {
        switch layout {
        case .f: layout.identity(type: 5)
        case .g...: layout.identity(type: 4)
        default: nil
        }
    }

    /// Returns the layout that a receiver expects in a packet with `version`. Up to D-J, receivers ignore the version.
    package static func reading(version: Int16?, in layout: DialogLayout) -> DialogLayout? {
        layout < .k ? layout : layout.reading(version: version)
    }

    package static func releases(in layout: DialogLayout) -> ReleaseSet {
        layout == .f ? ReleaseSet(.series(2, 4, 6...)) : layout.releases
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: DialogLayout) throws(WireError) {
        try visitor.text("callid", &callID, .plain, "Call-ID")
        try visitor.text("oppositeTag", &oppositeTag, .plain, "tag of the opposite leg")
        try visitor.text("legTag", &legTag, .plain, "tag of the leg whose generated CSeq changed")
        if layout.hasDialogID {
            try visitor.integer("hId", &hashID, .plain, "number of the dialog in its hash bucket")
        }
        try visitor.integer("lastGeneratedCseq", &generatedCSeq, .plain, "new last generated CSeq")
    }
}

/// The form of ``SharingTagActive`` in 2.4: a sharing tag became active on the sender (Spec/dialog.md, type 4).
package struct DialogSharingTagActive: Message {
    package static let name: StaticString = "sharing-tag-active"

    package var tag = Text()

    package init() {}

    package static func identity(in layout: DialogLayout) -> MessageIdentity? {
        layout == .e2_4 || layout == .f ? layout.identity(type: 4) : nil
    }

    /// Returns `layout` for every version, because receivers ignore the version of this message.
    package static func reading(version: Int16?, in layout: DialogLayout) -> DialogLayout? { layout }

    package mutating func fields(_ visitor: inout some Visitor, in layout: DialogLayout) throws(WireError) {
        try visitor.text("tagName", &tag, .plain, "name of the sharing tag")
    }
}

/// The message that sets or deletes a variable of a confirmed dialog (Spec/dialog.md, type 5 in 3.5 and later).
package struct DialogValue: Message {
    package static let name: StaticString = "value"

    package var callID = Text()
    package var hashID: Int32 = 0
    package var variable = Text()
    package var valueType: Int32 = 0
    package var text = Text()
    package var integer: Int32 = 0

    package init() {}

    package static func identity(in layout: DialogLayout) -> MessageIdentity? {
        layout >= .l ? layout.identity(type: 5) : nil
    }

    package static func reading(version: Int16?, in layout: DialogLayout) -> DialogLayout? {
        version == 4 || (version == 5 && layout == .m) ? layout : nil
    }

    package static func releases(in layout: DialogLayout) -> ReleaseSet {
        // Layout D-L begins with 3.4, but only 3.5 and later send this message.
        layout == .l ? ReleaseSet(.from((3, 5), through: (4, 0))) : layout.releases
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: DialogLayout) throws(WireError) {
        try visitor.text("callid", &callID, .plain, "Call-ID")
        try visitor.integer("hId", &hashID, .plain, "number of the dialog in its hash bucket")
        try visitor.text("variableName", &variable, .variableName, "name of the variable")
        try visitor.integer(
            "valueType", &valueType, .valueType, "type of the value: 0 deleted, 1 string, 2 integer, 3 Boolean")
        if visitor.begin(.equals(1), on: "valueType", value: valueType) {
            try visitor.text("value", &text, .variableValue, "value of a string")
            visitor.endCondition()
        }
        if visitor.begin(.equals(2), on: "valueType", value: valueType) {
            try visitor.integer("value", &integer, .plain, "value of an integer")
            visitor.endCondition()
        }
        if visitor.begin(.equals(3), on: "valueType", value: valueType) {
            try visitor.integer("value", &integer, .plain, "value of a Boolean, 0 for false; sent by 4.0.4 and later")
            visitor.endCondition()
        }
    }
}
