import BINFormats
import BINManagement
package import BINMessages
package import BINProvisioning
import BINReports
import BINWire
import LibC
import Scheduling

/// The commands of a plan on one node.
package struct PlanCommands: Sendable {
    let plan: FailoverPlan
    let node: Int32
    let printer: any EventOutput

    package init(plan: FailoverPlan, node: Int32, printer: any EventOutput) {
        (self.plan, self.node, self.printer) = (plan, node, printer)
    }

    /// The maximum duration of the commands `ended` and `last-resort`. Longer ones would delay the end of this process.
    package static let longestEnd = Duration.seconds(3)
    /// The maximum duration of the work of a tag after the server has lost the tag.
    package static let longestWork = longestEnd + .seconds(1)

    /// Adds the address of a tag, and runs its command `started`. Returns the reason for a failure, which it also reports.
    /// - Parameter lease: returns the rest of the lease; nil after its end.
    func start(_ tag: FailoverPlan.Tag, fence: UInt64, lease: @escaping @Sendable () async -> Duration?) async
        -> String?
    {
        if let address = tag.address, let failure = await change(address, of: tag.name, adds: true) { return failure }
        async let announced: Void = announce(tag, lease: lease)
        let failure = await tag.started.map { command($0, tag.name, fence) }?.run(whileLeased: lease)
        if let failure, await lease() != nil { report(failure, of: tag.started ?? "", tag.name) }
        if failure == nil { await announced }
        return failure
    }

    private func change(_ address: TagAddress, of tag: WireName, adds: Bool) async -> String? {
        var reason = "it is the fixed address of this host"
        if (try? plan.node(node))?.gossip.address != address.address {
            do {
                try await BlockingWork.run { _ in
                    try adds ? InterfaceAddress(address).add() : InterfaceAddress(address).remove()
                }
                return nil
            } catch {
                reason = "\(error)" + ((error as? SystemError)?.code == EPERM ? "; this needs CAP_NET_ADMIN" : "")
            }
        }
        let failure = "cannot \(adds ? "add" : "remove") the address \(address) on \(address.interface): \(reason)"
        printer.complain("error: \(tag): \(failure)")
        return failure
    }

    /// Announces the address three times, because a packet can be lost, and a former owner may still have answered.
    private func announce(_ tag: FailoverPlan.Tag, lease: @Sendable () async -> Duration?) async {
        guard let address = tag.address else { return }
        for pause in [0, 1, 1] {
            guard (try? await Task.wait(for: .seconds(pause))) != nil, await lease() != nil else { return }
            do { try await BlockingWork.run { _ in try InterfaceAddress(address).announce() } } catch {
                return printer.complain(
                    "warning: \(tag.name): cannot announce \(address) on \(address.interface): \(error)")
            }
        }
    }

    /// Removes the address of a tag, and runs its command `ended`.
    package func end(_ tag: FailoverPlan.Tag, fence: UInt64) async {
        if let address = tag.address { _ = await change(address, of: tag.name, adds: false) }
        guard let text = tag.ended else { return }
        let failure = await command(text, tag.name, fence).run(within: Self.longestEnd)
        // The first `ended` often finds nothing to end.
        if let failure, fence > 0 { report(failure, of: text, tag.name) }
    }

    /// Runs the commands `ended` of all tags at the same time.
    func endAll() async {
        await withDiscardingTaskGroup { tasks in for tag in plan.tags { tasks.addTask { await end(tag, fence: 0) } } }
    }

    /// Returns whether the host has the interfaces of the addresses, and the command `check` succeeds.
    package func check() async -> Bool {
        guard plan.missingInterface == nil else { return false }
        guard let text = plan.check else { return true }
        return await command(text, "", 0).run(within: plan.lease, isQuiet: true) == nil
    }

    /// Runs the command `last-resort` for a server that keeps a tag.
    package func stopServer(for tag: WireName) async {
        guard let text = plan.lastResort else { return }
        printer.complain("\(tag): running the last resort: \(text)")
        if let failure = await command(text, tag, 0).run(within: Self.longestEnd) { report(failure, of: text, tag) }
    }

    private func command(_ text: String, _ tag: WireName, _ fence: UInt64) -> ShellCommand {
        ShellCommand(
            text: text,
            variables: ["TAG": "\(tag)", "FENCE": "\(fence)", "NODE": "\(node)", "CLUSTER": "\(plan.cluster)"])
    }

    private func report(_ failure: String, of text: String, _ tag: WireName) {
        guard !Task.isCancelled else { return }
        printer.show(
            EventReport(
                "\(tag): the command '\(text)' failed: \(failure)", "command_failed",
                [("tag", .string("\(tag)")), ("command", .string(text))]))
    }
}
