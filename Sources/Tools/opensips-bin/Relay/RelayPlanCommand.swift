import ArgumentParser
import BINCluster
import BINFormats
import BINMessages
import BINProvisioning
import BINRelay
import BINWire

struct RelayPlanCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan",
        abstract:
            "Print the steps of an upgrade: what goes wrong meanwhile, settings, the order of the servers, the way back.",
        discussion: """
            opensips-bin relay plan 3.4.18 3.6.8 --config cluster.yaml

            With --config, the plan names the servers in the order of the file, and omits those that already run the new \
            release. With --json it is one object: from, to, method (relay, oneByOne or together), effects, settings, steps and \
            wayBack.

            Exit status: 0 printed, 2 wrong usage or a mistake in the file.
            """)

    @Argument(
        help: "The release that the servers run, such as 3.4.18; a series, such as 3.4, means its newest release.",
        transform: Release.init(argument:))
    var first: Release?

    @Argument(help: "The release that they will run.", transform: Release.init(argument:))
    var second: Release?

    @Option(help: ArgumentHelp("The file of the relay: YAML or JSON.", valueName: "cluster-file"))
    var config: String?

    @Flag(help: "Print one JSON object.")
    var json = false

    func validate() throws {
        _ = try releases()
    }

    private func releases() throws -> (Release, Release) {
        guard let from = first, let to = second else {
            throw ValidationError("two releases are needed: the present and the future one, such as 3.4.18 3.6.8")
        }
        guard from < to else {
            throw ValidationError("the second release must be newer than the first; each plan also tells the way back")
        }
        return (from, to)
    }

    func run() throws {
        let (from, to) = try releases()
        let plan = UpgradePlan(from: from, to: to, cluster: try config.map(cluster))
        let output = OutputBuffer()
        if json { output.append(line: plan.json) } else { output.append(PlanText(plan).text.printableLines) }
        output.flush()
    }

    private func cluster(in path: String) throws -> UpgradePlan.Cluster {
        let file = try validating { try ProvisioningFile(path: path).read(cluster: nil, node: nil, release: nil) }
        var relays = file.relays.map { UpgradePlan.Node(id: $0.node, url: "\($0.url)") }
        if let id = file.node, let url = file.url, !relays.contains(where: { $0.id == id }) {
            relays.insert(UpgradePlan.Node(id: id, url: "\(url)"), at: 0)
        }
        let servers = file.nodes.filter { node in node.isEnabled && !relays.contains { $0.id == node.node } }
        return UpgradePlan.Cluster(
            id: file.cluster ?? 1,
            servers: servers.map { UpgradePlan.Node(id: $0.node, url: "\($0.url)", release: $0.release) },
            relays: relays, file: path)
    }
}

/// An upgrade plan as text with numbered steps.
private struct PlanText {
    private(set) var text = ""

    private static let columns = 100

    init(_ plan: UpgradePlan) {
        switch plan.method {
        case .relay:
            add("Replace the servers one after the other, and run a relay meanwhile.")
        case .oneByOne:
            add("Replace the servers one after the other. No relay is needed.")
        case .together:
            add(
                "Servers of \(plan.from) and \(plan.to) cannot be in one cluster. Replace all of them at the same time."
            )
        }
        add(
            plan.effects.filter { $0.treatment != .none },
            titled: "Without the relay, this would happen while both releases run:")
        add(
            plan.effects.filter { $0.treatment == .none },
            titled: "This happens while both releases run, if you use these modules:")
        add("\nSettings to compare before you begin:")
        for setting in plan.settings {
            let change = setting.since.map { " (\(setting.after) since \($0), before: \(setting.before))" } ?? ""
            add("\(setting.module), \(setting.name)\(change): \(setting.advice)", bullet: "  * ")
        }
        if plan.lacksSettings { add("Settings that changed before 3.1 are not listed.", bullet: "  * ") }
        for (number, step) in plan.steps.enumerated() {
            add("\n\(number + 1). \(step.title)")
            for action in step.actions { add(action, bullet: "   - ") }
            for check in step.checks { add(check, bullet: "   - Check: ") }
        }
        add("\nTo go back: \(plan.wayBack)")
    }

    private mutating func add(_ effects: [UpgradeEffect], titled title: String) {
        guard !effects.isEmpty else { return }
        add("\n\(title)")
        for effect in effects { add("\(effect.module): \(effect.text)", bullet: "  * ") }
    }

    /// Adds a paragraph. Its further lines are indented as far as the text after the bullet.
    private mutating func add(_ paragraph: String, bullet: String = "") {
        let indent = String(repeating: " ", count: min(bullet.count, 5))
        var line = bullet
        for word in paragraph.split(separator: " ") {
            if line.count + word.count > PlanText.columns {
                while line.last == " " { line.removeLast() }
                text += line + "\n"
                line = indent
            }
            line += word + " "
        }
        text += line.dropLast() + "\n"
    }
}

extension UpgradePlan {
    fileprivate var json: JSONValue {
        let effects = effects.map { effect in
            JSONValue.object([
                ("module", .string(effect.module)), ("text", .string(effect.text)),
                ("relay", .string(effect.treatment.rawValue)),
            ])
        }
        let settings = settings.map { setting in
            JSONValue.object([
                ("module", .string(setting.module)), ("name", .string(setting.name)),
                ("since", setting.since.map { .string("\($0)") } ?? .null), ("before", .string(setting.before)),
                ("after", .string(setting.after)), ("advice", .string(setting.advice)),
            ])
        }
        let steps = steps.map { step in
            JSONValue.object([
                ("title", .string(step.title)), ("node", step.node.map { .of($0) } ?? .null),
                ("actions", .array(step.actions.map { .string($0) })),
                ("checks", .array(step.checks.map { .string($0) })),
            ])
        }
        return .object([
            ("from", .string("\(from)")), ("to", .string("\(to)")), ("method", .string(method.rawValue)),
            ("effects", .array(effects)), ("settings", .array(settings)), ("steps", .array(steps)),
            ("wayBack", .string(wayBack)),
        ])
    }
}
