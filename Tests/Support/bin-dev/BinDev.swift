import ArgumentParser
import Foundation

/// The maintainers' tool of this package.
@main
struct BinDev: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bin-dev", abstract: "Write the generated parts of Spec, and simulate gossip clusters.",
        subcommands: [SpecCommand.self, VectorsCommand.self, SimulateCommand.self])
}

/// Writes a line to standard error, after the name of the tool.
func complain(_ line: String) { FileHandle.standardError.write(Data("bin-dev: \(line)\n".utf8)) }

/// Writes generated files to a folder. If `check` is true, only compares them with the existing files.
/// - Throws: exit status 3 if `check` is true and a file is out of date.
func export(_ files: [(path: String, text: String)], to directory: String, check: Bool) throws {
    var isStale = false
    for (path, text) in files {
        let url = URL(fileURLWithPath: directory).appendingPathComponent(path)
        if !check {
            try FileManager.default.createDirectory(
                at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: url, options: .atomic)
        } else if (try? Data(contentsOf: url)) != Data(text.utf8) {
            complain("\(url.path) is out of date; run 'make spec'")
            isStale = true
        }
    }
    if isStale { throw ExitCode(3) }
}
