package import BINFormats
package import ServerFacts

/// The file that a server has read, as its arguments name it (MI-18).
package struct ServerArgumentList: Equatable, Sendable {
    package let words: [String]
    private var file: String?
    package private(set) var preprocessor = ScriptPreprocessor.none

    /// The letters of the options that take a value.
    private static let valued = "AfmMblnNwtugpPGWoaksT"

    package init(_ result: JSONValue?) {
        words = (result?.array ?? []).compactMap(\.string)
        var rest = words.dropFirst()
        while let word = rest.popFirst() {
            guard word.hasPrefix("-"), let index = word.firstIndex(where: Self.valued.contains) else { continue }
            let joined = String(word[index...].dropFirst())
            let value = joined.isEmpty ? rest.popFirst() : joined
            if word[index] == "f" { file = value }
            if word[index] == "p" { preprocessor = ScriptPreprocessor(command: value ?? "") }
        }
    }

    /// The path of the file. Without `-f`, that depends on where the server is installed.
    package var path: String {
        file ?? (words.first?.hasPrefix("/usr/local/") == true ? "/usr/local" : "") + "/etc/opensips/opensips.cfg"
    }
}
