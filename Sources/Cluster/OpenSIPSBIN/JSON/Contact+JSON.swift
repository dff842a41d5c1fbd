package import BINFormats
package import BINMessages

extension Contact {
    /// The names of the texts that are plain strings in JSON, and that a contact may lack.
    private static let optionalTexts: [String] = {
        var (record, names) = (ContactRecord(), [String]())
        record.forEachText { name, _ in names.append(name.description) }
        return names.filter { !["domain", "aor", "contact", "cflags", "kv"].contains($0) }
    }()

    /// Reads a contact in the form in which changes have it.
    /// - Parameter needsEnd: whether it must have `expires` or `lifetime`.
    package init(json: JSONValue, needsEnd: Bool = true) throws(ClusterError) {
        let others = [
            "domain", "aor", "contact", "contactId", "expires", "q", "cseq", "flags", "cflags", "methods",
            "lastModified", "kv", "lifetime", "contactIdText",
        ]
        let settings = try Settings(json, known: others + Self.optionalTexts)
        let (end, seconds): (UInt64?, UInt32?) = (try settings.number("expires"), try settings.number("lifetime"))
        guard let aor = try settings.text("aor"), let uri = try settings.text("contact"),
            end != nil || seconds != nil || !needsEnd
        else {
            throw ClusterError(
                .invalidSetting,
                "a contact needs aor, contact and expires: a Unix time, or 0 for never; or lifetime, in seconds")
        }
        self.init(
            aor: aor, uri: uri, expiresIn: seconds.map { .seconds($0) },
            table: try settings.text("domain") ?? "location")
        if let end, seconds == nil { expires = end }
        for name in Self.optionalTexts { if let text = try settings.text(name) { set(text, named: name) } }
        id = try settings.value("contactId", "a number") { $0.bits64.map { ContactID(UInt64(bitPattern: $0)) } }
        // A program in JavaScript has rounded the number.
        id =
            try settings.value("contactIdText", "digits") { $0.string.flatMap { UInt64($0) }.map { ContactID($0) } }
            ?? id
        (q, cseq) = (try settings.number("q") ?? q, try settings.number("cseq") ?? cseq)
        lastModified = try settings.number("lastModified") ?? lastModified
        let fields = JSONFields(json, PacketComposer())
        func bits(_ name: String, _ meaning: Meaning) throws(ClusterError) -> Int32? {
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
