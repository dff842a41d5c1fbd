import Foundation
import Testing

/// Runs the commands of a guide, and compares their output with that in the guide.
@Suite struct GuideTests {
    private struct Example {
        var command: String
        /// The lines of the output. `…` stands for any text.
        var lines: [String] = []
    }

    private func examples(in guide: String) throws -> [Example] {
        let root = URL(fileURLWithPath: Tool.captures).appendingPathComponent("../../..")
        let text = try String(contentsOf: root.appendingPathComponent("Guides/\(guide)"), encoding: .utf8)
        var examples: [Example] = []
        var isInside = false
        for line in text.components(separatedBy: "\n") {
            if line.hasPrefix("```") {
                isInside = line == "```console"
            } else if isInside, line.hasPrefix("$ ") {
                examples.append(Example(command: String(line.dropFirst(2))))
            } else if isInside {
                examples[examples.count - 1].lines.append(line)
            }
        }
        return examples
    }

    @Test func `the eight questions of a new user are answered by one command each`() async throws {
        let examples = try examples(in: "first-minutes.md").filter { $0.command.contains("Tests/Corpus") }
        #expect(examples.count == 7, "the eighth needs permission to capture")
        for example in examples {
            let words = example.command.replacing("Tests/Corpus/captures", with: Tool.captures).split(separator: " ")
            var output = try await Tool.run(words.dropFirst().map(String.init)).output[...]
            for part in example.lines.flatMap({ $0.components(separatedBy: "…") }) where !part.isEmpty {
                let range = try #require(output.range(of: part), "\(example.command): \(part)")
                output = output[range.upperBound...]
            }
        }
    }
}
