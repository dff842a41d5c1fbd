import BINFormats
import BINMirror
import BINReplica
import BINStore
import Phrases

extension EventReport {
    init(_ status: MirrorStatus, _ there: MirroredCounts) {
        let counts = there.counts.map { $0.count.counted(String($0.name.dropLast())) }.joined(separator: ", ")
        let synced = RecordKind.allCases.filter(status.synced.contains).map(\.followed.capability)
        self.init(
            "mirror: \(Int(clamping: status.written).counted("record")) written, \(status.waiting) wait; \(counts)",
            "mirror",
            [("written", .of(status.written)), ("waiting", .of(status.waiting))]
                + there.counts.map { ($0.name, .of($0.count)) } + [("synced", .array(synced.map { .string($0) }))])
        if status.refused > 0 {
            sentence += "; \(status.refused) cannot be kept"
            values.append(("refused", .of(status.refused)))
        }
        for (kind, count) in status.kept.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
            sentence +=
                "; the cluster lost more than half of the \(kind.rawValue), so the \(count) stored ones are kept: "
            sentence += "start again with --restore or --replace"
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

extension MirrorNotice {
    func show(on printer: any EventOutput) {
        switch self {
        case .remark(let sentence): printer.complain(sentence)
        case .swept(let count, let kind):
            let rest = kind == .contacts ? "until they expire" : "unless the cluster has an older one"
            printer.show(
                EventReport(
                    "\(count) stored \(kind.rawValue) are no longer in the cluster; --restore can give them back \(rest)",
                    "swept", [("kind", .string(kind.rawValue)), ("count", .of(count))]))
        }
    }
}
