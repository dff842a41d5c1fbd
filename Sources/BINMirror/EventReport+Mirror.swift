import BINEvents
import BINStore
import BINText

extension EventReport {
    init(_ status: Mirror.Status, _ there: MirroredCounts) {
        let counts = there.counts.map { "\($0.count) \($0.name)" }.joined(separator: ", ")
        let synced = MirrorSession.capabilities.filter { status.synced.contains($0.kind) }
        self.init(
            "mirror: \(status.written) records written, \(status.waiting) wait; \(counts)", "mirror",
            [("written", .of(status.written)), ("waiting", .of(status.waiting))]
                + there.counts.map { ($0.name, .of($0.count)) } + [("synced", .array(synced.map { .string($0.name) }))])
        if status.refused > 0 {
            sentence += "; \(status.refused) cannot be kept"
            values.append(("refused", .of(status.refused)))
        }
        for (kind, count) in status.kept.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
            sentence +=
                "; the cluster lost more than half of the \(kind.rawValue), so the \(count) stored ones are kept: "
            sentence += kind == .contacts ? "start again with --restore or --replace" : "start again with --replace"
        }
        if !status.kept.isEmpty {
            values.append(("kept", .object(status.kept.map { ($0.key.rawValue, .of($0.value)) })))
        }
        if let failure = status.failure {
            sentence += "; \(failure)"
            values.append(("failure", .string("\(failure)")))
        }
    }
}
