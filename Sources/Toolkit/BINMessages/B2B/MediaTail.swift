package import BINWire

/// The media session that media_exchange appends to packets about its entities (Spec/b2b.md, media_exchange).
package struct MediaTail: Hashable, Sendable {
    package var callID = Text()
    package var leg: Int32 = 0
    package var kind: Int32 = 0
    package var noHold: Int32 = 0
    /// Whether an update describes a media fork. This replaces ``kind``, which updates do not contain.
    package var isForkUpdate = false
    /// The media forks of the session. Sent up to 3.2.
    package var forks: [MediaFork] = []
    /// The forks whose destination changed. Sent up to 3.2.
    package var changedForks: [MediaForkDestination] = []
    /// The flags of the media copy. Sent by 3.3 and later.
    package var copyFlags: Int32 = 0
    /// The copied streams, one bit per stream. Sent by 3.3 and later.
    package var streams: Int32 = 0
    /// The paused streams, one bit per stream. Sent by 3.3 and later.
    package var paused: Int32 = 0
    /// The name of the media instance. Sent by 3.6 and later.
    package var instance = Text()

    package init() {}

    mutating func createFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try keyFields(&visitor)
        try kindField(&visitor)
        try visitor.integer("nohold", &noHold, .boolean, "1 if the other party is not put on hold")
        if visitor.begin(.equals(0), on: "type", value: kind) {
            if layout.hasForkLists {
                try visitor.records(
                    "forks", &forks, countedBy: "forksCount", atMost: EntityLimits.forks, in: layout,
                    "media forks of the session")
            } else {
                try copyFields(&visitor)
                if layout.hasForkInstance { try instanceField(&visitor) }
            }
            visitor.endCondition()
        }
    }

    /// Visits the fields that media_exchange appends to an updated or acknowledged entity.
    mutating func updateFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try keyFields(&visitor)
        if visitor.beginRemainder(&isForkUpdate) {
            if layout.hasForkLists {
                try visitor.records(
                    "forks", &changedForks, countedBy: "forksCount", atMost: EntityLimits.forks, in: layout,
                    "forks whose destination changed")
            } else {
                if layout.hasForkInstance { try instanceField(&visitor) }
                try copyFields(&visitor)
            }
            visitor.endCondition()
        }
    }

    mutating func deleteFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try keyFields(&visitor)
        guard layout.hasForkInstance else { return }
        try kindField(&visitor)
        if visitor.begin(.equals(0), on: "type", value: kind) {
            try instanceField(&visitor)
            visitor.endCondition()
        }
    }

    private mutating func keyFields(_ visitor: inout some Visitor) throws(WireError) {
        try visitor.text("dlgCallid", &callID, .plain, "Call-ID of the dialog that the session belongs to")
        try visitor.integer("leg", &leg, .mediaLeg, "leg of the call: 0 unspecified, 1 caller, 2 callee, 3 both")
    }

    private mutating func kindField(_ visitor: inout some Visitor) throws(WireError) {
        try visitor.integer("type", &kind, .mediaKind, "type of the media session: 0 fork, 1 exchange")
    }

    private mutating func copyFields(_ visitor: inout some Visitor) throws(WireError) {
        try visitor.integer("copyFlags", &copyFlags, .copyFlags, "1 siprec, 2 disabled, 4 caller leg, 8 callee leg")
        try visitor.integer("streams", &streams, .bits, "one bit per stream, all bits for all streams")
        try visitor.integer("paused", &paused, .bits, "one bit per paused stream")
    }

    private mutating func instanceField(_ visitor: inout some Visitor) throws(WireError) {
        try visitor.text("instance", &instance, .plain, "name of the instance")
    }

    /// Returns whether all numbers are valid and the Call-ID has no spaces or control characters.
    func isPlausible(source: RawSpan) -> Bool {
        guard !callID.isEmpty, let bytes = try? callID.bytes(in: source) else { return false }
        for position in 0..<bytes.byteCount where bytes.uint8(uncheckedAt: position) <= 0x20 { return false }
        return (0...3).contains(leg) && (0...1).contains(kind)
    }
}

/// A media stream that is copied to another destination (up to 3.2).
package struct MediaFork: FieldGroup, Hashable {
    package var leg: Int32 = 0
    package var callIndex: Int32 = 0
    package var destination = MediaForkDestination()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.integer("dlgLeg", &leg, .plain, "leg of the dialog")
        try visitor.integer("medianum", &callIndex, .plain, "number of the stream in the call")
        try destination.fields(&visitor, in: layout)
    }
}

/// The destination of a ``MediaFork`` (up to 3.2).
package struct MediaForkDestination: FieldGroup, Hashable {
    package var forkIndex: Int32 = 0
    package var state: Int32 = 0
    package var address = Text()
    package var port = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.integer("forkMedianum", &forkIndex, .plain, "number of the stream in the fork")
        try visitor.integer("state", &state, .forkState, "state of the fork: 0 on, 1 off")
        try visitor.text("ip", &address, .plain, "address of the destination")
        try visitor.text("port", &port, .plain, "port of the destination, in decimal")
    }
}
