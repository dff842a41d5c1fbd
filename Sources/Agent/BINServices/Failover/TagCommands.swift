package import BINFailover
package import BINMessages
import BINNode
import BINProvisioning
import Scheduling
import ServiceLifecycle

/// The node for which ``TagCommands`` work.
package protocol TagHolder: Sendable {
    /// Whether the work of all tags must outlast this process.
    var isPaused: Bool { get async }
    /// Returns the rest of the lease on a tag; nil without a lease.
    func remainingLease(on tag: WireName) async -> Duration?
    /// Returns whether the work of a tag began before this process, and goes on.
    func hasAdoptedWork(of tag: WireName) async -> Bool
    func setWork(_ work: TagKeeper.Work, of tag: WireName, failure: FailedCommand?) async
    func set(_ mark: TagReport.Mark, of tag: WireName, to isSet: Bool) async
    /// Called after the command `ended`. The next server waits for it.
    func workEnded(_ tag: WireName) async
}

extension FailoverNode: TagHolder {
    package func remainingLease(on tag: WireName) async -> Duration? { await gossip.remainingLease(on: tag) }
}

/// Runs the commands of each tag: `started` while this server has the tag and its address, then `ended`.
package struct TagCommands: Service {
    private let commands: PlanCommands
    private let events: AsyncStream<FailoverEvent>
    private let holder: any TagHolder
    var addresses: TagAddresses?

    package init(_ commands: PlanCommands, events: AsyncStream<FailoverEvent>, holder: any TagHolder) {
        (self.commands, self.events, self.holder) = (commands, events, holder)
    }

    /// The number of failures of `started` in a row after which another server should have the tag.
    private static let attempts = 3
    /// A command `started` that runs longer is itself the work of its tag.
    private static let longestStart = Duration.seconds(60)

    package func run() async {
        // If another process has the ports of this one, it also does the work, and this process ends within the pause.
        guard (try? await Task.wait(for: .seconds(1))) != nil else { return }
        await withDiscardingTaskGroup { group in
            group.addTask { [addresses] in await addresses?.run() }
            await followEvents()
            group.cancelAll()
        }
        // The service group expects each service to run until its turn to stop.
        try? await gracefulShutdown()
    }

    private func followEvents() async {
        await withDiscardingTaskGroup { group in
            var steps: [WireName: AsyncStream<UInt64?>.Continuation] = [:]
            for tag in commands.plan.tags where tag.hasWork {
                let (changes, change) = AsyncStream.makeStream(of: UInt64?.self)
                steps[tag.name] = change
                group.addTask { await self.follow(changes, tag) }
            }
            var nextResort = TimePoint.now
            for await event in events {
                switch event {
                case .started(let tag, let fence): steps[tag]?.yield(fence)
                case .ended(let tag, _): if steps[tag]?.yield(nil) == nil { await holder.workEnded(tag) }
                case .disobeyed(let tag) where nextResort <= .now:
                    // One run serves all tags.
                    nextResort = .now + PlanCommands.longestEnd
                    group.addTask { await commands.stopServer(for: tag) }
                case .readinessChanged, .disobeyed: break
                }
            }
            for step in steps.values { step.finish() }
        }
    }

    /// Runs the commands of one tag, one after the other.
    private func follow(_ changes: AsyncStream<UInt64?>, _ tag: FailoverPlan.Tag) async {
        // An earlier run may have crashed, and left its work behind.
        var fence = await holder.hasAdoptedWork(of: tag.name) ? TagKeeper.adoptedWork : nil
        if fence == nil { await commands.end(tag, fence: 0) } else { await commands.noteBeginning(of: tag) }
        var work: Task<Void, Never>?
        for await change in changes {
            work?.cancel()
            await addresses?.review(tag.name)
            await work?.value
            work = nil
            if let change {
                let isAdopted = fence == TagKeeper.adoptedWork
                fence = change
                await commands.noteBeginning(of: tag)
                work = Task(executorPreference: Current.executor) {
                    await start(tag, fence: change, isAdopted: isAdopted)
                }
            } else if let last = fence {
                fence = nil
                await commands.end(tag, fence: last)
                await holder.workEnded(tag.name)
            }
        }
        work?.cancel()
        await work?.value
        if let fence, fence != TagKeeper.adoptedWork, await !holder.isPaused { await commands.end(tag, fence: fence) }
    }

    /// Returns the reason for a failure. The other nodes know meanwhile that the work may not be in place.
    private func runStarted(of tag: FailoverPlan.Tag, fence: UInt64) async -> String? {
        guard tag.started != nil else { return nil }
        await holder.set(.starting, of: tag.name, to: true)
        async let _: Void = {
            try? await Task.wait(for: Self.longestStart)
            await holder.set(.starting, of: tag.name, to: false)
        }()
        return await commands.start(tag, fence: fence) { await holder.remainingLease(on: tag.name) }
    }

    /// Begins the work of a tag, until that succeeds.
    private func start(_ tag: FailoverPlan.Tag, fence: UInt64, isAdopted: Bool) async {
        var failures = 0
        var isAdopted = isAdopted
        while !Task.isCancelled, await holder.remainingLease(on: tag.name) != nil {
            guard await addresses?.review(tag.name) != false else {
                try? await Task.wait(for: .milliseconds(200))
                continue
            }
            let begin = TimePoint.now
            let failure = await runStarted(of: tag, fence: fence)
            guard !Task.isCancelled, await holder.remainingLease(on: tag.name) != nil else { return }
            let hasLasted = TimePoint.now - begin > Self.longestStart
            guard let failure else { return await holder.setWork(.command, of: tag.name, failure: nil) }
            isAdopted = isAdopted && !hasLasted
            failures = hasLasted ? 1 : failures + 1
            if failures >= Self.attempts {
                await holder.setWork(.command, of: tag.name, failure: FailedCommand(failure, isAdopted: isAdopted))
            }
            try? await Task.wait(for: failures < Self.attempts ? .milliseconds(500) : .seconds(10))
        }
    }
}
