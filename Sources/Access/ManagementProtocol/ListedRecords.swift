package import BINFormats
package import BINMessages
package import BINReplica
import BINWire

// The records of a server, from the objects that its management interface lists.

extension Contact {
    /// The value of `expires` for a contact that a server lists as expired. The server does not say since when.
    package static let listedAsExpired: UInt64 = 11

    /// Returns the contacts of one address of record.
    /// - Parameter time: the Unix time of the request. Servers list the remaining seconds (MI-8).
    package static func listed(in record: JSONValue, table: String, at time: UInt64) -> [Contact] {
        let aor = AddressOfRecord(record.text(of: "AOR"), domain: table)
        return (record["Contacts"]?.array ?? []).map { item in
            var contact = Contact(aor, uri: item.text(of: "Contact"), expires: expiry(item["Expires"], at: time))
            contact.id = UInt64(item.text(of: "ContactID")).map { ContactID($0) }
            contact.callID = item.text(of: "Callid")
            contact.cseq = item.bits(of: "Cseq")
            contact.q = Double(item.text(of: "Q")).flatMap { (0...1).contains($0) ? Int32($0 * 1000 + 0.5) : nil } ?? -1
            contact.userAgent = item.text(of: "User-agent")
            contact.received = item.text(of: "Received")
            contact.path = item.text(of: "Path")
            contact.flags = ContactFlags(rawValue: item.bits(of: "Flags"))
            contact.branchFlags = BranchFlags(names: item.text(of: "Cflags").split(separator: " ").map(String.init))
            contact.socket = item.text(of: "Socket")
            contact.methods = SIPMethods(rawValue: item.bits(of: "Methods"))
            contact.attributes = item.text(of: "Attr")
            contact.instance = item.text(of: "SIP_instance")
            return contact
        }
    }

    private static func expiry(_ value: JSONValue?, at time: UInt64) -> UInt64 {
        if let seconds = value?.integer { return time &+ UInt64(clamping: seconds) }
        switch value?.string {
        case "permanent": return permanent
        // See UL-20.
        case "deleted": return 10
        default: return listedAsExpired
        }
    }

    /// The fields of a listed contact whose values are unknown, by their names in the specification.
    package var unlistedFields: Set<String> {
        expires == Self.listedAsExpired ? ["lastModified", "kv", "expires"] : ["lastModified", "kv"]
    }
}

extension Dialog {
    /// Creates a dialog; nil if it has ended. Servers list ended dialogs for some more seconds.
    package init?(listed item: JSONValue) {
        var (state, texts) = (DialogState(), TextArena())
        state.state = item.bits(of: "state")
        guard state.state != 5 else { return nil }
        func add(_ name: String, of object: JSONValue) -> Text { texts.add(object.text(of: name)) }
        func fill(_ leg: inout DialogLeg, _ side: String, facing other: String, from object: JSONValue) {
            leg.socket = add("\(side)_bind_addr", of: object)
            leg.cseq = add("\(other)_cseq", of: object)
            leg.routeSet = add("\(side)_route_set", of: object)
            leg.contact = add("\(side)_contact", of: object)
            leg.receivedSDP = add("\(side)_sdp", of: object)
            leg.sentSDP = add("\(side)_sent_sdp", of: object)
        }
        // The list does not mark the branch of a forked call that answered. That branch has a contact.
        let callees = item["CALLEES"]?.array ?? []
        let callee = callees.last { !$0.text(of: "callee_contact").isEmpty } ?? callees.last ?? .null
        fill(&state.caller, "caller", facing: "callee", from: item)
        fill(&state.callee, "callee", facing: "caller", from: callee)
        state.callID = add("callid", of: item)
        state.fromURI = add("from_uri", of: item)
        state.toURI = add("to_uri", of: item)
        state.fromTag = add("caller_tag", of: item)
        state.toTag = add("callee_tag", of: callee)
        state.startTime = item.bits(of: "timestart")
        state.timeout = item.bits(of: "timeout")
        let id = UInt64(item.text(of: "db_id")) ?? UInt64(item.text(of: "ID")) ?? 0
        state.hashID = Int32(truncatingIfNeeded: id)
        self.init(state, texts: texts.bytes, sender: 0, bucket: UInt32(id >> 32))
    }

    /// Whether the call was answered. Servers replicate a dialog from then on.
    package var isAnswered: Bool { state.state >= 3 }

    /// The fields of a listed dialog whose values are unknown, by their names in the specification.
    package static let unlistedFields: Set<String> = [
        "calleeMangledFromUri", "calleeMangledToUri", "callerAdvertisedContact", "calleeAdvertisedContact", "vars",
        "profiles", "userFlags", "modFlags", "flags", "optionsPingInterval", "reInvitePingInterval",
        "callerLastGeneratedCseq", "calleeLastGeneratedCseq", "onAnswerRoute", "onTimeoutRoute", "onHangupRoute",
    ]
}

extension PipeRecord {
    /// Creates a pipe with the count of the whole cluster. Servers do not list its flags.
    package init?(listed item: JSONValue, at time: ReplicaTime) {
        guard let name = item["id"]?.string else { return nil }
        let algorithm = PipeAlgorithm.allCases.first { $0.scriptName == item.text(of: "algorithm") }
        self.init(
            name: name, algorithm: algorithm ?? .none, limit: item.bits(of: "limit"), flags: [],
            total: Int(item.bits(of: "counter")), nodes: [:], time: time)
    }
}
