package import BINFormats
package import BINRelay
import BINReplica

extension EventReport {
    package init(_ event: RelayEvent) {
        switch event {
        case .activity(let isActive):
            self.init(
                isActive ? "this relay translates" : "another relay translates; this one is ready to take over",
                "relay_active", [("active", .bool(isActive))])
        case .checked(let node, let check):
            var differences: [String] = []
            if check.missing > 0 { differences.append("lacked \(check.missing)") }
            if check.outdated > 0 { differences.append("had \(check.outdated) in an old state") }
            if check.surplus > 0 { differences.append("had \(check.surplus) deleted ones") }
            let rest = differences.isEmpty ? "no differences" : differences.joined(separator: ", ")
            self.init(
                "node \(node) has \(check.contacts) contacts: \(rest)", "relay_checked",
                [("node", .of(node))] + check.values)
        case .pushed(let subject, let node):
            self.init(
                "node \(node) received all \(subject == .contacts ? "contacts" : "dialogs")", "relay_pushed",
                [("node", .of(node)), ("capability", .string(subject.capability))])
        case .pipesMisread(let node):
            self.init(
                "node \(node) misreads the rate limits of servers with another release: its limits are unreliable until all "
                    + "servers run the same release",
                "relay_pipes_misread", [("node", .of(node))])
        case .flagsDiffer(let bits, let names):
            let list = names.joined(separator: " ")
            self.init(
                "branch flags differ: one node has '\(list)' for a contact, another one the bits \(bits). "
                    + "Name the flags in the order of the configuration",
                "relay_flags_differ", [("bits", .of(bits)), ("names", .string(list))])
        }
    }

    /// Reports whether the next node can be replaced.
    package init(_ status: RelayStatus) {
        let reasons = status.obstacles.map(\.description)
        self.init(
            reasons.isEmpty
                ? "the next node can be replaced: all \(status.nodes.count) nodes have all \(status.contacts) contacts"
                : "do not replace a node now: " + reasons.joined(separator: "; "),
            "relay_status", status.values)
    }
}

extension RelayCheck {
    fileprivate var values: [(String, JSONValue)] {
        [
            ("contacts", .of(contacts)), ("missing", .of(missing)), ("outdated", .of(outdated)),
            ("surplus", .of(surplus)),
        ]
    }
}

extension RelayStatus {
    package var json: JSONValue { .object(values) }

    fileprivate var values: [(String, JSONValue)] {
        let nodes = nodes.map { node in
            JSONValue.object(
                [
                    ("node", .of(node.id)), ("release", .string("\(node.release)")), ("up", .bool(node.isReachable)),
                    ("synced", .bool(node.isSynced)), ("waiting", .of(node.waiting)), ("refused", .of(node.refused)),
                ] + (node.check?.values ?? []))
        }
        return [
            ("ready", .bool(obstacles.isEmpty)), ("active", .bool(isActive)), ("contacts", .of(contacts)),
            ("dialogs", .of(dialogs)),
            ("obstacles", .array(obstacles.map { .string($0.description) })), ("nodes", .array(nodes)),
        ]
    }
}
