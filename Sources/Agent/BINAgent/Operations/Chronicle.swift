import AgentProtocol
import BINAnalysis
import BINCapture
import BINFailover
import BINFormats
import BINMember
import BINMessages
import BINNode
import BINQuestions
import BINServices
import BINSources
import LibC
import ManagementProtocol
import Metrics
import Scheduling

/// Records what an agent sees in its ``History``, and tells the ``Notifier`` of it.
///
/// Each agent tells of the findings of the whole cluster. An event is told only by the agent of its node.
final class Chronicle: Sendable {
    private let files: AgentFiles
    private let history: SharedValue<History>
    private let presence: SharedValue<Presence>
    /// The entry about the time since the former run of the agent.
    private let absence: HistoryEntry?

    private static let fileNames = (history: "history.jsonl", presence: "presence.json")
    /// The time for which a server may be missing after the start of its agent. At boot, the agent starts first.
    private static let startTime = Duration.seconds(30)
    /// The seconds in which a tag follows an order to move it.
    private static let moveTime: Int64 = 30

    init(_ files: AgentFiles) {
        var (stored, present) = (History(startedAt: Self.now), Presence(boot: BootClock.bootOfSystem, at: Self.now))
        var absence: HistoryEntry?
        files.read(Self.fileNames.history, upTo: History.limit.fileBytes) { (bytes) throws(StoredFault) in
            try stored.read(bytes)
        }
        files.read(Self.fileNames.presence, upTo: 1 << 20) { (bytes) throws(StoredFault) in
            absence = present.follow(try Presence(bytes: bytes))
            return true
        }
        stored.owners.merge(present.owners) { $1 }
        self.files = files
        self.absence = absence
        history = SharedValue(stored)
        presence = SharedValue(present)
    }

    static var now: Int64 { Int64(CaptureTime.now.secondsSinceEpoch) }

    var entries: [HistoryEntry] { history.act { $0.confirmed } }

    /// Looks at the agent once a second, until the task is cancelled.
    func record(_ agent: Agent) async throws {
        var watches = (open: TroubleWatch(), silenced: TroubleWatch())
        let start = TimePoint.now
        if let absence { record(absence, agent) }
        repeat {
            let picture = AgentConsole(agent).picture(at: nil)
            let isStarting = agent.isWaiting && .now - start < Self.startTime
            let findings = isStarting ? [] : Self.withSharedPlaces(picture.findings + picture.ownerless)
            let open = watches.open.update(findings, in: picture, at: .now)
            let silenced = watches.silenced.update(
                Self.withSharedPlaces(picture.silenced.map(\.finding)), in: picture, at: .now)
            let present =
                open.map { HistoryEntry(.finding, $0) } + silenced.map { HistoryEntry(.silenced, $0) }
                + agent.operations.planner.active.map { HistoryEntry($0, at: Self.now) }
            let isComplete = OverallState(picture.findings, blindSpots: picture.blindSpots) == .healthy
            for change in history.act({ $0.note(present, isComplete: isComplete, at: Self.now) }) {
                tell(change, open, picture, agent)
            }
            noteRestarts(in: picture, agent)
            await noteOwners(in: picture, agent)
            if let healing = agent.localServer?.healing, let node = agent.operations.planner.node {
                let (sums, areWritten) = healing.common.journal.act { ($0.takeSums(), $0.writes) }
                history.act { $0.note(repairs: sums, on: node, areWritten: areWritten, at: Self.now) }
            }
        } while (try? await Task.wait(for: Polling.findings)) != nil
    }

    /// Writes the changes to the files, until the task is cancelled. A slow disk thus delays no notification.
    func keepSaved() async {
        var isLast = false
        var pause = Polling.findings
        var saved: Presence?
        while !isLast {
            isLast = (try? await Task.wait(for: pause)) == nil
            pause = Polling.findings
            var present = presence.act { $0 }
            (present.seen, present.hasStopped, present.owners) = (Self.now, isLast, history.act { $0.owners })
            // The history comes first, because a newer presence hides the events that the history lacks.
            var isWritten = await saveHistory(isLast: isLast)
            if saved.map(present.outdates) != false {
                let bytes = present.bytes
                let isNew = await files.write(Self.fileNames.presence) { try $0.replace(with: bytes, mode: 0o600) }
                if isNew { saved = present } else { isWritten = false }
            }
            if !isWritten { pause = .seconds(10) }
        }
    }

    private func saveHistory(isLast: Bool) async -> Bool {
        guard let write = history.act({ $0.takeWrite(isLast: isLast) }) else { return true }
        let isWritten = await files.write(Self.fileNames.history) { file in
            switch write {
            case .append(let bytes): try file.append(bytes)
            case .replace(let bytes): try file.replace(with: bytes, mode: 0o600)
            }
        }
        if !isWritten { history.act { $0.noteFailedWrite() } }
        return isWritten
    }

    // MARK: Findings

    /// A tag without an owner is one trouble, whichever agent says so, and whether that sees a majority or not.
    private static func withSharedPlaces(_ findings: [Finding]) -> [Finding] {
        findings.map { finding in
            var finding = finding
            if finding.isOf(.tagActiveNowhere) { finding.place.node = nil }
            return finding
        }
    }

    private func tell(
        _ change: History.Change, _ open: [TroubleWatch.Trouble], _ picture: ClusterPicture, _ agent: Agent
    ) {
        switch change {
        case .began(let entry), .worsened(let entry), .renamed(let entry):
            guard entry.kind == .finding else { return }
            agent.operations.notifier.tell(.found, of: entry, open.first { $0.cause.subject == entry.subject }?.cause)
        case .ended(let entry):
            guard entry.kind == .finding else { return }
            let isSilenced = picture.silenced.contains {
                $0.finding.rule == entry.rule && (entry.node == nil || $0.finding.place.node == entry.node)
            }
            agent.operations.notifier.tell(isSilenced ? .silenced : .over, of: entry, nil)
        }
    }

    // MARK: Events

    /// Stores and tells an event of this host.
    private func record(_ event: HistoryEntry, _ agent: Agent) {
        var event = event
        if let node = event.node, isDrained(node, at: event.from, agent) { event.markAsPlanned() }
        history.act { $0.add(event) }
        agent.operations.notifier.tell(of: event)
    }

    private func isDrained(_ node: Int32, at time: Int64, _ agent: Agent) -> Bool {
        agent.operations.planner.drained.contains(node)
            || history.act { $0.drains(at: Self.now) }[node]?.contains { $0.contains(time) } == true
    }

    private func noteRestarts(in picture: ClusterPicture, _ agent: Agent) {
        switch agent.state.act({ $0 }) {
        case .waiting: break
        case .witness(let node): presence.act { $0.node = node }
        case .running(let own, _):
            let drains = history.act { $0.drains(at: Self.now) }.mapValues { periods in
                periods.map { CaptureTime(unixSeconds: $0.lowerBound)...CaptureTime(unixSeconds: $0.upperBound) }
            }
            for doctor in own.doctors { doctor.note(drains: drains) }
            presence.act { $0.node = own.node }
            guard let run = picture.runs[own.node] else { return }
            let seconds = Int64(run.lowerBound.secondsSinceEpoch)...Int64(run.upperBound.secondsSinceEpoch)
            if let restart = presence.act({ $0.note(serverRun: seconds) }) { record(restart, agent) }
        }
    }

    /// The leases show a takeover sooner than the reports of the servers, and also know its reason.
    private func noteOwners(in picture: ClusterPicture, _ agent: Agent) async {
        let (view, now) = (agent.failover.act { $0.status.view }, Self.now)
        var moved: Set<String> = []
        for tag in view?.tags ?? [] {
            let name = "\(tag.text(of: "tag"))/\(tag["cluster"]?.text ?? "")"
            moved.insert(name)
            guard let owner = tag["owner"]?.int32 else { continue }
            let isNew = history.act { $0.owners[name] } != owner
            let isOrdered = isNew ? await hasOrder(.move(WireName(tag.text(of: "tag")), to: owner), agent) : false
            note(owner: owner, of: name, isOrdered: isOrdered, agent) { view?.reason(forLossOf: tag, by: $0, at: now) }
        }
        for tag in picture.tags where tag.nodes.count == 1 && !moved.contains(tag.name) {
            note(owner: tag.nodes[0], of: tag.name, isOrdered: false, agent) { _ in nil }
        }
    }

    private func note(owner: Int32, of tag: String, isOrdered: Bool, _ agent: Agent, reason: (Int32) -> String?) {
        let isOwn = owner == presence.act { $0.node }
        guard let former = history.act({ $0.note(owner: owner, of: tag, isOwn: isOwn, at: Self.now) }) else { return }
        let plan =
            isDrained(former, at: Self.now, agent) ? "it is drained" : isOrdered ? "an operator has moved the tag" : nil
        var takeover = HistoryEntry(
            takeoverOf: tag, by: owner, from: former, at: Self.now, because: plan ?? reason(former))
        if plan != nil { takeover.markAsPlanned() }
        history.act { $0.add(takeover) }
        guard isOwn else { return }
        AgentMetrics.takeovers(arePlanned: plan != nil).increment()
        agent.operations.notifier.tell(of: takeover)
    }

    /// Returns whether an operator has just given an order.
    private func hasOrder(_ content: Order.Content, _ agent: Agent) async -> Bool {
        let key = Order(content, at: 0).key
        let members = await agent.gossipNode?.members ?? []
        let orders = members.compactMap { member in member.value(key).flatMap { Order(key: key, value: $0) } }
        guard let latest = orders.max(by: { $0.time < $1.time }) else { return false }
        return latest.content == content && Self.now - Int64(latest.time / 1000) < Self.moveTime
    }
}

extension Finding {
    /// The rule with its place, by which all agents know the finding.
    fileprivate var subject: String {
        let parts = [
            rule, place.cluster.map { "cluster \($0)" }, place.node.map { "node \($0)" },
            place.link.map { "link \($0.from)-\($0.to)" }, place.capability, place.tag.map { "tag \($0)" },
        ]
        return parts.compactMap(\.self).joined(separator: " ")
    }
}

extension HistoryEntry {
    fileprivate init(_ kind: Kind, _ trouble: TroubleWatch.Trouble) {
        let cause = trouble.cause
        self.init(
            kind, cause.subject, at: Int64(trouble.since.secondsSinceEpoch), summary: cause.summary,
            node: cause.place.node, key: trouble.first.subject)
        to = max(from, Int64(trouble.seen.secondsSinceEpoch))
        rule = cause.rule
        severity = cause.severity.rawValue
    }
}
