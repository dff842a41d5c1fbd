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
            let keyValues = item.text(of: "KV-Store").wireBytes
            contact.keyValues = KeyValues(received: keyValues.span.bytes)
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
        var fields: Set<String> = ["lastModified"]
        // A list does not tell an empty map from a server that lists none (MI-10).
        if record.keyValues.isEmpty { fields.insert("kv") }
        if expires == Self.listedAsExpired { fields.insert("expires") }
        return fields
    }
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
