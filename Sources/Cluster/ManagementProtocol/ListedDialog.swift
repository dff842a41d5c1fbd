package import BINFormats
import BINMessages
package import BINReplica
import BINWire

/// The names in the script of a server that a list of dialogs needs.
package struct DialogNames: Sendable {
    /// The script flags in the order of their bits.
    package var flags: [String]
    /// The suffix of each shared profile.
    package var suffixes: [String: String]

    package init(flags: [String] = [], suffixes: [String: String] = [:]) {
        (self.flags, self.suffixes) = (flags, suffixes)
    }
}

extension Dialog {
    /// Creates a dialog from an object of a list; nil if it has ended. Servers list ended dialogs for some more seconds.
    package init?(listed item: JSONValue, names: DialogNames = DialogNames()) {
        var (state, texts, listing) = (DialogState(), TextArena(), DialogListing())
        state.state = item.bits(of: "state")
        guard state.state != 5 else { return nil }
        func add(_ name: String, of object: JSONValue) -> Text { texts.add(object.text(of: name)) }
        func leg(_ side: String, facing other: String, from object: JSONValue) -> DialogLeg {
            var leg = DialogState().caller
            leg.socket = add("\(side)_bind_addr", of: object)
            leg.cseq = add("\(other)_cseq", of: object)
            leg.routeSet = add("\(side)_route_set", of: object)
            leg.contact = add("\(side)_contact", of: object)
            leg.receivedSDP = add("\(side)_sdp", of: object)
            leg.sentSDP = add("\(side)_sent_sdp", of: object)
            return leg
        }
        func branch(_ callee: JSONValue) -> DialogListing.Branch {
            DialogListing.Branch(tag: add("callee_tag", of: callee), leg: leg("callee", facing: "caller", from: callee))
        }
        let callees = item["CALLEES"]?.array ?? []
        let candidates = Self.mayHaveAnswered(callees, sending: item.text(of: "caller_sent_sdp"))
        listing.isUndecided = state.state >= 3 && candidates.count > 1
        if callees.count > 1 { listing.branches = callees.map(branch) }
        let callee = branch(listing.isUndecided ? Self.commonMembers(of: candidates) : candidates.last ?? .null)
        (state.toTag, state.callee) = (callee.tag, callee.leg)
        state.caller = leg("caller", facing: "callee", from: item)
        state.callID = add("callid", of: item)
        state.fromURI = add("from_uri", of: item)
        state.toURI = add("to_uri", of: item)
        state.fromTag = add("caller_tag", of: item)
        state.startTime = item.bits(of: "timestart")
        state.timeout = item.bits(of: "timeout")
        (state.userFlags, listing.hasUserFlags) = Self.userFlags(of: item, names.flags)
        listing.flagNames = item["user_flags"]?.string
        state.hashID = Int32(truncatingIfNeeded: item.dialogID)
        listing.hasContext = item["context"] != nil
        self.init(
            state, texts: texts.bytes, bucket: UInt32(item.dialogID >> 32), variables: Self.variables(of: item),
            links: Self.links(of: item, names.suffixes), listing)
    }

    /// Returns the branches that can be the one that answered (MI-13).
    /// - Parameter sdp: the SDP that the caller got, if the server has changed it.
    private static func mayHaveAnswered(_ callees: [JSONValue], sending sdp: String) -> [JSONValue] {
        guard callees.count > 1 else { return callees }
        /// Returns the user and the session id of the origin, which media relays keep.
        func session(_ sdp: String) -> [Substring]? {
            sdp.split(whereSeparator: \.isNewline).first { $0.hasPrefix("o=") }.map {
                Array($0.split(separator: " ").prefix(2))
            }
        }
        let sent = session(sdp)
        let signs: [(JSONValue) -> Bool] = [
            { !$0.text(of: "callee_contact").isEmpty }, { !$0.text(of: "callee_sdp").isEmpty },
            { sent != nil && session($0.text(of: "callee_sdp")) == sent },
        ]
        return signs.reduce(callees) { rest, sign in rest.contains(where: sign) ? rest.filter(sign) : rest }
    }

    private static func commonMembers(of callees: [JSONValue]) -> JSONValue {
        let names = ["callee_bind_addr", "caller_cseq", "callee_route_set", "callee_sent_sdp"]
        return .object(
            names.compactMap { name in
                let values = Set(callees.map { $0.text(of: name) })
                return values.count == 1 ? values.first.map { (name, .string($0)) } : nil
            })
    }

    private static func userFlags(of item: JSONValue, _ order: [String]) -> (bits: Int32, areAll: Bool) {
        guard let names = item["user_flags"]?.string?.split(separator: " ") else {
            return (item.bits(of: "user_flags"), item["user_flags"] != nil)
        }
        let bits = names.compactMap { order.prefix(32).firstIndex(of: String($0)) }
        return (bits.reduce(0) { $0 | 1 << $1 }, bits.count == names.count)
    }

    /// Returns the members of the objects in an array of the context.
    private static func members(_ name: String, of item: JSONValue) -> [(name: String, value: JSONValue)] {
        (item["context"]?[name]?.array ?? []).flatMap { object -> [(name: String, value: JSONValue)] in
            guard case .object(let members) = object else { return [] }
            return members
        }
    }

    private static func variables(of item: JSONValue) -> [DialogText.Record] {
        var seen: Set<[UInt8]> = []
        let records = members("values", of: item).map { variable($0.name.wireBytes, $0.value) }
        let distinct = records.filter { seen.insert($0.name).inserted }
        // A server that gets the call stops reading at the first unknown type.
        return distinct.filter(\.isReadable) + distinct.filter { !$0.isReadable }
    }

    private static func variable(_ name: [UInt8], _ value: JSONValue) -> DialogText.Record {
        typealias Record = DialogText.Record
        if let text = value.string { return Record(name: name, value: ListedValue.value(of: text.wireBytes)) }
        if case .bool(let isTrue) = value {
            return Record(name: name, type: Record.booleanType, number: isTrue ? 1 : 0)
        }
        guard let number = value.integer else {
            return Record(name: name, type: Record.unnamedType, value: value.text.wireBytes)
        }
        return Record(name: name, type: Record.integerType, number: Int32(truncatingIfNeeded: number))
    }

    private static func links(of item: JSONValue, _ suffixes: [String: String]) -> [ProfileLink] {
        var seen: Set<ProfileLink> = []
        return members("profiles", of: item).map {
            ProfileLink(profile: $0.name, suffix: suffixes[$0.name] ?? "", value: profileValue($0.value))
        }.filter { seen.insert($0).inserted }
    }

    /// Returns the value of a listed profile. One that is not a string keeps its JSON text.
    private static func profileValue(_ value: JSONValue) -> String {
        if case .null = value { return "" }
        return value.string ?? value.text
    }

    /// Whether the call was answered. Servers replicate a dialog from then on.
    package var isAnswered: Bool { state.state >= 3 }

    /// The fields of a listed dialog whose values are unknown, by their names in the specification.
    package var unlistedFields: Set<String> {
        var fields = Self.neverListed
        // An agent does not tell which of its dialogs come from a list, so only a value proves that a field is known.
        if !(listing?.hasContext ?? !(variables.isEmpty && links.isEmpty)) { fields.formUnion(["vars", "profiles"]) }
        if !(listing?.hasUserFlags ?? (state.userFlags != 0)) { fields.insert("userFlags") }
        if isUndecided {
            let callee = state.callee
            let texts = [
                "toTag": state.toTag, "calleeContact": callee.contact, "calleeSocket": callee.socket,
                "calleeCseq": callee.cseq, "calleeRouteSet": callee.routeSet, "calleeSdpAsReceived": callee.receivedSDP,
                "calleeSdpAsSent": callee.sentSDP,
            ]
            fields.formUnion(texts.filter(\.value.isEmpty).keys)
        }
        return fields
    }

    private static let neverListed: Set<String> = [
        "calleeMangledFromUri", "calleeMangledToUri", "callerAdvertisedContact", "calleeAdvertisedContact",
        "modFlags", "flags", "optionsPingInterval", "reInvitePingInterval", "callerLastGeneratedCseq",
        "calleeLastGeneratedCseq", "onAnswerRoute", "onTimeoutRoute", "onHangupRoute",
    ]
}

extension JSONValue {
    /// The id of a listed dialog: hash bucket × 2³² + number in the bucket.
    var dialogID: UInt64 { UInt64(text(of: "db_id")) ?? UInt64(text(of: "ID")) ?? 0 }

    /// Whether the module `qos` has added to the context of a listed dialog.
    package var hasQoSContext: Bool {
        ["qos_pending_sdp", "qos_negotiated_sdp"].contains { self["context"]?[$0] != nil }
    }
}
