import ArgumentParser
import BINFormats
import UnixSignals

struct SimulateProcessesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "processes",
        abstract: "Run gossip members as processes on this machine, with faults, and check the guarantees.",
        discussion: """
            Each member is an 'opensips-bin gossip' process with a loopback address of its own (127.0.x.1, 127.0.x.2, …; Linux). Build \
            opensips-bin first. \
            A proxy between them makes partitions and loses datagrams. First the owner of a quorum flag is killed and the \
            members are split; then random faults follow until --seconds are over.

            Checks that all members agree after each fault, that a quorum flag never has two owners, and that fencing numbers grow.

            With --json one object: nodes, seed, round, joinSeconds, detectionSeconds, takeoverSeconds and healSeconds (lists), \
            acquisitions, violations.

            Exit status: 0; 1 the processes cannot be started; 3 a rule was broken.
            """)

    @Option(help: "The number of members, 5 to 50.")
    var nodes = 9

    @Option(help: "The time between gossip rounds, in seconds. All other times are in proportion to it.")
    var round = 0.2

    @Option(help: "The minimum duration, in seconds.")
    var seconds = 60.0

    @Option(help: "The seed of the random faults.")
    var seed: UInt64 = 1

    @Flag(help: "Print one JSON object, and no progress.")
    var json = false

    func validate() throws {
        guard (5...50).contains(nodes) else { throw ValidationError("--nodes must be 5 to 50") }
        guard (0.05...5).contains(round) else { throw ValidationError("--round must be 0.05 to 5 seconds") }
        guard (0...86_400).contains(seconds) else { throw ValidationError("--seconds must be 0 to 86400") }
    }

    func run() async throws {
        let result = try await runTrial()
        func list(_ values: [Double]) -> JSONValue { .array(values.map { .rounded($0) }) }
        if json {
            let object: JSONValue = [
                "nodes": .of(nodes), "seed": .of(seed), "round": .number("\(round)"),
                "joinSeconds": .rounded(result.join), "detectionSeconds": list(result.detections),
                "takeoverSeconds": list(result.takeovers), "healSeconds": list(result.heals),
                "acquisitions": .of(result.acquisitions), "violations": .array(result.violations.map { .string($0) }),
            ]
            print(object.text)
        } else {
            print("all members agreed after        \(rounded(result.join)) s")
            print("a killed member was down after  \(list(result.detections).text) s")
            print("its flag had a new owner after  \(list(result.takeovers).text) s")
            print("a partition healed after        \(list(result.heals).text) s")
            print("flags changed their owners      \(result.acquisitions) times")
            for violation in result.violations { print("broken: \(violation)") }
        }
        if !result.violations.isEmpty { throw ExitCode(3) }
    }

    /// Runs the trial until it ends or a signal cancels it. In both cases, all member processes are terminated.
    private func runTrial() async throws -> ProcessTrial.Result {
        try await withThrowingTaskGroup(of: ProcessTrial.Result?.self) { [self] group in
            group.addTask {
                let trial = try ProcessTrial(count: nodes, round: round, seed: seed)
                if !json { trial.onStep = complain }
                return try await trial.run(seconds: seconds)
            }
            group.addTask {
                for await _ in await UnixSignalsSequence(trapping: .sigint, .sigterm) { return nil }
                return nil
            }
            defer { group.cancelAll() }
            if let result = try await group.next() ?? nil { return result }
            complain("interrupted")
            throw ExitCode.failure
        }
    }
}
