package import BINEvents
package import BINMessages
package import BINNode
package import BINProvisioning
import BINText
import ServiceLifecycle
import Subprocess

#if canImport(System)
    import System
#else
    import SystemPackage
#endif

/// Runs the commands of a tag: `started` while this server has the tag, then `ended`.
package struct TagCommands: Service {
    let plan: FailoverPlan
    let node: Int32
    let events: AsyncStream<FailoverEvent>
    /// Called after the command `ended`. The next server waits for it.
    let whenEnded: @Sendable (WireName) async -> Void
    let printer: any EventOutput

    package init(
        plan: FailoverPlan, node: Int32, events: AsyncStream<FailoverEvent>,
        whenEnded: @escaping @Sendable (WireName) async -> Void = { _ in }, printer: any EventOutput
    ) {
        self.plan = plan
        self.node = node
        self.events = events
        self.whenEnded = whenEnded
        self.printer = printer
    }

    /// The maximum duration of an `ended` command. Longer ones would delay the end of this process.
    private static let longestEnd = Duration.seconds(3)
    /// The maximum duration of the work of a tag after the server has lost the tag.
    package static let longestWork = longestEnd + .seconds(1)

    package func run() async {
        await withDiscardingTaskGroup { group in
            var steps: [WireName: AsyncStream<UInt64?>.Continuation] = [:]
            for tag in plan.tags where tag.started != nil || tag.ended != nil {
                let (changes, change) = AsyncStream.makeStream(of: UInt64?.self)
                steps[tag.name] = change
                group.addTask { await self.follow(changes, tag) }
            }
            for await event in events {
                switch event {
                case .started(let tag, let fence): steps[tag]?.yield(fence)
                case .ended(let tag, _):
                    guard let step = steps[tag] else {
                        await whenEnded(tag)
                        continue
                    }
                    step.yield(nil)
                case .readinessChanged, .disobeyed: break
                }
            }
            for step in steps.values {
                step.yield(nil)
                step.finish()
            }
        }
        // The service group expects each service to run until its turn to stop.
        try? await gracefulShutdown()
    }

    /// Runs the commands of one tag, one after the other.
    private func follow(_ changes: AsyncStream<UInt64?>, _ tag: FailoverPlan.Tag) async {
        // An earlier run may have crashed, and left its work behind. If another process has the ports of this one, it also
        // does the work, and this process ends within the pause.
        guard (try? await Task.sleep(for: .seconds(1))) != nil else { return }
        await end(tag, fence: 0)
        var work: Task<Void, Never>?
        var fence: UInt64?
        for await change in changes {
            work?.cancel()
            await work?.value
            work = nil
            if let change {
                fence = change
                if let command = tag.started { work = Task { await execute(command, tag, change) } }
            } else if let last = fence {
                fence = nil
                await end(tag, fence: last)
                await whenEnded(tag.name)
            }
        }
        work?.cancel()
        await work?.value
    }

    /// Runs the command `ended` of a tag.
    package func end(_ tag: FailoverPlan.Tag, fence: UInt64) async {
        guard let command = tag.ended else { return }
        let work = Task { await execute(command, tag, fence) }
        let limit = Task {
            try await Task.sleep(for: Self.longestEnd)
            work.cancel()
        }
        await work.value
        limit.cancel()
    }

    /// Runs a shell command. If the task is cancelled, the command gets SIGTERM, and SIGKILL after one second.
    private func execute(_ command: String, _ tag: FailoverPlan.Tag, _ fence: UInt64) async {
        var options = PlatformOptions()
        // With its own process group, signals also reach the processes that the shell starts.
        options.processGroupID = 0
        options.teardownSequence = [
            .gracefulShutDown(toProcessGroup: true, allowedDurationToNextStep: .seconds(1))
        ]
        do {
            let result = try await Subprocess.run(
                .path("/bin/sh"), arguments: ["-c", command],
                environment: .inherit.updating([
                    "TAG": "\(tag.name)", "FENCE": "\(fence)", "NODE": "\(node)", "CLUSTER": "\(plan.cluster)",
                ]),
                platformOptions: options, input: .none, output: .currentStandardError, error: .currentStandardError)
            // The first `ended` often finds nothing to end.
            guard !result.terminationStatus.isSuccess, !Task.isCancelled, fence > 0 else { return }
            printer.show(
                EventReport(
                    "\(tag.name): the command '\(command)' failed: \(result.terminationStatus)", "command_failed",
                    [("tag", .string("\(tag.name)")), ("command", .string(command))]))
        } catch {
            guard !Task.isCancelled else { return }
            printer.complain("\(tag.name): cannot run '\(command)': \(error)")
        }
    }
}
