import BINMessages
import BINWire
import ManagementProtocol
import Phrases

/// A value in a YAML document. Errors about it contain its line number.
struct YAMLValue {
    enum Content {
        /// The text as written in the file. If it were read as a number, the release 4.0 would become 4.
        case scalar(String)
        case list([YAMLValue])
        case mapping([(key: String, value: YAMLValue)])
    }

    let line: Int
    let content: Content
    /// The line of the key, if the value belongs to a mapping. A list or a mapping begins below its key.
    var keyLine: Int?

    var isMapping: Bool { if case .mapping = content { true } else { false } }

    /// The keys of a mapping; none for other values.
    var keys: [String] { if case .mapping(let entries) = content { entries.map(\.key) } else { [] } }

    subscript(key: String) -> YAMLValue? {
        if case .mapping(let entries) = content { entries.first { $0.key == key }?.value } else { nil }
    }

    func error(_ sentence: String) -> ProvisioningError { ProvisioningError("line \(line): \(sentence)") }

    /// Whether the file has no value here, as after a key whose entries are all commented out.
    var isNull: Bool { word.map { ["", "~", "null"].contains($0.lowercased()) } ?? false }

    /// Returns the error for a value that is not of the expected kind.
    private func mismatch(_ expectation: String) -> ProvisioningError {
        error(expectation + (word.map { $0.isEmpty ? ", but the value is missing" : ", not '\($0.prefix(60))'" } ?? ""))
    }

    /// Returns the error for the key of this value.
    /// - Parameter known: the keys to suggest.
    private func unknownKey(_ key: String, among known: [String]) -> ProvisioningError {
        var hint = key.lowercased().nearest(in: known).map { ": did you mean '\($0)'?" }
        if key.unicodeScalars.contains(where: { $0 != " " && $0.properties.isWhitespace }) {
            hint = ": it contains a special space, such as a no-break space"
        }
        let others = ": the keys here are \(known.listed)"
        return ProvisioningError("line \(keyLine ?? line): unknown key '\(key.prefix(60))'\(hint ?? others)")
    }

    var word: String? { if case .scalar(let text) = content { text } else { nil } }

    func text() throws(ProvisioningError) -> String {
        guard let word else { throw error("a text is expected") }
        return word
    }

    func flag() throws(ProvisioningError) -> Bool {
        switch word?.lowercased() {
        case "true", "yes", "on": return true
        case "false", "no", "off": return false
        default: throw mismatch("true or false is expected")
        }
    }

    func number(_ range: ClosedRange<Int32>) throws(ProvisioningError) -> Int32 {
        guard let word, let number = Int32(word), range.contains(number) else {
            throw mismatch("a number from \(range.lowerBound) to \(range.upperBound) is expected")
        }
        return number
    }

    func seconds(_ range: ClosedRange<Double>) throws(ProvisioningError) -> Duration {
        guard let word, let seconds = Double(word), range.contains(seconds) else {
            throw error("a number of seconds from \(range.lowerBound) to \(range.upperBound) is expected")
        }
        return .seconds(seconds)
    }

    func managementAddress() throws(ProvisioningError) -> ManagementAddress {
        do {
            return try ManagementAddress(parsing: word ?? "")
        } catch {
            throw self.error(error.description)
        }
    }

    /// Checks the version of a configuration or plan. A file without one has version 1.
    func checkVersion() throws(ProvisioningError) {
        let version = try id()
        guard version == 1 else { throw error("the file has version \(version), but this build knows version 1") }
    }

    func id() throws(ProvisioningError) -> Int32 { try number(1...Int32.max) }

    func url() throws(ProvisioningError) -> BINEndpoint {
        guard let word, let url = BINEndpoint(nodeURL: word) else {
            throw mismatch("the address of a node is expected, such as bin:10.0.0.1:5555")
        }
        return url
    }

    func release() throws(ProvisioningError) -> Release {
        guard let word, let release = Release(word) else {
            throw mismatch("a release of OpenSIPS from 2.1 on is expected, such as 3.4.18 or 3.4")
        }
        guard release.isPossible else { throw error("there is no release \(word)") }
        return release
    }

    func name() throws(ProvisioningError) -> WireName {
        let text = try text()
        guard !text.isEmpty, text.utf8.count <= WireName.maximumLength else {
            throw error("a name of 1 to \(WireName.maximumLength) bytes is expected")
        }
        return WireName(text)
    }

    func address() throws(ProvisioningError) -> IPAddress {
        guard let word, let address = IPAddress(word) else { throw mismatch("an IP address is expected") }
        return address
    }

    func list<Item>(
        _ item: (YAMLValue) throws(ProvisioningError) -> Item
    ) throws(ProvisioningError) -> [Item] {
        if isNull { return [] }
        guard case .list(let entries) = content else { throw mismatch("a list is expected") }
        var items: [Item] = []
        for entry in entries { items.append(try item(entry)) }
        return items
    }

    /// Passes on the entries of a mapping with their keys as cases. Refuses other keys, and suggests the nearest case.
    /// - Parameter subject: a name for the mapping, used in error messages.
    func forEach<Key: RawRepresentable<String> & CaseIterable>(
        _: Key.Type, of subject: String, _ body: (Key, YAMLValue) throws(ProvisioningError) -> Void
    ) throws(ProvisioningError) {
        if isNull { return }
        guard case .mapping(let entries) = content else {
            throw error("\(subject) must consist of lines with key: value")
        }
        for (name, value) in entries {
            guard let key = Key(rawValue: name) else {
                throw value.unknownKey(name, among: Key.allCases.map(\.rawValue))
            }
            try body(key, value)
        }
    }
}
