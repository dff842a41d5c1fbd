import Subprocess

#if canImport(System)
    import System
#else
    import SystemPackage
#endif

/// Another implementation of the protocol, run as a child process. It answers each line of input with one line.
package struct VectorProgram {
    private typealias Lines = SubprocessOutputSequence.StringSequence<UTF8>

    /// The maximum length of an answer, in bytes.
    private static let longestLine = 16 << 20

    private let name: String
    private let timeout: Duration
    private let execution: Execution<CustomWriteInput, SequenceOutput, FileDescriptorOutput>
    private var answers: Lines.AsyncIterator

    /// Runs a program while `body` asks it. A name without a slash is looked up in `PATH`.
    /// - Parameter timeout: the maximum time for one answer.
    package static func run<Value: Sendable>(
        _ program: [String], timeout: Duration, body: (inout VectorProgram) async throws(VectorError) -> Value
    ) async throws(VectorError) -> Value {
        let name = program.first ?? ""
        var options = PlatformOptions()
        // With its own process group, signals also reach the processes that the program starts.
        options.processGroupID = 0
        let result: Swift.Result<Value, VectorError>
        do {
            result = try await Subprocess.run(
                name.contains("/") ? .path(FilePath(name)) : .name(name),
                arguments: Arguments(Array(program.dropFirst())),
                platformOptions: options, input: .inputWriter, output: .sequence, error: .currentStandardError
            ) { execution in
                let lines = execution.standardOutput.strings(
                    separatedBy: .unicodeScalarSequence(["\n"]), bufferingPolicy: .maxLineLength(longestLine))
                var program = VectorProgram(
                    name: name, timeout: timeout, execution: execution, answers: lines.makeAsyncIterator())
                let result: Swift.Result<Value, VectorError>
                do throws(VectorError) {
                    result = .success(try await body(&program))
                } catch {
                    result = .failure(error)
                }
                await program.end()
                return result
            }.closureResult
        } catch {
            throw VectorError(description: "cannot start \(name): \(error)")
        }
        return try result.get()
    }

    mutating func ask(_ line: String) async throws(VectorError) -> [UInt8] {
        let end = ContinuousClock.now + timeout
        let watchdog = kill(at: end)
        defer { watchdog.cancel() }
        do {
            _ = try await execution.standardInputWriter.write(line + "\n")
            if let answer = try await answers.next() { return Array(answer.utf8) }
        } catch let error as SubprocessError where error.code == .outputLimitExceeded {
            throw VectorError(description: "\(name) sent an answer longer than \(Self.longestLine) bytes")
        } catch {}
        throw VectorError(
            description: ContinuousClock.now < end
                ? "\(name) ended before it had answered every question"
                : "\(name) did not answer within \(timeout.components.seconds) s")
    }

    /// Kills the program at a given time, which also ends the wait for its answer.
    private func kill(at time: ContinuousClock.Instant) -> Task<Void, any Error> {
        Task { [execution] in
            try await Task.sleep(until: time)
            try execution.send(signal: .kill, toProcessGroup: true)
        }
    }

    /// Closes the input of the program. Terminates the program if it is still running after one second.
    private mutating func end() async {
        try? await execution.standardInputWriter.finish()
        let watchdog = kill(at: .now + .seconds(1))
        defer { watchdog.cancel() }
        while (try? await answers.next()) != nil {}
        await execution.teardown(using: [
            .gracefulShutDown(toProcessGroup: true, allowedDurationToNextStep: .seconds(1))
        ])
    }
}
