public import BINCapture
import BINMessages
import Phrases

/// Something that is wrong in a cluster, with its evidence and its remedy.
public struct Finding: Hashable, Sendable {
    /// How much a finding harms phones and calls, from least to most.
    public enum Severity: String, Hashable, Comparable, Sendable, CaseIterable {
        /// Nothing is lost yet.
        case notice
        /// Some phones or calls are affected.
        case warning
        /// A node does not take part in the cluster, or all its data of one kind are affected.
        case critical

        public static func < (left: Self, right: Self) -> Bool {
            (allCases.firstIndex(of: left) ?? 0) < (allCases.firstIndex(of: right) ?? 0)
        }
    }

    /// The part of the cluster that a finding is about. Parts that do not apply are nil.
    public struct Place: Hashable, Sendable {
        public var node: Int32?
        public var link: NodePair?
        public var capability: String?
        public var tag: String?
        /// The id of the cluster, if several are observed.
        package var cluster: Int32?

        package init(node: Int32? = nil, link: NodePair? = nil, capability: String? = nil, tag: String? = nil) {
            self.node = node
            self.link = link
            self.capability = capability
            self.tag = tag
        }

        /// The node, and both ends of the link.
        public var nodes: Set<Int32> { Set([node, link?.from, link?.to].compactMap { $0 }) }
    }

    /// A packet, or the lack of one, that proves a finding.
    public struct Evidence: Hashable, Sendable {
        public var time: CaptureTime
        /// The sender and the receiver; nil if the evidence is not about packets between two nodes.
        public var link: NodePair?
        public var text: String
        /// False for the content of a file, whose time is only that of its reading.
        package private(set) var isTimed = true

        init(untimed text: String, at time: CaptureTime) { (self.time, self.text, isTimed) = (time, text, false) }

        package init(_ time: CaptureTime, _ link: NodePair? = nil, _ text: String) {
            self.time = time
            self.link = link
            self.text = text
        }
    }

    /// The name of the rule: see ``DiagnosticRule/name``.
    public var rule: String
    public var severity: Severity
    public var place: Place
    /// The time at which the trouble began, or the first time at which the capture shows it.
    public var since: CaptureTime?
    /// The fault in one sentence.
    public var summary: String
    /// The consequences for phones and calls.
    public var effect: String
    public var evidence: [Evidence]
    /// The way to repair the cluster, in words.
    public var remedy: String
    /// Commands and settings of OpenSIPS for the remedy, ready to be copied.
    public var commands: [String]
    /// Commands for the servers of ``place``. ``ObservedCluster/findings(by:)`` adds them in the words of their release.
    var calls: [ServerCommand] = []
    /// False if the finding only states a broken invariant. Any earlier finding at the same nodes then replaces it.
    var namesCause = true
    /// Whether the finding is reported even beside its cause, because removing the cause does not end it.
    var outlastsCause = false
    /// The nodes on which the sharing tag of ``place`` is active, if these are several.
    var owners: [Int32] = []

    init(
        _ rule: DiagnosticRule, _ severity: Severity, _ place: Place, since: CaptureTime?, summary: String,
        effect: String, evidence: [Evidence], remedy: String, commands: [String] = [], calls: [ServerCommand] = []
    ) {
        self.init(
            reported: rule.name, severity, place, since: since, summary: summary, effect: effect, evidence: evidence,
            remedy: remedy, commands: commands)
        self.calls = calls
    }

    /// Creates a finding that another process has made.
    package init(
        reported rule: String, _ severity: Severity, _ place: Place, since: CaptureTime?, summary: String,
        effect: String, evidence: [Evidence], remedy: String, commands: [String]
    ) {
        self.rule = rule
        self.severity = severity
        self.place = place
        self.since = since
        self.summary = summary
        self.effect = effect
        self.evidence = evidence
        self.remedy = remedy
        self.commands = commands
    }

    /// Whether only a configuration or a log shows the fault.
    var isFromFile: Bool { !evidence.isEmpty && !evidence.contains(where: \.isTimed) }

    /// Returns whether another cluster has the same finding about a server itself, such as its memory or its files.
    package func isOfSameServer(as other: Finding) -> Bool {
        (isFromFile || has(.ofServerItself))
            && (rule, summary, place.node) == (other.rule, other.summary, other.place.node)
    }

    /// The same finding, as a broken invariant whose cause is unknown.
    var withoutCause: Finding {
        var finding = self
        finding.namesCause = false
        return finding
    }

    mutating func addToRemedy(_ sentence: String) {
        remedy = (remedy.hasSuffix(":") ? remedy.dropLast() + "." : remedy) + " " + sentence
    }

    /// Takes the syncs out of the remedy, and returns whether it had any.
    /// - Parameter reason: a sentence.
    @discardableResult
    mutating func dropSyncs(because reason: String) -> Bool {
        let syncs = [ServerCommand.syncPhones, .syncCalls]
        guard calls.contains(where: syncs.contains) else { return false }
        calls.removeAll(where: syncs.contains)
        addToRemedy("Here, leave that sync out: \(reason)")
        return true
    }

    /// Turns ``calls`` into command lines for these releases. The remedy then states their cost.
    mutating func spellCalls(for releases: ReleaseSet) {
        for cost in calls.compactMap(\.cost) { addToRemedy(cost) }
        // The lines for one release stay together, so that they can be copied at once.
        let forms = calls.map { $0.lines(for: releases) }
        commands += forms.compactMap(\.first) + forms.flatMap { $0.dropFirst() }
        calls = []
    }
}

extension Attempts {
    /// Returns the latest attempt as evidence, with the number of all.
    func evidence(_ link: NodePair?, _ text: String) -> Finding.Evidence {
        Finding.Evidence(last, link, "\(text), \(count.counted("time"))")
    }

    /// Returns the first and the latest attempt as evidence of a fault that lasts.
    func firstAndLast(_ link: NodePair, _ text: String) -> [Finding.Evidence] {
        [Finding.Evidence(first, link, text), Finding.Evidence(last, link, "\(text), \(count.counted("time")) so far")]
    }
}
