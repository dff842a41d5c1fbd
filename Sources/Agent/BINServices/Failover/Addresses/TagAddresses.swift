import BINMessages
import BINProvisioning
import LibC
import Scheduling

/// Keeps the floating addresses of one host in the state that their tags need (FO-16).
final class TagAddresses: Sendable {
    private struct Progress: Equatable {
        /// The numbers of the latest review that a caller needs, and of the latest one that is done.
        var wanted = 0
        var done = 0
        var isHeld = false
    }

    private struct Entry {
        let address: TagAddress
        let alarm = Alarm()
        let progress = Published(Progress())
    }

    private let commands: PlanCommands
    private let node: FailoverNode
    private let entries: [WireName: Entry]

    /// The shortest time between two reviews. It bounds the work if interfaces keep changing, or a program undoes each step.
    private static let pause = Duration.milliseconds(20)

    init(_ commands: PlanCommands, of node: FailoverNode) {
        (self.commands, self.node) = (commands, node)
        entries = commands.addresses.mapValues { Entry(address: $0) }
    }

    /// Reviews the address of a tag now. Returns false if it has one that this host does not hold.
    @discardableResult
    func review(_ tag: WireName) async -> Bool {
        guard let entry = entries[tag] else { return true }
        entry.progress.update { $0.wanted += 1 }
        let number = entry.progress.value.wanted
        entry.alarm.ring()
        try? await entry.progress.wait { $0.done >= number }
        return entry.progress.value.isHeld
    }

    /// Reviews each address after each change of an interface, and on a beat, until the task is cancelled.
    func run() async {
        guard !entries.isEmpty else { return }
        await withDiscardingTaskGroup { group in
            for (tag, entry) in entries { group.addTask { await self.keep(entry, of: tag) } }
            group.addTask { await LeaseNote()?.keep(every: self.commands.plan.lease / 20, self.remainingLease) }
            guard let changes = try? Current.interfaces.changes() else { return }
            for await _ in changes { for entry in entries.values { entry.alarm.ring() } }
        }
    }

    @Sendable private func remainingLease() async -> Duration? {
        var rests: [Duration] = []
        for (tag, entry) in entries where entry.progress.value.isHeld {
            rests.append(await node.remainingLease(on: tag) ?? .zero)
        }
        return rests.min()
    }

    private func keep(_ entry: Entry, of tag: WireName) async {
        var duty = AddressDuty(entry.address, of: tag, commands)
        repeat {
            let number = entry.progress.value.wanted
            await duty.review(for: node)
            entry.progress.update { ($0.done, $0.isHeld) = (number, duty.isHeld) }
            try? await Task.wait(for: Self.pause)
        } while (try? await entry.alarm.wait(until: .now + duty.timeToNextReview)) != nil
        guard duty.isKept else { return }
        if await node.isPaused {
            await duty.limitLifetime(isPaused: true)
        } else {
            await commands.removeAddress(of: tag)
        }
    }
}
