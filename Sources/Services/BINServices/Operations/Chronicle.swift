import AgentOperations
import BINAnalysis
import BINCapture
import BINFormats
import BINMember
import BINSources
import BINWeb
import BINWire
import LibC
import ManagementProtocol
import Scheduling

/// Records what an agent sees in its ``History``, and tells the ``Notifier`` of each finding that begins or ends.
final class Chronicle: Sendable {
    private let files: AgentFiles
    private let history: SharedValue<History>

    private static let fileName = "history.jsonl"
    /// The time for which a server may be missing after the start of its agent. At boot, the agent starts first.
    private static let startTime = Duration.seconds(30)

    init(_ files: AgentFiles) {
        var stored = History(startedAt: Self.now)
        files.read(Self.fileName, upTo: History.limit.fileBytes) { (bytes) throws(StoredFault) in try stored.read(bytes)
        }
        self.files = files
        history = SharedValue(stored)
    }

    static var now: Int64 { Int64(CaptureTime.now.secondsSinceEpoch) }

    var entries: [HistoryEntry] { history.act { $0.confirmed } }

    /// Looks at the agent once a second, until the task is cancelled.
    func record(_ model: AgentConsole) async throws {
        var watches = (open: FindingWatch(), silenced: FindingWatch())
        let start = TimePoint.now
        repeat {
            let picture = model.picture(at: nil)
            let isStarting = model.isWaiting && .now - start < Self.startTime
            _ = watches.open.update(isStarting ? [] : picture.findings, at: .now)
            _ = watches.silenced.update(picture.silenced.map(\.finding), at: .now)
            let open = watches.open.troubles.map { (entry: Self.entry(.finding, $0), finding: $0.latest) }
            let silenced = watches.silenced.troubles.map { Self.entry(.silenced, $0) }
            let orders = model.operations.planner.active.map { order in
                let phrase = order.phrase
                return HistoryEntry(
                    .planned, order.statement, at: Self.now,
                    summary: phrase.prefix(1).uppercased() + phrase.dropFirst() + ".")
            }
            let isComplete = picture.blindSpots.isEmpty && picture.findings.allSatisfy { $0.severity == .notice }
            let present = open.map(\.entry) + silenced + orders
            for change in history.act({ $0.note(present, isComplete: isComplete, at: Self.now) }) {
                tell(change, open, silenced, model)
            }
            noteOwners(in: picture, model)
            if let healing = model.parts.act({ $0.healing }), let node = model.operations.planner.node {
                let (sums, areWritten) = healing.common.journal.act { ($0.takeSums(), $0.writes) }
                history.act { $0.note(repairs: sums, on: node, areWritten: areWritten, at: Self.now) }
            }
        } while (try? await Task.wait(for: Polling.findings)) != nil
    }

    /// Writes the changes to the file, until the task is cancelled. A slow disk thus delays no notification.
    func keepSaved() async {
        var isLast = false
        var pause = Polling.findings
        while !isLast {
            isLast = (try? await Task.wait(for: pause)) == nil
            guard let write = history.act({ [isLast] in $0.takeWrite(isLast: isLast) }) else { continue }
            let isWritten = await files.write(Self.fileName) { file in
                switch write {
                case .append(let bytes): try file.append(bytes)
                case .replace(let bytes): try file.replace(with: bytes, mode: 0o600)
                }
            }
            if !isWritten { history.act { $0.noteFailedWrite() } }
            pause = isWritten ? Polling.findings : .seconds(10)
        }
    }

    private static func entry(
        _ kind: HistoryEntry.Kind, _ trouble: (first: Finding, latest: Finding, seen: CaptureTime)
    )
        -> HistoryEntry
    {
        let place = trouble.first.place
        let parts = [
            trouble.first.rule, place.cluster.map { "cluster \($0)" }, place.node.map { "node \($0)" },
            place.link.map { "link \($0.from)-\($0.to)" }, place.capability, place.tag.map { "tag \($0)" },
        ]
        var entry = HistoryEntry(
            kind, parts.compactMap(\.self).joined(separator: " "), at: Int64(trouble.seen.secondsSinceEpoch),
            summary: trouble.latest.summary, node: trouble.latest.place.node)
        entry.rule = trouble.latest.rule
        entry.severity = trouble.latest.severity.rawValue
        return entry
    }

    private func tell(
        _ change: History.Change, _ open: [(entry: HistoryEntry, finding: Finding)], _ silenced: [HistoryEntry],
        _ model: AgentConsole
    ) {
        switch change {
        case .began(let entry), .worsened(let entry):
            guard entry.kind == .finding else { return }
            model.operations.notifier.tell(.found, of: entry, open.first { $0.entry.subject == entry.subject }?.finding)
        case .ended(let entry):
            guard entry.kind == .finding else { return }
            let isSilenced = silenced.contains { $0.rule == entry.rule && $0.node == entry.node }
            model.operations.notifier.tell(isSilenced ? .silenced : .over, of: entry, nil)
        }
    }

    /// The leases show a takeover sooner than the reports of the servers, and also know its reason.
    private func noteOwners(in picture: ClusterPicture, _ model: AgentConsole) {
        let (view, now) = (model.parts.act { $0.failoverView }, Self.now)
        var moved: Set<String> = []
        history.act { history in
            for tag in view?.tags ?? [] {
                let name = "\(tag.text(of: "tag"))/\(tag["cluster"]?.text ?? "")"
                moved.insert(name)
                guard let owner = tag["owner"]?.int32 else { continue }
                history.note(owner: owner, of: name, at: now) { view?.reason(forLossOf: tag, by: $0, at: now) }
            }
            for tag in picture.tags where tag.nodes.count == 1 && !moved.contains(tag.name) {
                history.note(owner: tag.nodes[0], of: tag.name, at: now) { _ in nil }
            }
        }
    }
}
