import BINMessages
import BINWire

// Two dialogs are equal if their fields are, whichever node sent them, and in whichever order (DL-10).
extension Dialog: Hashable, Codable {
    private struct Leg: Hashable, Codable {
        var socket, cseq, routeSet, contact, receivedSDP, sentSDP, advertisedContact: String
        var generatedCSeq: Int32

        init(_ leg: DialogLeg, _ string: (Text) -> String) {
            (socket, cseq, routeSet) = (string(leg.socket), string(leg.cseq), string(leg.routeSet))
            (contact, advertisedContact) = (string(leg.contact), string(leg.advertisedContact))
            (receivedSDP, sentSDP, generatedCSeq) = (string(leg.receivedSDP), string(leg.sentSDP), leg.generatedCSeq)
        }

        func fill(_ leg: inout DialogLeg, _ add: (String) -> Text) {
            (leg.socket, leg.cseq, leg.routeSet) = (add(socket), add(cseq), add(routeSet))
            (leg.contact, leg.advertisedContact) = (add(contact), add(advertisedContact))
            (leg.receivedSDP, leg.sentSDP, leg.generatedCSeq) = (add(receivedSDP), add(sentSDP), generatedCSeq)
        }
    }

    private struct Variable: Hashable, Codable {
        var name, value: String
        var isInteger: Bool
        /// Nil for strings and integers, which are all that earlier versions know.
        var type: UInt8?

        init(_ record: DialogText.Record) {
            name = String(wire: record.name)
            value = String(wire: record.value)
            isInteger = record.type == DialogText.Record.integerType || record.isBoolean
            type = record.type == impliedType ? nil : record.type
        }

        private var impliedType: UInt8 { isInteger ? DialogText.Record.integerType : DialogText.Record.stringType }

        var record: DialogText.Record {
            DialogText.Record(name: name.wireBytes, type: type ?? impliedType, value: value.wireBytes)
        }
    }

    private struct Fields: Hashable, Codable {
        var id: UInt64
        var callID, fromTag, toTag, fromURI, toURI, mangledFromURI, mangledToURI: String
        var onAnswerRoute, onTimeoutRoute, onHangupRoute: String
        var state, startTime, timeout, flags, userFlags, moduleFlags, optionsPingInterval, reInvitePingInterval: Int32
        var caller, callee: Leg
        var variables: [Variable]
        var profiles: [ProfileLink]
        var unreadableProfiles: String?
        var sender: Int32 = 0
    }

    private var fields: Fields {
        Fields(
            id: id, callID: callID, fromTag: fromTag, toTag: toTag, fromURI: fromURI, toURI: toURI,
            mangledFromURI: string(state.mangledFromURI), mangledToURI: string(state.mangledToURI),
            onAnswerRoute: string(state.onAnswerRoute), onTimeoutRoute: string(state.onTimeoutRoute),
            onHangupRoute: string(state.onHangupRoute), state: state.state, startTime: state.startTime,
            timeout: state.timeout, flags: state.flags, userFlags: state.userFlags, moduleFlags: state.moduleFlags,
            optionsPingInterval: state.optionsPingInterval, reInvitePingInterval: state.reInvitePingInterval,
            caller: Leg(state.caller, string), callee: Leg(state.callee, string),
            variables: variables.map(Variable.init).sorted { $0.name < $1.name },
            profiles: links.sorted { ($0.profile, $0.suffix, $0.value) < ($1.profile, $1.suffix, $1.value) },
            unreadableProfiles: unreadableProfiles.isEmpty ? nil : String(wire: unreadableProfiles))
    }

    public static func == (left: Dialog, right: Dialog) -> Bool { left.fields == right.fields }

    public func hash(into hasher: inout Hasher) { hasher.combine(id) }

    public init(from decoder: any Swift.Decoder) throws {
        let fields = try Fields(from: decoder)
        var (state, texts) = (DialogState(), TextArena())
        func add(_ string: String) -> Text { texts.add(string) }
        (state.callID, state.fromTag, state.toTag) = (add(fields.callID), add(fields.fromTag), add(fields.toTag))
        (state.fromURI, state.mangledFromURI) = (add(fields.fromURI), add(fields.mangledFromURI))
        (state.toURI, state.mangledToURI) = (add(fields.toURI), add(fields.mangledToURI))
        (state.onAnswerRoute, state.onTimeoutRoute) = (add(fields.onAnswerRoute), add(fields.onTimeoutRoute))
        (state.onHangupRoute, state.hashID) = (add(fields.onHangupRoute), Int32(truncatingIfNeeded: fields.id))
        (state.state, state.startTime, state.timeout) = (fields.state, fields.startTime, fields.timeout)
        (state.flags, state.userFlags, state.moduleFlags) = (fields.flags, fields.userFlags, fields.moduleFlags)
        state.optionsPingInterval = fields.optionsPingInterval
        state.reInvitePingInterval = fields.reInvitePingInterval
        fields.caller.fill(&state.caller, add)
        fields.callee.fill(&state.callee, add)
        self.init(state, texts: texts.bytes, sender: fields.sender, bucket: UInt32(fields.id >> 32))
        links = fields.profiles
        unreadableProfiles = fields.unreadableProfiles?.wireBytes ?? []
        let records = fields.variables.map(\.record)
        variables = records.filter { !$0.isRest } + records.filter(\.isRest)
    }

    public func encode(to encoder: any Swift.Encoder) throws {
        var fields = fields
        fields.sender = sender
        try fields.encode(to: encoder)
    }
}
