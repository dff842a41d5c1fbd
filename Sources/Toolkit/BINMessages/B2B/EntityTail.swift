import BINWire

/// The last fields of a packet about an entity, appended by the module that owns the entity (Spec/b2b.md, tails).
package struct EntityTail: Sendable {
    /// Whether the owning module appended fields. It appends none if it does not handle the event (BB-12).
    package var isPresent = false
    package var logic = LogicTail()
    package var media = MediaTail()
    package var demuxServer = DemuxServerTail()
    package var demuxClient = DemuxClientTail()
    /// The recording session that siprec appends in 3.5.
    package var recording = SiprecSession()
    /// The recording sessions that siprec appends in 3.6 and later.
    package var recordings = SiprecContext()

    package init() {}

    /// Visits the fields that the owning module appends when an entity is created or synced.
    mutating func createFields(
        _ visitor: inout some Visitor, in layout: EntityLayout, of module: Text
    ) throws(WireError) {
        if begin("b2b_logic", module, &visitor) {
            try logic.createFields(&visitor, in: layout)
            end(&visitor)
        }
        if begin("media_exchange", module, &visitor) {
            try media.createFields(&visitor, in: layout)
            end(&visitor)
        }
        guard layout.hasDemux else { return }
        try demuxServerFields(&visitor, in: layout, of: module)
        if begin("b2b_sdp_demux_client", module, &visitor) {
            try demuxClient.createFields(&visitor, in: layout)
            end(&visitor)
        }
        try siprecFields(&visitor, in: layout, of: module)
    }

    private mutating func siprecFields(
        _ visitor: inout some Visitor, in layout: EntityLayout, of module: Text
    ) throws(WireError) {
        guard let siprec = layout.siprec else { return }
        if begin("siprec", module, &visitor) {
            if siprec.hasInstance {
                try recordings.fields(&visitor, in: siprec)
            } else {
                try recording.fields(&visitor, in: siprec)
            }
            end(&visitor)
        }
    }

    mutating func updateFields(
        _ visitor: inout some Visitor, in layout: EntityLayout, of module: Text
    ) throws(WireError) {
        if begin("b2b_logic", module, &visitor) {
            try logic.updateFields(&visitor, in: layout)
            end(&visitor)
        }
        try mediaUpdateFields(&visitor, in: layout, of: module)
        guard layout.hasDemux else { return }
        if begin("b2b_sdp_demux_client", module, &visitor) {
            try demuxClient.updateFields(&visitor, in: layout)
            end(&visitor)
        }
    }

    mutating func acknowledgeFields(
        _ visitor: inout some Visitor, in layout: EntityLayout, of module: Text
    ) throws(WireError) {
        if begin("b2b_logic", module, &visitor) {
            try logic.tupleOnlyFields(&visitor, in: layout)
            end(&visitor)
        }
        try mediaUpdateFields(&visitor, in: layout, of: module)
        // For a server entity, b2b_sdp_demux appends fields to an ACK only if it uses a database (BB-21).
        if layout.hasDemux { try demuxServerFields(&visitor, in: layout, of: module) }
    }

    private mutating func mediaUpdateFields(
        _ visitor: inout some Visitor, in layout: EntityLayout, of module: Text
    ) throws(WireError) {
        if begin("media_exchange", module, &visitor) {
            try media.updateFields(&visitor, in: layout)
            end(&visitor)
        }
    }

    private mutating func demuxServerFields(
        _ visitor: inout some Visitor, in layout: EntityLayout, of module: Text
    ) throws(WireError) {
        if begin("b2b_sdp_demux_server", module, &visitor) {
            try demuxServer.fields(&visitor, in: layout)
            end(&visitor)
        }
    }

    /// Returns whether the module `name` appended fields. If so, visit them and then call ``end(_:)``.
    private mutating func begin(_ name: String, _ module: Text, _ visitor: inout some Visitor) -> Bool {
        guard visitor.begin(.equals(name), on: "modName", text: module) else { return false }
        guard visitor.beginRemainder(&isPresent) else {
            visitor.endCondition()
            return false
        }
        visitor.beginGroup("tail")
        return true
    }

    private func end(_ visitor: inout some Visitor) {
        visitor.endGroup()
        visitor.endCondition()
        visitor.endCondition()
    }

    /// Returns whether the values are valid. `kinds` lists the values that ``LogicTail/tupleInfo`` can have.
    func isPlausible(in layout: EntityLayout, of module: Text, kinds: Set<Int32>, source: RawSpan) -> Bool {
        guard isPresent else { return true }
        switch module.string(in: source) {
        case "b2b_logic": return logic.isPlausible(in: layout, kinds: kinds, source: source)
        case "media_exchange": return media.isPlausible(source: source)
        default: return true
        }
    }
}
