/// The work that waits: records for the write gate, snapshots, and the questions of this guard and of others.
struct Agenda: Sendable {
    var queue = RepairQueue()
    var snapshots = SnapshotSchedule()
    var inquiry = Inquiry()
    var holdings = Holdings()

    func isSettled(_ kinds: [RecordVersion.Kind]) -> Bool {
        snapshots.isSettled(kinds) && queue.count == 0 && !inquiry.isOpen && queue.answered.isEmpty
    }

    /// Takes the answers in the page of a peer, and queues the records that have waited for them.
    mutating func takeAnswers(in page: LedgerPage, of node: Int32, at uptime: Uptime) {
        if inquiry.noteChanges(in: page, of: node) { queue.retryContradicted() }
        for (number, isTrue) in page.answers.sorted(by: { $0.key < $1.key }) {
            queue.answered += inquiry.take(isTrue, to: number, of: node, at: uptime)
        }
    }

    /// Drops outdated questions and answers, and takes the answers about the own server.
    mutating func reviewQuestions(_ present: Present, _ ids: RecordIDs, _ clock: ClusterClock) {
        let uptime = clock.uptime
        inquiry.answers.dropOutdated(at: uptime)
        guard inquiry.isOpen else { return }
        inquiry.keep { [held = queue.held] question, records in
            records.contains { held[$0]?.restraint == .awaitsWitness }
                && present.canAsk(question.node, about: question.claim.key.group.kind)
        }
        for asked in inquiry.questions(to: present.node) {
            guard let answer = holdings.check(asked, as: ids.id(of: asked.claim.key), clock) else { continue }
            queue.answered += inquiry.take(answer, to: asked.number, of: present.node, at: uptime)
        }
    }
}
