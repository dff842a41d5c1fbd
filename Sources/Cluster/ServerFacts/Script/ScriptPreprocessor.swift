/// The program through which a configuration passes before its server parses it. It is never run here.
package enum ScriptPreprocessor: Equatable, Sendable {
    /// Only the marks in the file tell whether it is a template.
    case unknown
    /// The server parses the file as it is written.
    case none
    /// m4, with the macros and the files of its command line.
    case m4(macros: [String: String], files: [String])
    /// A program that can change anything.
    case other

    /// Reads the value of the server's option `-p`.
    package init(command: String) {
        let words = command.split(whereSeparator: \.isWhitespace).map(String.init)
        switch words.first?.split(separator: "/").last {
        case "m4", "gm4": self = Self.m4(words.dropFirst())
        case "envsubst": self = .unknown
        case "cat" where words.count == 1: self = .none
        default: self = .other
        }
    }

    private static func m4(_ arguments: ArraySlice<String>) -> Self {
        var rest = arguments
        var macros: [String: String] = [:]
        var files: [String] = []
        while let word = rest.popFirst() {
            if let option = ["-D", "--define=", "-I", "--include="].first(where: word.hasPrefix) {
                let value = word == option ? rest.popFirst() ?? "" : String(word.dropFirst(option.count))
                guard option == "-D" || option == "--define=" else { continue }
                macros[String(value.prefix { $0 != "=" })] = String(value.drop { $0 != "=" }.dropFirst())
            } else if !word.hasPrefix("-") {
                files.append(word)
            } else if !["-", "-P", "--prefix-builtins", "-E", "--fatal-warnings", "-Q", "--quiet"].contains(word) {
                return .other
            }
        }
        return .m4(macros: macros, files: files)
    }
}
