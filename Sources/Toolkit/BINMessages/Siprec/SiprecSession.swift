package import BINWire

/// A recording session that siprec sends to a recording server.
package struct SiprecSession: FieldGroup, Hashable {
    package var time: UInt64 = 0
    /// The name of the recording instance. Sent by 3.6 and later.
    package var instance = Text()
    package var sdpVersion: Int32 = 0
    /// The state flags of the session. Sent by 3.3 and later.
    package var flags: Int32 = 0
    /// The RTP proxy that copies the media. Sent up to 3.2.
    package var rtpProxy = Text()
    package var mediaAddress = Text()
    package var recordingServer = Text()
    package var group = Text()
    /// XML that siprec adds to the `<group>` element of the recording metadata. Sent by 3.5 and later.
    package var groupExtension = Text()
    /// XML that siprec adds to the `<session>` element of the recording metadata. Sent by 3.5 and later.
    package var sessionExtension = Text()
    /// The socket towards the recording server, `proto:host:port`.
    package var socket = Text()
    package var identifier = Text()
    package var entityKey = Text()
    package var fromTag = Text()
    package var toTag = Text()
    package var callID = Text()
    /// A copy of ``callID``. Sent only in layout SR-A0.
    package var repeatedCallID = Text()
    package var participants: [SiprecParticipant] = []

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: SiprecLayout) throws(WireError) {
        try visitor.value64("ts", &time, .unixTime, "Unix time of the start, in seconds")
        if layout.hasInstance { try visitor.text("instance", &instance, .plain, "name of the instance") }
        try visitor.integer("version", &sdpVersion, .plain, "version counter of the session description")
        if layout.hasFlags { try visitor.integer("flags", &flags, .siprecFlags, "state of the session") }
        if layout.hasRTPProxy {
            try visitor.text("rtpproxy", &rtpProxy, .plain, "URI of the RTP proxy")
            try visitor.text("mediaIp", &mediaAddress, .plain, "media address")
        } else {
            try visitor.text("media", &mediaAddress, .plain, "media address")
        }
        try visitor.text("srsUri", &recordingServer, .uri, "URI of the selected recording server")
        try visitor.text("group", &group, .plain, "group of the communication session")
        if layout.hasExtensions {
            try visitor.text("groupExt", &groupExtension, .plain, "extension of the group, XML")
            try visitor.text("sessionExt", &sessionExtension, .plain, "extension of the session, XML")
        }
        try visitor.text("socket", &socket, .socket, "sending socket, empty for the default one")
        try visitor.fixedText(
            "uuid", &identifier, size: SiprecLimits.identifierSize, .plain, "identifier of the session, base64")
        try visitor.text("b2bKey", &entityKey, .plain, "key of the client entity")
        try visitor.text("fromTag", &fromTag, .plain, "From tag of the recording dialog, may be empty")
        try visitor.text("toTag", &toTag, .plain, "To tag of the recording dialog")
        try visitor.text("callid", &callID, .plain, "Call-ID of the recording dialog")
        if layout.repeatsCallID {
            try visitor.text("callidDup", &repeatedCallID, .plain, "copy of the Call-ID")
        }
        try visitor.records(
            "participants", &participants, countedBy: "participantsCount", atMost: SiprecLimits.participants,
            in: layout, "participants of the recorded call")
    }

    /// Returns whether the identifiers are valid text and, in SR-A0, both Call-IDs are the same.
    package func isPlausible(in layout: SiprecLayout, source: RawSpan) -> Bool {
        guard let first = callID.string(in: source), identifier.string(in: source) != nil else { return false }
        return !layout.repeatsCallID || repeatedCallID.string(in: source) == first
    }
}

/// A participant of a recorded call.
package struct SiprecParticipant: FieldGroup, Hashable {
    package var kind: Int32 = 0
    package var xml = Text()
    package var aor = Text()
    package var name = Text()
    package var identifier = Text()
    /// The time at which the participant joined. Sent by 3.1 and later.
    package var time: UInt64 = 0
    package var streams: [SiprecStream] = []

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: SiprecLayout) throws(WireError) {
        try visitor.integer("kind", &kind, .participantKind, "0 XML value, otherwise name and address")
        if visitor.begin(.equals(0), on: "kind", value: kind) {
            try visitor.text("xmlVal", &xml, .plain, "the participant as XML")
            visitor.endCondition()
        }
        if visitor.begin(.differs(from: 0), on: "kind", value: kind) {
            try visitor.text("aor", &aor, .addressOfRecord, "address of record")
            try visitor.text("name", &name, .plain, "display name")
            visitor.endCondition()
        }
        try visitor.fixedText(
            "uuid", &identifier, size: SiprecLimits.identifierSize, .plain, "identifier of the participant, base64")
        if layout.hasParticipantTime {
            try visitor.value64("ts", &time, .unixTime, "Unix time at which the participant joined, in seconds")
        }
        try visitor.records(
            "streams", &streams, countedBy: "streamsCount", atMost: SiprecLimits.streams, in: layout,
            "the streams of the participant")
    }
}

/// A media stream of a participant in a recorded call.
package struct SiprecStream: FieldGroup, Hashable {
    package var label: Int32 = 0
    package var index: Int32 = 0
    package var identifier = Text()
    /// The media section of the session description. Sent up to 3.2.
    package var body = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: SiprecLayout) throws(WireError) {
        try visitor.integer("label", &label, .plain, "label of the stream")
        try visitor.integer("medianum", &index, .plain, "number of the stream in the session description")
        try visitor.fixedText(
            "uuid", &identifier, size: SiprecLimits.identifierSize, .plain, "identifier of the stream, base64")
        if layout.hasStreamBody { try visitor.text("body", &body, .plain, "media section of the stream") }
    }
}

/// The only recording session of a dialog (Spec/dialog-contexts.md, siprec; up to 3.5).
package struct SiprecSessionContext: SingleGroupMessage {
    package static let name: StaticString = "session"

    package var content = SiprecSession()

    package init() {}

    package static func identity(in layout: SiprecLayout) -> MessageIdentity? { layout < .e ? layout.identity : nil }
}

/// All recording sessions of a dialog (Spec/dialog-contexts.md, siprec; 3.6 and later).
package struct SiprecContext: Message {
    package static let name: StaticString = "context"

    package var sessions: [SiprecSession] = []

    package init() {}

    package static func identity(in layout: SiprecLayout) -> MessageIdentity? { layout >= .e ? layout.identity : nil }

    package mutating func fields(_ visitor: inout some Visitor, in layout: SiprecLayout) throws(WireError) {
        try visitor.records(
            "sessions", &sessions, countedBy: "sessionsCount", atMost: SiprecLimits.sessions, in: layout,
            "the recording sessions")
    }

    package func isPlausible(in layout: SiprecLayout, source: RawSpan) -> Bool {
        sessions.allSatisfy { $0.isPlausible(in: layout, source: source) }
    }
}
