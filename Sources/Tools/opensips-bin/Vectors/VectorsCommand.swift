import ArgumentParser
import BINConformance
import BINFormats

struct VectorsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "vectors", abstract: "Run the test vectors of the specification.",
        subcommands: [VectorsCheckCommand.self, VectorsRunCommand.self])
}

struct VectorsCheckCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Run test vectors through this library.",
        discussion: """
            opensips-bin vectors check Spec/vectors

            Reads every .json file of the folder except schemas, and prints a line for each file and each failure.

            Exit status: 0 all vectors pass; 1 a file cannot be read or has another format; 2 wrong usage; 3 a vector fails.
            """)

    @Argument(help: "The folder with the vectors.")
    var directory = "Spec/vectors"

    @Flag(help: "Print one JSON object per failure, and one with the totals.")
    var json = false

    func run() throws {
        let output = OutputBuffer()
        defer { output.flush() }
        let folder = try VectorFolder(directory)
        var (tests, failures, unreadable) = (0, 0, 0)
        var table = TextTable(["file", "tests", "valid", "acceptable", "invalid", "failed"], numbersFrom: 1)
        for name in folder.names {
            do {
                let check = try VectorCheck(try folder.read(name), name: name)
                tests += check.tests
                failures += check.failures.count
                for failure in check.failures { failure.write(to: output, json: json) }
                let results = ["valid", "acceptable", "invalid"].map { "\(check.counts[$0] ?? 0)" }
                table.append([name, "\(check.tests)"] + results + ["\(check.failures.count)"])
            } catch {
                Terminal.complain("\(name): \(error)")
                unreadable += 1
            }
        }
        if json {
            let totals: JSONValue = [
                "files": .of(folder.names.count - unreadable), "tests": .of(tests), "failed": .of(failures),
                "unreadable": .of(unreadable),
            ]
            output.append(totals.text + "\n")
        } else {
            table.write(to: output)
        }
        output.flush()
        if unreadable > 0 { throw ExitCode(1) }
        if failures > 0 { throw ExitCode(3) }
    }
}

struct VectorsRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run test vectors through another implementation, which reads and writes JSON lines.",
        discussion: """
            opensips-bin vectors run -- python3 Spec/vectors/decode.py
            opensips-bin vectors run --encoder -- python3 Spec/vectors/encode.py

            The program is started once. It reads one line per vector from its standard input and answers with one line. \
            Spec/vectors/README.md describes both lines. After the last vector its standard input is closed.

            Exit status: 0 all answers are right; 1 a file cannot be read, or the program cannot be started, ends early, is \
            too slow or sends something else; 2 wrong usage; 3 an answer is wrong.
            """)

    @Option(help: "The folder with the vectors.")
    var vectors = "Spec/vectors"

    @Option(help: "Run only this file, such as pua.json. May be repeated.")
    var only: [String] = []

    @Option(help: "The timeout for one answer, in seconds.")
    var timeout = 10

    @Flag(help: "Test an encoder instead of a decoder: send the fields of each valid packet, and compare the bytes.")
    var encoder = false

    @Flag(help: "Also compare the reasons and offsets of refusals.")
    var reasons = false

    @Flag(help: "Print one JSON object per wrong answer, and one with the totals.")
    var json = false

    @Argument(parsing: .postTerminator, help: "The program and its arguments, after --.")
    var program: [String] = []

    func validate() throws {
        guard !program.isEmpty else { throw ValidationError("name the program after --") }
        guard timeout > 0 else { throw ValidationError("--timeout must be above 0") }
        guard !(encoder && reasons) else { throw ValidationError("--reasons is for decoders; omit it with --encoder") }
    }

    func run() async throws {
        let folder = try VectorFolder(vectors, only: only)
        let role: VectorRole = encoder ? .encoder : .decoder(comparingReasons: reasons)
        let output = OutputBuffer()
        defer { output.flush() }
        let totals = try await VectorProgram.run(program, timeout: .seconds(timeout)) {
            (program: inout VectorProgram) async throws(VectorError) in
            var table = TextTable(["file", "tests", "passed", "failed", "skipped", "partial"], numbersFrom: 1)
            var totals = VectorTally()
            for name in folder.names {
                let tally = try await VectorTally(
                    of: &program, try folder.read(name), name: name, role: role
                ) { $0.write(to: output, json: json) }
                table.append([name] + tally.numbers.map { "\($0.value)" })
                totals.add(tally)
            }
            if json {
                output.append(JSONValue.object(totals.numbers.map { ($0.name, .of($0.value)) }).text + "\n")
            } else {
                table.append(["all"] + totals.numbers.map { "\($0.value)" })
                table.write(to: output)
            }
            return totals
        }
        if totals.failed > 0 { throw ExitCode(3) }
    }
}

extension VectorFailure {
    fileprivate func write(to output: OutputBuffer, json: Bool) {
        guard json else {
            output.append(line: "\(file): \(number) (\(comment)): expected \(expected), seen \(seen)")
            return
        }
        let object: JSONValue = [
            "file": .string(file), "tcId": .of(number), "comment": .string(comment), "expected": .string(expected),
            "seen": .string(seen),
        ]
        output.append(object.text + "\n")
    }
}
