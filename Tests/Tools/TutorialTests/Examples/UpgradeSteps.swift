import BINMessages
import BINRelay

/// Returns the steps of an upgrade as a list, for example for a change request.
func upgradeSteps(from old: Release, to new: Release) -> String {
    let plan = UpgradePlan(from: old, to: new)
    var lines: [String] = []
    for (index, step) in plan.steps.enumerated() {
        lines.append("\(index + 1). \(step.title)")
        lines += step.actions.map { "   - \($0)" }
        lines += step.checks.map { "   - Check: \($0)" }
    }
    lines += ["", "Until all servers run \(new):"]
    lines += plan.effects.map { "- \($0.text)" }
    return lines.joined(separator: "\n")
}
