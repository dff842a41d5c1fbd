/// A claim that the agent of one node must check against its server.
struct Question: Hashable, Sendable {
    let node: Int32
    let claim: Claim

    init(to node: Int32, _ claim: Claim) {
        self.node = node
        self.claim = claim
    }
}

/// The answers that still count.
struct Answers: Sendable {
    private var all: [Question: (isTrue: Bool, until: Uptime)] = [:]

    subscript(question: Question) -> Bool? { all[question]?.isTrue }

    var isEmpty: Bool { all.isEmpty }

    /// A yes permits a write, so it counts only for a second. A no may wait for the other answers about its record.
    fileprivate mutating func add(_ isTrue: Bool, to question: Question, at uptime: Uptime) {
        all[question] = (isTrue, uptime + (isTrue ? LedgerEntry.tolerance : Periods.transit))
    }

    mutating func dropOutdated(at uptime: Uptime) { if !isEmpty { all = all.filter { $1.until >= uptime } } }

    mutating func drop(of node: Int32) { all = all.filter { $0.key.node != node } }
}

/// The questions of the ``WriteGuard`` that wait for an answer, and the answers (HE-50).
struct Inquiry: Sendable {
    private struct Open {
        let question: Question
        let since: ClusterTime
        /// The records whose writes wait.
        var records: [RecordID]
    }

    var answers = Answers()
    private var open: [Int32: Open] = [:]
    private var numbers: [Question: Int32] = [:]
    private var next: Int32 = 0
    /// The time of the latest new question to each node.
    private var askedAt: [Int32: ClusterTime] = [:]
    /// For each peer, the horizon of the latest snapshot that it has compared, and the time of its latest correction.
    private var changes: [Int32: (horizon: ClusterTime, correctedAt: ClusterTime)] = [:]

    var isOpen: Bool { !open.isEmpty }
    /// Whether further differences of a snapshot must wait. Otherwise answers would be outdated before their turn.
    var isFull: Bool { open.count >= 4000 }

    mutating func ask(_ questions: [Question], about id: RecordID, at now: ClusterTime) {
        for question in questions {
            if let number = numbers[question] {
                if open[number]?.records.contains(id) == false { open[number]?.records.append(id) }
                continue
            }
            next = next == .max ? 1 : next + 1
            numbers[question] = next
            askedAt[question.node] = now
            open[next] = Open(question: question, since: now, records: [id])
        }
    }

    func witnesses(askedSince time: ClusterTime) -> Set<Int32> { Set(askedAt.filter { $1 >= time }.keys) }

    /// Returns the open questions for one request. The newest come first, so that a fresh change waits for no backlog.
    func questions(to node: Int32) -> [AskedClaim] {
        let numbers = open.compactMap { $1.question.node == node ? $0 : nil }.sorted(by: >).prefix(AskedClaim.limit)
        return numbers.compactMap { number in
            open[number].map { AskedClaim(number: number, claim: $0.question.claim, since: $0.since) }
        }
    }

    /// Takes an answer, and returns the records that have waited for it.
    mutating func take(_ isTrue: Bool, to number: Int32, of node: Int32, at uptime: Uptime) -> [RecordID] {
        guard let asked = open[number], asked.question.node == node else { return [] }
        open[number] = nil
        numbers[asked.question] = nil
        answers.add(isTrue, to: asked.question, at: uptime)
        return asked.records
    }

    /// Returns whether a peer has compared or corrected its server since its last page. Its answers are then dropped.
    mutating func noteChanges(in page: LedgerPage, of node: Int32) -> Bool {
        let testimony = page.testimony
        let former = changes[node] ?? (0, 0)
        let horizon = max(testimony.checks.values.lazy.map(\.time).max() ?? 0, former.horizon)
        guard (horizon, testimony.correctedAt) != former else { return false }
        changes[node] = (horizon, testimony.correctedAt)
        answers.drop(of: node)
        return true
    }

    /// Drops the questions for which no record waits any more, or that their node can no longer answer.
    mutating func keep(where isNeeded: (Question, [RecordID]) -> Bool) {
        for (number, asked) in open where !isNeeded(asked.question, asked.records) {
            open[number] = nil
            numbers[asked.question] = nil
        }
    }
}
