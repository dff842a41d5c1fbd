package import BINCapture
import Phrases

extension LogReview {
    private typealias Group = LogGroups.Group

    /// The groups that tell of one cause. The first one gives the finding.
    private struct Cause {
        var groups: [Group]
        let isOver: Bool
        /// The unknown errors just before it.
        var samples: [LogGroups.Sample] = []

        var head: Group { groups[0] }
        var firstLine: Int { groups.map(\.sample.firstLine).min() ?? 0 }
        var lastLine: Int { groups.map(\.lastLine).max() ?? 0 }
        var isRare: Bool { groups.allSatisfy { $0.sample.count < $0.message.threshold } }

        /// Returns whether unknown errors belong to the cause. Those just before a failed start give its reason, and
        /// those just before a failed allocation are its results in a journal that is in reverse order.
        func isPreceded(by sample: LogGroups.Sample) -> Bool {
            guard let topic = head.message.topic, samples.count < 6 else { return false }
            let isOfMemory = LogMessage.memoryTopics.contains(topic) && head.entry.line.process == sample.line.process
            let reach = topic == .start && sample.line.origin == LogLine.script ? LogGroups.reach : 6
            return (topic == .start || isOfMemory) && sample.firstLine >= firstLine - reach
                && groups.contains { (0...reach).contains($0.lastLine - sample.line.number) }
        }
    }

    private static let findingLimit = 64

    /// Returns one finding for each cause, in the order of the log, and then the errors that are not explained.
    /// - Parameter crashes: the sentences about known bugs for the remedy of a crash.
    package func findings(at time: CaptureTime, crashes: String = "") -> [Finding] {
        guard isOfServer else { return [] }
        var causes = causes
        var unknown: [(origin: String, sample: LogGroups.Sample)] = []
        for (origin, sample) in groups.unknown.sorted(by: { $0.value.firstLine < $1.value.firstLine }) {
            let index = causes.firstIndex { $0.isPreceded(by: sample) }
            guard let index else {
                unknown.append((origin, sample))
                continue
            }
            if origin != LogLine.script { causes[index].samples.append(sample) }
        }
        var known = causes.map { finding(for: $0, at: time) }
        for index in known.indices where known[index].isOf(.serverCrash) {
            known[index].remedy = crashes + known[index].remedy
        }
        while known.count > Self.findingLimit, let least = known.map(\.severity).min(),
            let index = known.lastIndex(where: { $0.severity == least })
        {
            known.remove(at: index)
        }
        return known + UnknownErrors.findings(unknown, in: name, at: time)
    }

    /// The result of a log without findings, as a sentence.
    var scope: String {
        let warnings =
            otherWarnings > 0 ? " It has \(otherWarnings.counted("warning")) that the doctor does not know." : ""
        return "No error in the \(lines.counted("line")) of \(name).\(warnings)"
    }

    /// The meaning and the next step for each cause, or otherwise for the last routine line.
    var explanations: [(rule: String?, text: String)] {
        let findings = findings(at: CaptureTime(nanosecondsSinceEpoch: 0))
        guard findings.isEmpty else { return findings.map { ($0.rule, "\($0.summary) \($0.effect)\n\n\($0.remedy)") } }
        if let lastRoutine { return [(nil, "\(lastRoutine.meaning)\n\n\(lastRoutine.message.nextStep)")] }
        return groups.all.suffix(1).map { group in
            let event = group.message.ends.contains(.link) ? "has come up" : "has missed one PING, which is repeated"
            let node = group.node.map { "node \($0)" } ?? "another node"
            return (nil, "The link to \(node) \(event).\n\nNothing is to be done, unless that recurs.")
        }
    }

    private var causes: [Cause] {
        // A routine line becomes a fault only by repetition.
        let shown = groups.all.filter { $0.sample.count >= $0.message.threshold || $0.sample.line.level >= .warning }
        let byCause = Dictionary(grouping: shown) { group -> String in
            guard let topic = group.message.topic, topic.isOneCause else {
                return "\(group.entry.index) \(group.node ?? 0) \(group.reason?.index ?? 0) \(groups.isOver(group))"
            }
            return "\(topic) \(topic == .layout ? 0 : group.node ?? 0)"
        }
        var causes = byCause.values.map { members in
            // The latest episode decides, and in it the most specific message.
            let last = members.map(\.lastLine).max() ?? 0
            func rank(_ group: Group) -> [Int] {
                let isOld = groups.isOver(group) || last - group.lastLine > 5 * LogGroups.reach
                let harm = Finding.Severity.allCases.count { $0 > group.message.severity }
                return [groups.isOver(group) ? 1 : 0, harm, isOld ? 1 : 0, group.entry.index, -group.lastLine]
            }
            let sorted = members.sorted { rank($0).lexicographicallyPrecedes(rank($1)) }
            return Cause(groups: sorted, isOver: groups.isOver(sorted[0]))
        }.sorted { ($0.firstLine, $0.head.entry.index) < ($1.firstLine, $1.head.entry.index) }
        for index in causes.indices.reversed() {
            let own = causes[index]
            let others = causes.indices.filter { $0 != index && explains(causes[$0], own) }
            let nearest = others.min {
                abs(causes[$0].lastLine - own.lastLine) < abs(causes[$1].lastLine - own.lastLine)
            }
            guard let nearest else { continue }
            causes[nearest].groups += own.groups
            causes.remove(at: index)
        }
        return causes.sorted { $0.firstLine < $1.firstLine }
    }

    private func explains(_ cause: Cause, _ other: Cause) -> Bool {
        if other.head.message.part == .other, other.head.entry.index == cause.head.entry.index {
            return other.head.reason == nil
        }
        guard let topic = cause.head.message.topic else { return false }
        if other.head.message.topic == .link {
            if topic == .flapping { return other.isOver && other.head.node ?? cause.head.node == cause.head.node }
            // A message that names no node follows from those that do.
            if topic == .link {
                return other.head.node == nil && cause.head.node != nil && cause.isOver == other.isOver
            }
        }
        // A paste can begin in the middle of a report, and a journal can be in reverse order.
        return other.groups.allSatisfy { $0.message.causes.contains(topic) && $0.reason == nil }
            && other.firstLine >= cause.firstLine - LogGroups.reach
            && other.lastLine <= cause.firstLine + LogGroups.reach
    }

    private func finding(for cause: Cause, at time: CaptureTime) -> Finding {
        let head = cause.head
        let message = head.message
        let reasons = cause.groups.filter { groups.isOver($0) == cause.isOver }.compactMap(\.reason)
        let latest = reasons.map(\.line.number).max() ?? 0
        let reason = reasons.filter { latest - $0.line.number <= LogGroups.reach }.min { $0.index < $1.index }
        var samples = cause.groups.map(\.sample)
        if let reason, reason.line.number != head.sample.line.number { samples.insert(.init(reason.line), at: 1) }
        samples = Array(samples.prefix(3)) + cause.samples + cause.groups.flatMap(\.consequences).prefix(6)
        var finding = Finding(
            message.rule ?? .unexplainedError, cause.isRare ? .notice : message.severity,
            Finding.Place(node: head.node), since: nil,
            summary: [head.entry, reason].compactMap { $0?.meaning }.joined(separator: " "), effect: message.effect,
            evidence: samples.map { $0.evidence(in: name, at: time) }, remedy: message.nextStep)
        // A node that the server does not know stays apart, whatever its connections do.
        if message.topic == .link, !finding.isOf(.halfConfiguredNode), let onLink = reason?.message.onLink {
            finding.rule = onLink.rule.name
            finding.remedy = onLink.nextStep
        } else if message.part == .other, let reason, reason.message.rule?.isSame(as: .tlsFailure) == true {
            finding.remedy = reason.message.nextStep
        }
        if hasSurvived(cause) {
            finding.effect =
                "The server runs all the same, but without what this line names, such as the link to that node."
        } else if cause.isOver || message.topic == .start && lastSignOfRunning > cause.lastLine {
            end(&finding, of: message.topic)
        } else if message.topic == .link, !showsEndings {
            finding.addToRemedy("The link may have come up since: a log shows that only with log_level 3.")
        }
        return finding
    }

    /// Returns whether the server went on running after an error that usually ends its start. The core reports each real failure.
    private func hasSurvived(_ cause: Cause) -> Bool {
        let lines = cause.groups.flatMap { [$0.sample] + $0.consequences }.map(\.line)
        return cause.head.message.topic == .start && lastSignOfRunning > cause.lastLine && lastStart < cause.lastLine
            && !lines.contains { $0.origin.hasPrefix("core:") }
    }

    private func end(_ finding: inout Finding, of topic: LogMessage.Topic?) {
        let (ending, effect) =
            switch topic {
            case .sync: ("A later sync has ended.", "None, if that sync had the same data.")
            case .start: ("A later start has succeeded.", "The server missed the changes of that time.")
            case .disabled: ("It has been enabled since.", LogMessage.lost)
            default: ("The link has come up since.", LogMessage.lost)
            }
        finding.severity = .notice
        finding.summary += " \(ending)"
        finding.effect = effect
        finding.remedy = LogMessage.diff
    }
}

extension LogGroups.Sample {
    func evidence(in log: String, at time: CaptureTime) -> Finding.Evidence {
        let more = count > 1 ? " (\(count) times since line \(firstLine))" : ""
        return Finding.Evidence(untimed: "\(log), line \(line.number): \(line.quotation)\(more)", at: time)
    }
}
