import BINWire
import Phrases

/// Corrections of the texts of the argument parser.
enum ParserText {
    /// Returns a help text in which the examples are not wrapped, so that they can be copied.
    /// - Parameter wide: the same text without any wrapped line.
    static func keepingExamples(_ help: String, of wide: String) -> String {
        var bytes = Array(help.utf8)
        // Wrapping a paragraph only turns spaces into line breaks.
        let joined = bytes.map { $0 == UInt8(ascii: "\n") ? UInt8(ascii: " ") : $0 }
        let discussion = wide.split(separator: "\n").prefix { !$0.hasPrefix("USAGE:") }
        for line in discussion where ["  ", "opensips-bin ", "sudo ", "tcpdump "].contains(where: line.hasPrefix) {
            if let range = joined.firstRange(of: Array(line.utf8)) { bytes.replaceSubrange(range, with: line.utf8) }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Returns an error message without the suggestion of an option that has nothing to do with the given one.
    static func withoutFarSuggestion(_ message: String) -> String {
        guard let match = message.firstMatch(of: /Unknown option '-+([^']*)'\.( Did you mean '-+([^']*)'\?)/) else {
            return message
        }
        let (given, suggested) = (String(match.1), String(match.3))
        let isPart = given.count > 2 && (suggested.contains(given) || given.contains(suggested))
        // Two letters are too much of a short word.
        let isTypo = given.count > 4 || Set(given).subtracting(suggested).count < 2
        return isPart || (isTypo && given.nearest(in: [suggested]) != nil)
            ? message : message.replacing(match.2, with: "")
    }
}
