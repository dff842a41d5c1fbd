package import BINWire

/// The state of a bridged call (*tuple*) that b2b_logic appends to packets about its entities (Spec/b2b.md, b2b_logic).
package struct LogicTail: Hashable, Sendable {
    /// The kind of fields that follow: 0 none, 1 a new tuple, 2 an update of the tuple, 3 only ``values``.
    package var tupleInfo: Int32 = 0
    package var scenarioID = Text()
    /// The parameters of the scenario. Sent up to 3.1, and by 3.2 with scenarios in XML.
    package var parameters = ScenarioParameters()
    /// The session description of the bridged call. Sent up to 3.3.
    package var sdp = Text()
    package var extraHeaders = Text()
    /// The state of the scenario (B2B-A, B2B-C), of the bridge (B2B-D and later), or of both (B2B-B).
    package var state: Int32 = 0
    /// The next state of the scenario. Sent up to 3.1, and by 3.2 with scenarios in XML.
    package var nextState: Int32 = 0
    package var lifetime: Int32 = 0
    package var values: [ContextValue] = []
    /// Whether ``place`` is present. It is missing if the entity no longer belongs to the bridged call.
    package var hasPlace = false
    package var place = EntityPlace()

    package struct ScenarioParameters: Hashable, Sendable {
        package var first = Text()
        package var second = Text()
        package var third = Text()
        package var fourth = Text()
        package var fifth = Text()

        package init() {}
    }

    package init() {}

    mutating func createFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try infoField(&visitor)
        if visitor.begin(.equals(1), on: "tupleInfo", value: tupleInfo) {
            try visitor.text("scenarioId", &scenarioID, .plain, "id of the scenario, empty for an internal one")
            if layout.hasScenarioParameters { try parameterFields(&visitor) }
            if !layout.hasEntitySDPs { try visitor.text("sdp", &sdp, .plain, "stored session description") }
            try visitor.text("extraHdrs", &extraHeaders, .plain, "additional header fields")
            try tupleFields(&visitor, in: layout)
            if visitor.beginRemainder(&hasPlace) {
                try place.createFields(&visitor, in: layout)
                visitor.endCondition()
            }
            visitor.endCondition()
        }
        try valuesOnlyFields(&visitor, in: layout)
    }

    mutating func updateFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try infoField(&visitor)
        if visitor.begin(.equals(2), on: "tupleInfo", value: tupleInfo) {
            try tupleFields(&visitor, in: layout)
            if visitor.beginRemainder(&hasPlace) {
                try place.updateFields(&visitor, in: layout)
                visitor.endCondition()
            }
            visitor.endCondition()
        }
        try valuesOnlyFields(&visitor, in: layout)
    }

    /// Visits the fields that b2b_logic appends when an entity is acknowledged or deleted.
    mutating func tupleOnlyFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try infoField(&visitor)
        if visitor.begin(.equals(2), on: "tupleInfo", value: tupleInfo) {
            try tupleFields(&visitor, in: layout)
            visitor.endCondition()
        }
        try valuesOnlyFields(&visitor, in: layout)
    }

    private mutating func infoField(_ visitor: inout some Visitor) throws(WireError) {
        try visitor.integer(
            "tupleInfo", &tupleInfo, .tupleInfo, "0 no tuple, 1 new tuple, 2 tuple update, 3 context values only")
    }

    private mutating func parameterFields(_ visitor: inout some Visitor) throws(WireError) {
        try visitor.text("param1", &parameters.first, .plain, "parameter 1 of the scenario")
        try visitor.text("param2", &parameters.second, .plain, "parameter 2 of the scenario")
        try visitor.text("param3", &parameters.third, .plain, "parameter 3 of the scenario")
        try visitor.text("param4", &parameters.fourth, .plain, "parameter 4 of the scenario")
        try visitor.text("param5", &parameters.fifth, .plain, "parameter 5 of the scenario")
    }

    private mutating func tupleFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        if layout.hasPlainScenarioState {
            try visitor.integer("scenarioState", &state, .plain, "state of the scenario, below 0 without one")
        } else if layout.hasScenarioParameters {
            try visitor.integer("state", &state, .plain, "ten times the state of the scenario, plus the bridging state")
        } else {
            try visitor.integer("state", &state, .plain, "bridging state of the tuple")
        }
        if layout.hasScenarioParameters {
            try visitor.integer("nextScenarioState", &nextState, .plain, "next state of the scenario")
        }
        try visitor.integer("lifetime", &lifetime, .seconds, "remaining lifetime in seconds, 0 without limit")
        try valueFields(&visitor, in: layout)
    }

    private mutating func valueFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.records(
            "values", &values, countedBy: "valuesCount", atMost: EntityLimits.values, in: layout, "context values")
    }

    private mutating func valuesOnlyFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        if visitor.begin(.equals(3), on: "tupleInfo", value: tupleInfo) {
            try valueFields(&visitor, in: layout)
            visitor.endCondition()
        }
    }

    /// Returns whether the values are valid in `layout`, and ``tupleInfo`` is one of `kinds`.
    func isPlausible(in layout: EntityLayout, kinds: Set<Int32>, source: RawSpan) -> Bool {
        guard kinds.contains(tupleInfo) else { return false }
        if tupleInfo == 1 || tupleInfo == 2 {
            // The lowest state is -3. B2B-B multiplies the state of the scenario by ten.
            let lowest: Int32 = layout == .b ? -30 : -3
            guard state >= lowest, lifetime >= 0 else { return false }
        }
        guard hasPlace else { return true }
        guard (0...1).contains(place.number) else { return false }
        // B2B-F, H and I send the outgoing SDP twice. If the two differ, the layout is B2B-G or B2B-J.
        guard tupleInfo == 1, layout.hasEntitySDPs, !layout.hasIncomingSDP else { return true }
        return place.firstSDP.hasSameBytes(as: place.outgoingSDP, in: source)
    }
}

extension Text {
    func hasSameBytes(as other: Text, in source: RawSpan) -> Bool {
        guard let bytes = try? bytes(in: source), let others = try? other.bytes(in: source) else { return false }
        return bytes.isEqual(others)
    }
}

/// A named value that the script stored for a bridged call.
package struct ContextValue: FieldGroup, Hashable {
    package var name = Text()
    package var value = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.text("name", &name, .plain, "name of the value")
        try visitor.text("value", &value, .plain, "value")
    }
}

/// The data about one of the two entities of a bridged call.
package struct EntityPlace: Hashable, Sendable {
    package var scenarioID = Text()
    package var toURI = Text()
    /// The URI of the outbound proxy. Sent by 3.3 and later, and by 3.2 with scenarios in the script.
    package var proxy = Text()
    package var fromURI = Text()
    package var fromName = Text()
    package var headers = Text()
    /// The incoming session description in B2B-G and B2B-J, otherwise the outgoing one. Sent by 3.4 and later.
    package var firstSDP = Text()
    package var callID = Text()
    package var fromTag = Text()
    package var toTag = Text()
    /// The outgoing session description. Sent by 3.4 and later.
    package var outgoingSDP = Text()
    package var startTime: Int32 = 0
    package var setupTime: Int32 = 0
    package var callTime: Int32 = 0
    package var number: Int32 = 0

    package init() {}

    mutating func createFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.text("entityScenarioId", &scenarioID, .plain, "id of the entity in the scenario")
        try visitor.text("toUri", &toURI, .uri, "To URI")
        if layout.hasProxy { try visitor.text("proxy", &proxy, .uri, "URI of the outbound proxy") }
        try visitor.text("fromUri", &fromURI, .uri, "From URI")
        try visitor.text("fromDname", &fromName, .plain, "From display name")
        try visitor.text("hdrs", &headers, .plain, "additional header fields")
        if layout.hasIncomingSDP {
            try visitor.text("inSdp", &firstSDP, .plain, "incoming session description")
        } else if layout.hasEntitySDPs {
            try visitor.text("dupOutSdp", &firstSDP, .plain, "outgoing session description")
        }
        try visitor.text("dlgCallid", &callID, .plain, "Call-ID of the dialog")
        try visitor.text("dlgFromtag", &fromTag, .plain, "From tag of the dialog")
        try visitor.text("dlgTotag", &toTag, .plain, "To tag of the dialog")
        try updateFields(&visitor, in: layout)
    }

    mutating func updateFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        if layout.hasEntitySDPs {
            try visitor.text("outSdp", &outgoingSDP, .plain, "outgoing session description")
        }
        try visitor.integer("startTime", &startTime, .plain, "start time, for statistics")
        try visitor.integer("setupTime", &setupTime, .plain, "set-up time, for statistics")
        try visitor.integer("callTime", &callTime, .plain, "time of the call, for statistics")
        try visitor.integer("entityNo", &number, .plain, "which of the two bridged entities, 0 or 1")
    }
}
