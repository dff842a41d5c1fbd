import LibC
import Scheduling
import Subprocess

#if canImport(System)
    import System
#else
    import SystemPackage
#endif

/// A command of the operator. It runs in a process group of its own, so that signals reach all that it starts.
package struct ShellCommand: Sendable {
    let text: String
    let variables: [String: String]

    package init(text: String, variables: [String: String] = [:]) {
        self.text = text
        self.variables = variables
    }

    /// Runs the command for a limited time.
    /// - Parameter input: its standard input. It must fit into a pipe, so that a command need not read it.
    /// - Returns: the reason for a failure; nil for success.
    package func run(within limit: Duration, isQuiet: Bool = false, input: [UInt8] = []) async -> String? {
        guard let pipe = Self.pipe() else { return "there are too many open files" }
        defer { try? pipe.readEnd.close() }
        guard (try? pipe.writeEnd.closeAfter { try pipe.writeEnd.writeAll(input) }) != nil else {
            return "its input is too long"
        }
        return await withTaskGroup(of: String?.self) { group in
            group.addTask {
                await execute(
                    [isQuiet ? "exec >/dev/null 2>&1\n" + text : text],
                    input: .fileDescriptor(pipe.readEnd, closeAfterSpawningProcess: false), grace: .milliseconds(100))
            }
            group.addTask {
                try? await Task.wait(for: limit)
                return "it did not end in time"
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
    }

    /// Runs the command as long as a lease lasts, even if this process dies or hangs.
    ///
    /// If the task is cancelled, the command gets SIGTERM, and SIGKILL after one second or at the end of the lease.
    /// - Parameter remaining: returns the rest of the lease; nil after its end.
    func run(whileLeased remaining: @escaping @Sendable () async -> Duration?) async -> String? {
        guard let pipe = Self.pipe() else { return "there are too many open files" }
        defer { for end in [pipe.readEnd, pipe.writeEnd] { try? end.close() } }
        // This task is unstructured, so that it goes on while a cancelled command ends.
        let renewal = Task(executorPreference: Current.executor) { [end = pipe.writeEnd] in
            var next = TimePoint.now
            while !Task.isCancelled {
                let left = await remaining()
                if left == nil || next <= .now {
                    let seconds = min(3600, (left ?? .zero) / .seconds(1))
                    next = .now + .seconds(seconds / 6)
                    let times = [max(0.01, seconds), min(1, seconds * 0.8)].map { ($0 * 100).rounded(.down) / 100 }
                    _ = try? end.writeAll("\(times[0]) \(times[1])\n".utf8)
                }
                try? await Task.wait(for: .milliseconds(50))
            }
        }
        let failure = await execute(
            [Self.guardScript, "sh", text], input: .fileDescriptor(pipe.readEnd, closeAfterSpawningProcess: false),
            grace: .seconds(1))
        renewal.cancel()
        await renewal.value
        return failure
    }

    /// Returns a pipe whose writer never blocks.
    private static func pipe() -> (readEnd: FileDescriptor, writeEnd: FileDescriptor)? {
        guard let pipe = try? FileDescriptor.pipe() else { return nil }
        for end in [pipe.readEnd, pipe.writeEnd] { _ = fcntl(end.rawValue, F_SETFD, FD_CLOEXEC) }
        _ = fcntl(pipe.writeEnd.rawValue, F_SETFL, O_NONBLOCK)
        return pipe
    }

    /// Runs its argument beside a guard. Each line of the input has the rest of the lease, and a time to end in order.
    /// The guard ends the group if the input ends, or if no line comes in time.
    private static let guardScript = """
        exec 3<&0 </dev/null
        (
            trap '' TERM
            left=2 grace=0
            command -v timeout || timeout() { shift 3; "$@"; }
            while :; do
                line=$(timeout -s KILL "$left" sh -c 'read line && echo "$line"' <&3) || { [ $? = 1 ] || grace=0.05; break; }
                left=${line% *} grace=${line#* }
            done
            kill -TERM 0; sleep "$grace"; kill -KILL 0
        ) >/dev/null 2>&1 &
        guard=$!
        trap 'guard=' TERM
        sh -c "$1" 3<&-
        status=$?
        [ -z "$guard" ] || kill -KILL "$guard"
        exit $status
        """

    private func execute(_ arguments: [String], input: some InputProtocol, grace: Duration) async -> String? {
        var options = PlatformOptions()
        options.processGroupID = 0
        options.teardownSequence = [.gracefulShutDown(toProcessGroup: true, allowedDurationToNextStep: grace)]
        var environment = Dictionary(
            uniqueKeysWithValues: variables.map { (Environment.Key(stringLiteral: $0), String?($1)) })
        // Commands may log their environment, or pass it to other hosts.
        for secret in ["GOSSIP_KEYS", "TOKEN", "READ_TOKEN", "MIRROR", "MI"] {
            environment.updateValue(nil, forKey: Environment.Key(stringLiteral: "OPENSIPS_BIN_\(secret)"))
        }
        do {
            let status = try await Subprocess.run(
                .path("/bin/sh"), arguments: Arguments(["-c"] + arguments), environment: .inherit.updating(environment),
                platformOptions: options, input: input, output: .currentStandardError, error: .currentStandardError
            ).terminationStatus
            return status.isSuccess ? nil : "\(status)"
        } catch {
            return "\(error)"
        }
    }
}
