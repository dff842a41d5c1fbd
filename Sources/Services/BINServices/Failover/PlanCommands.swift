import BINFormats
package import BINMessages
package import BINProvisioning
import BINReports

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

    /// Runs the command `ended` of a tag.
    package func end(_ tag: FailoverPlan.Tag, fence: UInt64) async {
        guard let text = tag.ended else { return }
        let failure = await command(text, tag.name, fence).run(within: Self.longestEnd)
        // The first `ended` often finds nothing to end.
        if let failure, fence > 0 { report(failure, of: text, tag.name) }
    }

    /// Runs the commands `ended` of all tags at the same time.
    func endAll() async {
        await withDiscardingTaskGroup { tasks in for tag in plan.tags { tasks.addTask { await end(tag, fence: 0) } } }
    }

    /// Runs the command `check`, and returns whether it succeeds.
    package func check() async -> Bool {
        guard let text = plan.check else { return true }
        return await command(text, "", 0).run(within: plan.lease, isQuiet: true) == nil
    }

    /// Runs the command `last-resort` for a server that keeps a tag.
    package func stopServer(for tag: WireName) async {
        guard let text = plan.lastResort else { return }
        printer.complain("\(tag): running the last resort: \(text)")
        if let failure = await command(text, tag, 0).run(within: Self.longestEnd) { report(failure, of: text, tag) }
    }

    func command(_ text: String, _ tag: WireName, _ fence: UInt64) -> ShellCommand {
        ShellCommand(
            text: text,
            variables: ["TAG": "\(tag)", "FENCE": "\(fence)", "NODE": "\(node)", "CLUSTER": "\(plan.cluster)"])
    }

    func report(_ failure: String, of text: String, _ tag: WireName) {
        guard !Task.isCancelled else { return }
        printer.show(
            EventReport(
                "\(tag): the command '\(text)' failed: \(failure)", "command_failed",
                [("tag", .string("\(tag)")), ("command", .string(text))]))
    }
}
