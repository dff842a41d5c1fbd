/// Breaks text into lines, by default for a terminal with 80 columns.
package enum Paragraphs {
    /// Returns the lines of a text. Keeps its line breaks, and never breaks a word.
    /// - Parameter indent: the number of columns that the caller puts before each line.
    package static func wrapped(_ text: String, indent: Int = 0, width: Int = 80) -> [String] {
        text.split(separator: "\n", omittingEmptySubsequences: false).flatMap { paragraph in
            var lines = [""]
            for word in paragraph.split(separator: " ") {
                if lines[lines.count - 1].isEmpty {
                    lines[lines.count - 1] = String(word)
                } else if lines[lines.count - 1].count + word.count + 1 + indent <= width {
                    lines[lines.count - 1] += " \(word)"
                } else {
                    lines.append(String(word))
                }
            }
            return lines
        }
    }
}
