package import BINFormats
package import BINMessages
import Phrases

/// A JSON object from a program, with options or the fields of a contact.
package struct Settings {
    private let object: JSONValue

    /// - Parameter known: the names that the object may have.
    package init(_ object: JSONValue, known: [String]) throws(ClusterError) {
        guard case .object(let members) = object else {
            throw ClusterError(.invalidSetting, "a JSON object is expected, not \(object.text.prefix(60))")
        }
        if let name = members.map(\.name).first(where: { !known.contains($0) }) {
            let hint =
                name.nearest(in: known).map { "did you mean '\($0)'?" } ?? "there are \(known.joined(separator: ", "))"
            throw ClusterError(.invalidSetting, "unknown name '\(name.prefix(60))': \(hint)")
        }
        self.object = object
    }

    package init(_ text: [UInt8]?, known: [String]) throws(ClusterError) {
        try self.init(text.map(Self.parse) ?? .object([]), known: known)
    }

    package static func parse(_ text: [UInt8]) throws(ClusterError) -> JSONValue {
        do { return try JSONParser.parse(text) } catch {
            throw ClusterError(.invalidSetting, "the text is not JSON: \(error)")
        }
    }

    /// Returns a member; nil if it is missing or null.
    package func value<Value>(_ name: String, _ form: String, _ read: (JSONValue) -> Value?) throws(ClusterError)
        -> Value?
    {
        guard let value = object[name], value != .null else { return nil }
        guard let result = read(value) else {
            throw ClusterError(.invalidSetting, "\(name) must be \(form), not \(value.text.prefix(60))")
        }
        return result
    }

    package func text(_ name: String) throws(ClusterError) -> String? {
        try value(name, "a text") { $0.bytes.map(String.init(binBytes:)) }
    }

    package func texts(_ name: String) throws(ClusterError) -> [String]? {
        try value(name, "a list of texts") {
            $0.array.flatMap { list in list.allSatisfy { $0.string != nil } ? list.compactMap(\.string) : nil }
        }
    }

    package func number<Number: FixedWidthInteger>(_ name: String) throws(ClusterError) -> Number? {
        try value(name, "a whole number from \(Number.min) to \(Number.max)") {
            $0.string == nil ? Number($0.text) : nil
        }
    }

    package func flag(_ name: String) throws(ClusterError) -> Bool {
        try value(name, "true or false") { $0 == .bool(true) ? true : $0 == .bool(false) ? false : nil } ?? false
    }

    package var release: Release? {
        get throws(ClusterError) {
            try value("release", "a release such as 3.6") {
                Release($0.string ?? $0.text).flatMap { $0.isPossible ? $0 : nil }
            }
        }
    }
}
