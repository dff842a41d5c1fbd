import ArgumentParser
import Foundation

struct VectorsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "vectors", abstract: "Write the test vectors.", subcommands: [VectorsGenerateCommand.self])
}

struct VectorsGenerateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "generate",
        abstract: "Write the test vectors from the declarations and the captures.",
        discussion: """
            Exit status: 0 written, or with --check all files are up to date; 1 a file cannot be read or written; 3 a file is \
            stale, or a message has too few vectors.
            """)

    @Argument(help: "The folder for the vectors.")
    var directory = "Spec/vectors"

    @Flag(help: "Write no files, and list those that are out of date.")
    var check = false

    @Option(help: "The folder with the captures, RELEASE/SCENARIO.pcap.")
    var corpus = "Tests/Corpus/captures"

    func run() throws {
        let generator = try VectorGenerator(corpus: corpus)
        try export(generator.files, to: directory, check: check)
        let names = try FileManager.default.contentsOfDirectory(atPath: directory).filter { name in
            name.hasSuffix(".json") && !name.hasSuffix(".schema.json") && !generator.files.contains { $0.path == name }
        }
        for name in names { complain("\(directory)/\(name) does not belong to any capability; delete it") }
        for key in generator.poor { complain("too few vectors: \(key)") }
        if !generator.poor.isEmpty || check && !names.isEmpty { throw ExitCode(3) }
    }
}
