import AgentProtocol
import BINAnalysis
import BINFormats
import BINMember
import BINProvisioning
import BINServices
import Scheduling

/// Runs the command `notify` when a finding begins or ends, and for events. They reach it only as JSON on its standard input.
final class Notifier: Sendable {
    enum Event: String { case found, over, silenced, test, takeover, restart, downtime }

    private let settings: @Sendable () -> NotifySettings?
    private let node: @Sendable () -> Int32?
    private let queue = SharedValue(NotificationQueue())
    private let alarm = Alarm()
    /// The settings with which the latest run has failed, and the reason.
    private let lastFailure = SharedValue<(settings: NotifySettings, reason: String)?>(nil)

    /// The size above which a notification leaves the details out. A pipe holds 64 KiB.
    private static let detailLimit = 32 << 10

    init(settings: @escaping @Sendable () -> NotifySettings?, node: @escaping @Sendable () -> Int32?) {
        self.settings = settings
        self.node = node
    }

    /// Why the latest notification has failed; nil if it has not, or if the settings have changed since.
    var failure: String? { lastFailure.act { $0 }.flatMap { $0.settings == settings() ? $0.reason : nil } }

    /// - Parameter finding: the details, if they are known.
    func tell(_ event: Event, of entry: HistoryEntry, _ finding: Finding?) {
        guard let lowest = settings().flatMap({ Finding.Severity(rawValue: $0.severity) }),
            entry.severity.flatMap(Finding.Severity.init) ?? .notice >= lowest
        else { return }
        let object = object(event, entry, finding)
        queue.act { $0.add(object) }
        alarm.ring()
    }

    /// Tells of a takeover, a restart or a downtime.
    func tell(of entry: HistoryEntry) {
        if let event = entry.event.flatMap({ Event(rawValue: $0.rawValue) }) { tell(event, of: entry, nil) }
    }

    private func object(_ event: Event, _ entry: HistoryEntry, _ finding: Finding?) -> JSONValue {
        let details = finding.map(\.json).flatMap { $0.text.utf8.count <= Self.detailLimit ? $0 : nil }
        return [
            "event": .string(event.rawValue), "key": .string(entry.key), "time": .of(Chronicle.now),
            "since": .of(entry.from), "rule": .string(entry.rule ?? ""), "severity": .string(entry.severity ?? ""),
            "summary": .string(entry.summary), "host": .string(LocalServer.name),
            "node": (node() ?? (entry.event == nil ? nil : entry.node)).map { .of($0) } ?? .null,
            "finding": details ?? .null,
        ]
    }

    /// Runs the command once, as for a finding. Returns the reason for a failure.
    func test() async -> String? {
        guard let settings = settings() else { return "the configuration file has no 'notify'" }
        var entry = HistoryEntry(.finding, "test", at: Chronicle.now, summary: "This is a test of the notification.")
        entry.rule = "test"
        entry.severity = settings.severity
        var once = NotificationQueue()
        once.add(object(.test, entry, nil))
        return await run(settings, with: once.next(at: .zero, perMinute: 1) ?? .null)
    }

    private func run(_ settings: NotifySettings, with object: JSONValue) async -> String? {
        let failure = await ShellCommand(text: settings.command)
            .run(within: settings.timeout, input: Array((object.text + "\n").utf8))
        if !Task.isCancelled { lastFailure.act { $0 = failure.map { (settings, $0) } } }
        return failure
    }

    /// Runs the command for one notification after the other, until the task is cancelled.
    func deliver(_ output: any EventOutput) async throws {
        let start = TimePoint.now
        while true {
            guard let settings = settings(), let deadline = queue.act({ $0.deadline(perMinute: settings.limit) }) else {
                queue.act { if self.settings() == nil { $0 = NotificationQueue() } }
                try await alarm.wait()
                continue
            }
            try await Task.wait(until: start + deadline)
            guard let object = queue.act({ $0.next(at: .now - start, perMinute: settings.limit) }),
                let failure = await run(self.settings() ?? settings, with: object)
            else { continue }
            try Task.checkCancellation()
            output.complain("error: the command 'notify' has failed: \(failure)")
        }
    }
}
