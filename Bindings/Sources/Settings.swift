import BINFormats
import BINMessages
import BINTransport
import BINWire
import OpenSIPSBIN

/// A JSON object from the caller, with options or the fields of a contact.
struct Settings {
    private let object: JSONValue

    /// - Parameter known: the names that the object may have.
    init(_ object: JSONValue, known: [String]) throws(Failure) {
        guard case .object(let members) = object else {
            throw Failure(.invalid, "a JSON object is expected, not \(object.text.prefix(60))")
        }
        if let name = members.map(\.name).first(where: { !known.contains($0) }) {
            let hint =
                name.nearest(in: known).map { "did you mean '\($0)'?" } ?? "there are \(known.joined(separator: ", "))"
            throw Failure(.invalid, "unknown name '\(name.prefix(60))': \(hint)")
        }
        self.object = object
    }

    init(_ text: [UInt8]?, known: [String]) throws(Failure) {
        try self.init(text.map(Self.parse) ?? .object([]), known: known)
    }

    static func parse(_ text: [UInt8]) throws(Failure) -> JSONValue {
        do { return try JSONParser.parse(text) } catch { throw Failure(.invalid, "the text is not JSON: \(error)") }
    }

    /// Returns a member; nil if it is missing or null.
    func value<Value>(_ name: String, _ form: String, _ read: (JSONValue) -> Value?) throws(Failure) -> Value? {
        guard let value = object[name], value != .null else { return nil }
        guard let result = read(value) else {
            throw Failure(.invalid, "\(name) must be \(form), not \(value.text.prefix(60))")
        }
        return result
    }

    func text(_ name: String) throws(Failure) -> String? {
        try value(name, "a text") { $0.bytes.map(String.init(binBytes:)) }
    }

    func texts(_ name: String) throws(Failure) -> [String]? {
        try value(name, "a list of texts") {
            $0.array.flatMap { list in list.allSatisfy { $0.string != nil } ? list.compactMap(\.string) : nil }
        }
    }

    func number<Number: FixedWidthInteger>(_ name: String) throws(Failure) -> Number? {
        try value(name, "a whole number from \(Number.min) to \(Number.max)") {
            $0.string == nil ? Number($0.text) : nil
        }
    }

    func flag(_ name: String) throws(Failure) -> Bool {
        try value(name, "true or false") { $0 == .bool(true) ? true : $0 == .bool(false) ? false : nil } ?? false
    }

    var release: Release? {
        get throws(Failure) {
            try value("release", "a release such as 3.6") {
                Release($0.string ?? $0.text).flatMap { $0.isPossible ? $0 : nil }
            }
        }
    }
}

extension Cluster.Options {
    /// - Parameter log: gets the messages if the option `log` is set.
    init(json: [UInt8]?, log: LogQueue? = nil) throws(Failure) {
        let settings = try Settings(
            json,
            known: [
                "cluster", "release", "timeout", "skips_down_servers", "tables", "matches_call_id", "bind_address",
                "sip_address", "queue_limit", "certificate", "key", "trust", "log",
            ])
        self.init(cluster: try settings.number("cluster") ?? 1, release: try settings.release)
        timeout =
            try settings.value("timeout", "0 to 1000000 seconds") {
                Double($0.text).flatMap { (0...1e6).contains($0) ? .seconds($0) : nil }
            } ?? timeout
        (skipsDownServers, matchesCallID) = (
            try settings.flag("skips_down_servers"), try settings.flag("matches_call_id")
        )
        if try settings.flag("log") { logger = log?.logger }
        tables = try settings.texts("tables") ?? tables
        sipAddress = try settings.text("sip_address")
        bindAddress = try settings.text("bind_address")
        queueLimit = try (settings.number("queue_limit") as UInt32?).map { Int($0) } ?? queueLimit
        let files = [try settings.text("certificate"), try settings.text("key"), try settings.text("trust")]
        guard files.contains(where: { $0 != nil }) else { return }
        #if TLS
            let pem = files.map { $0.map(TLSOptions.PEM.file) }
            tls = TLSOptions(certificateChain: pem[0], privateKey: pem[1], trustRoots: pem[2], verification: .chain)
        #else
            throw Failure(.invalid, "this library has no TLS: build it with TRAITS=TLS")
        #endif
    }
}

extension ClusterChanges {
    static let selectionNames = ["aors", "call_ids"]

    func only(_ settings: Settings) throws(Failure) -> ClusterChanges {
        only(aors: try settings.texts("aors"), callIDs: try settings.texts("call_ids"))
    }
}

extension Contact {
    private static var textFields: [(name: String, path: WritableKeyPath<Contact, String>)] {
        [
            ("callid", \.callID), ("userAgent", \.userAgent), ("path", \.path), ("attr", \.attributes),
            ("received", \.received), ("instance", \.instance), ("sock", \.socket),
        ]
    }

    /// Reads a contact in the form in which changes have it.
    init(json: JSONValue) throws(Failure) {
        let others = [
            "domain", "aor", "contact", "contactId", "expires", "q", "cseq", "flags", "cflags", "methods",
            "lastModified", "kv",
        ]
        let settings = try Settings(json, known: others + Self.textFields.map(\.name))
        guard let aor = try settings.text("aor"), let uri = try settings.text("contact"),
            let end: UInt64 = try settings.number("expires")
        else { throw Failure(.invalid, "a contact needs aor, contact and expires: a Unix time, or 0 for never") }
        self.init(aor: aor, uri: uri, expiresIn: nil, table: try settings.text("domain") ?? "location")
        expires = end
        for (name, path) in Self.textFields { if let text = try settings.text(name) { self[keyPath: path] = text } }
        id = try settings.value("contactId", "a number") { $0.bits64.map { ContactID(UInt64(bitPattern: $0)) } }
        (q, cseq) = (try settings.number("q") ?? q, try settings.number("cseq") ?? cseq)
        lastModified = try settings.number("lastModified") ?? lastModified
        let fields = JSONFields(json, PacketComposer())
        func bits(_ name: String, _ meaning: Meaning) throws(Failure) -> Int32? {
            try settings.value(name, "a list of known names") { _ in
                fields.integer(name, meaning).map { Int32(truncatingIfNeeded: $0) }
            }
        }
        flags = try bits("flags", .contactFlags).map(ContactFlags.init) ?? flags
        methods = try bits("methods", .methods).map(SIPMethods.init) ?? methods
        branchFlags =
            json["cflags"]?.array == nil
            ? BranchFlags(bits: try settings.number("cflags") ?? 0, names: [])
            : BranchFlags(bits: 0, names: try settings.texts("cflags") ?? [])
        let pairs = try settings.value("kv", "an object of texts and numbers") { _ in
            fields.bytes("kv", .keyValues).flatMap { $0.isEmpty ? KeyValues() : KeyValues($0.span.bytes) }
        }
        if let pairs { keyValues = pairs }
    }
}
