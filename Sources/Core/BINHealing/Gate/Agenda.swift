/// The work that waits: records for the write gate, snapshots, and the questions of the guard.
struct Agenda: Sendable {
    var queue = RepairQueue()
    var snapshots = SnapshotSchedule()
    var inquiry = Inquiry()

    func isSettled(_ kinds: [RecordVersion.Kind]) -> Bool {
        snapshots.isSettled(kinds) && queue.count == 0 && !inquiry.isOpen && queue.answered.isEmpty
    }

    /// Takes the answers in the page of a peer, and queues the records that have waited for them.
    mutating func takeAnswers(in page: LedgerPage, of node: Int32, at uptime: Uptime) {
        if inquiry.noteChanges(in: page, of: node) { queue.retryContradicted() }
        for (number, isTrue) in page.answers.sorted(by: { $0.key < $1.key }) {
            queue.answered += inquiry.take(Answer(isTrue: isTrue), to: number, of: node, at: uptime)
        }
    }

    /// Drops outdated questions and answers, and takes the answers about the own server.
    /// - Parameter check: returns the answer to a claim; nil if a snapshot is needed first.
    mutating func reviewQuestions(_ present: Present, at uptime: Uptime, check: (AskedClaim) -> Answer?) {
        inquiry.answers.dropOutdated(at: uptime)
        guard inquiry.isOpen else { return }
        inquiry.keep { [held = queue.held] question, records in
            records.contains { held[$0]?.restraint == .awaitsWitness }
                && (question.node == present.node
                    || present.witnesses(of: question.claim.key.group.kind).contains(question.node))
        }
        for asked in inquiry.questions(to: present.node) {
            guard let answer = check(asked) else { continue }
            queue.answered += inquiry.take(answer, to: asked.number, of: present.node, at: uptime)
        }
    }
}
