import AgentProtocol
import BINHealing
import BINMember
import BINSources
import Scheduling

/// Gives the other agents the pages of this one's log (HE-9).
final class PageServer: Sendable {
    private let thread: HealerThread
    /// The latest page that each reader was sent.
    private let sent = SharedValue<[Int32: (page: LedgerPage, isUnique: Bool)]>([:])

    private static let readerLimit = 256

    init(_ thread: HealerThread) { self.thread = thread }

    /// Returns the next page as soon as it has news, or when the request may wait no longer. Returns nil until a healer has started.
    func answer(_ request: LedgerRequest) async throws -> AgentMessage.Content? {
        let start = TimePoint.now
        let wait = Duration.milliseconds(min(request.wait, LedgerRequest.longestWait))
        let ticks = Alarm()
        if wait > .zero { thread.ticks.add(ticks) }
        while true {
            let waited = TimePoint.now - start
            guard var page = try await thread.act({ $0.page(for: request, at: $1) }) else { return nil }
            // A claim without an answer needs a snapshot.
            if !request.claims.isEmpty, waited < .milliseconds(50) { thread.wake() }
            let earlier = sent.act { $0[request.reader] }.flatMap {
                ($0.page.run, $0.page.next) == (request.run, request.next) ? $0 : nil
            }
            if waited < wait, let earlier, !page.hasNews(since: earlier.page) {
                try await ticks.wait(until: start + wait)
                continue
            }
            page.waited = Int32(min(waited, wait) / .milliseconds(1))
            sent.act { [page] sent in
                if sent.count >= Self.readerLimit { sent = [:] }
                // A reader identifies a page by its time, which is ambiguous if two pages were sent in one millisecond.
                sent[request.reader] = (page.withoutPackets, isUnique: sent[request.reader]?.page.now != page.now)
            }
            guard let earlier, earlier.isUnique, earlier.page.now == request.known,
                let short = page.repetition(of: earlier.page)
            else { return .ledger(page) }
            return .sameLedger(short)
        }
    }
}

/// Reads the logs of the other agents.
struct PageReader: Sendable {
    let run: HealingRun

    /// Reads until the task is cancelled.
    func readLogs() async {
        await forEachTask(in: run.sources) { node in
            var latest: LedgerPage?
            let alarm = Alarm()
            run.awaitedSources.subscribers.add(alarm)
            await followPeer(pausing: { pause(for: node) }, wokenBy: alarm) {
                (try? await readPage(of: node, after: &latest)) == true
            }
        }
    }

    /// Returns the time between two requests.
    private func pause(for node: Int32) -> Duration {
        run.awaitedSources.value.contains(node) ? Polling.log / 4 : Polling.log
    }

    /// Returns whether to ask again at once, because further entries, counts or answers may wait, or the request was given up.
    private func readPage(of node: Int32, after latest: inout LedgerPage?) async throws -> Bool {
        guard let (request, askedAt) = try await run.thread.act({ ($0.request(to: node), $1) }) else { return false }
        let answer = await interrupting(by: run.needsRecentPages) { [peers = run.peers, known = latest?.now] mayWait in
            var request = request
            request.known = known
            if !mayWait { request.wait = 0 }
            return await peers.ask(.askLedger(request), of: node, within: .seconds(2))
        }
        guard let answer else { return true }
        let page: LedgerPage? =
            switch answer {
            case .success(.ledger(let page)): page
            case .success(.sameLedger(let short)): latest?.repeated(short)
            default: nil
            }
        latest = page?.withoutPackets
        guard let page else {
            let failure = if case .failure(let failure) = answer { failure } else { PeerFailure.fault(.malformed) }
            run.failures.act { $0[node] = failure }
            try await run.thread.act { healer, _ in healer.noteFailure(.unanswered, of: node) }
            return false
        }
        let taken = try await run.thread.act { healer, now in
            let passed = healer.take(page, of: node, askedAt: askedAt, at: now)
            run.awaitedSources.update { $0 = healer.awaitedSources }
            return (passed, healer.request(to: node), healer.needsRecentPages)
        }
        guard let (passed, next, needsRecentPages) = taken else { return false }
        if !page.entries.isEmpty || !page.answers.isEmpty || needsRecentPages != run.needsRecentPages.value
            || run.awaitedSources.value.contains(node)
        {
            run.thread.wake()
        }
        await run.writer?.pass(passed)
        return page.hasMore && (next.run, next.next) != (request.run, request.next) || !page.counts.isEmpty
            || !page.answers.isEmpty && !next.claims.isEmpty
    }
}
