import BINFailover
import BINFormats
package import BINMessages
package import BINProvisioning
import BINWire
import LibC
import Scheduling

/// The commands of a plan on one node.
package struct PlanCommands: Sendable {
    let plan: FailoverPlan
    let node: Int32
    let printer: any EventOutput
    private let begun: BegunWork

    /// - Parameter workFiles: the beginning of the paths of the files that stand for begun work.
    package init(plan: FailoverPlan, node: Int32, printer: any EventOutput, workFiles: String?) {
        (self.plan, self.node, self.printer) = (plan, node, printer)
        begun = BegunWork(prefix: workFiles)
    }

    /// The maximum duration of the commands `ended` and `last-resort`. Longer ones would delay the end of this process.
    package static let longestEnd = Duration.seconds(3)
    /// The maximum duration of the work of a tag after the server has lost the tag.
    package static let longestWork = longestEnd + .seconds(1)

    /// The floating addresses of the tags that this node can have.
    var addresses: [WireName: TagAddress] {
        plan.tags.filter { $0.preference.contains(node) }.reduce(into: [:]) { $0[$1.name] = $1.address }
    }

    /// Call this before the node votes.
    /// - Parameter hasRunBefore: whether an earlier process has left its votes.
    func noteStart(hasRunBefore: Bool) async {
        let names = plan.tags.filter { $0.ended != nil && $0.preference.contains(node) }.map(\.name)
        if !names.isEmpty { await begun.open(with: hasRunBefore ? names : []) }
    }

    /// Call this when the server has a tag, before its work begins.
    func noteBeginning(of tag: FailoverPlan.Tag) async {
        if tag.ended != nil { await begun.set(tag.name, hasBegun: true) }
    }

    /// Runs the command `started` of a tag. Returns the reason for a failure, which it also reports.
    /// - Parameter lease: returns the rest of the lease; nil after its end.
    func start(_ tag: FailoverPlan.Tag, fence: UInt64, lease: @escaping @Sendable () async -> Duration?) async
        -> String?
    {
        let failure = await tag.started.map { command($0, tag.name, fence) }?.run(whileLeased: lease)
        if let failure, await lease() != nil { report(failure, of: tag.started ?? "", tag.name) }
        return failure
    }

    /// Adds, removes or announces an address. Returns a failure as a sentence.
    func perform(_ action: AddressKeeper.Action, on address: TagAddress) async -> String? {
        let failure = "cannot \(action) the address \(address) on \(address.interface)"
        guard (try? plan.node(node))?.gossip.address != address.address else {
            return "\(failure): it is the fixed address of this host"
        }
        do throws(SystemError) {
            let host = Current.interfaces
            try await BlockingWork.run { _ throws(SystemError) in try host.perform(action, on: address) }
            return nil
        } catch {
            let right = action == .announce ? "CAP_NET_RAW" : "CAP_NET_ADMIN"
            return "\(failure): \(error)" + (error.code == EPERM ? "; this needs \(right)" : "")
        }
    }

    func removeAddress(of tag: WireName) async {
        guard let address = plan.tags.first(where: { $0.name == tag })?.address,
            let failure = await perform(.remove, on: address)
        else { return }
        printer.complain("error: \(tag): \(failure)")
    }

    /// Runs the command `ended` of a tag.
    /// - Parameter fence: 0 for the work of an earlier process, if that has begun any.
    package func end(_ tag: FailoverPlan.Tag, fence: UInt64) async {
        guard let text = tag.ended else { return }
        if fence == 0, await !begun.contains(tag.name) { return }
        let failure = await command(text, tag.name, fence).run(within: Self.longestEnd)
        // A cancelled command may not have done its work.
        if !Task.isCancelled { await begun.set(tag.name, hasBegun: false) }
        // The earlier process may have ended before its work began.
        if let failure, fence > 0 { report(failure, of: text, tag.name) }
    }

    /// Ends the work of all tags at the same time, after the process that did it has ended.
    package func endAll() async {
        // The voters keep their promises for a tenth of a lease longer than the owner relies on them (GS-33).
        let rest = min(LeaseNote()?.rest ?? .zero, plan.lease)
        let leaseEnd = TimePoint.now + (rest > .zero ? rest + plan.lease / 10 : .zero)
        await withDiscardingTaskGroup { tasks in
            for tag in plan.tags {
                tasks.addTask {
                    // The command `ended` follows the address, and needs the rest of the lease for itself.
                    if tag.address != nil, tag.ended == nil { try? await Task.wait(until: leaseEnd) }
                    await removeAddress(of: tag.name)
                    await end(tag, fence: 0)
                }
            }
        }
    }

    /// Returns whether the command `check` succeeds.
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
