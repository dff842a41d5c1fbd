import BINMember
import BINReplica
import BINSources
import NIOHTTP1
import Scheduling

/// Passes the changes that the other agents have journaled to the ``ChangeHub`` of this one (PG-19).
struct PeerChanges: Sendable {
    private struct Source: Hashable {
        let kind: ClusterRecord.Kind
        let node: Int32
    }

    private struct Reading {
        var request = JournalPage.Request()
        /// The time up to which the journal is read.
        var until: ReplicaTime?
        /// The milliseconds by which the own clock is ahead of the peer's.
        var offset: Int64?
        var hasFailed = true
    }

    private let api: ClientAPI
    private let sources = Published<Set<Source>>([])

    /// The milliseconds for which the answer of a peer may wait for a change.
    private static let longestWait: Int32 = 500
    /// The longest way there and back that still tells the difference of the clocks, in milliseconds.
    private static let roundTrip: Int64 = 250

    init(of api: ClientAPI) { self.api = api }

    /// Reads the journals of the peers until the task is cancelled.
    func run() async {
        async let _: Void = forEachTask(in: sources) { await follow($0) }
        try? await api.hub.merged.wait { !$0.isEmpty }
        repeat {
            let all = api.hub.merged.value.flatMap { kind in
                api.host.peers(sharing: kind).map { Source(kind: kind, node: $0.id) }
            }
            sources.update { $0 = Set(all) }
        } while (try? await Task.wait(for: .milliseconds(500))) != nil
    }

    private func follow(_ source: Source) async {
        var reading = Reading()
        await followPeer(pausing: { reading.hasFailed ? .milliseconds(500) : Polling.signals }) {
            await readPage(of: source, &reading)
        }
    }

    /// Returns whether further changes wait.
    private func readPage(of source: Source, _ reading: inout Reading) async -> Bool {
        let need = api.hub.need(for: source.kind, of: source.node)
        let askedAt = NodeClock.unixMilliseconds
        let request = AgentRequest(
            .GET, ProgramRoute.changeLog,
            [
                "kind": source.kind.rawValue, "run": "\(reading.request.run)", "next": "\(reading.request.next)",
                "age": "\(askedAt - min(askedAt, (reading.until ?? need.start).milliseconds))",
                "skip": need.isDue ? nil : "1",
            ])
        let wait = reading.hasFailed ? 0 : Self.longestWait
        guard var page = await api.briefly(request, source.node, wait: wait).flatMap(JournalPage.init) else {
            reading.hasFailed = true
            return false
        }
        let now = Int64(clamping: NodeClock.unixMilliseconds)
        if case let way = now - Int64(clamping: askedAt) - Int64(page.waited),
            way <= Self.roundTrip || reading.offset == nil
        {
            reading.offset = now - max(way, 0) / 2 - Int64(clamping: min(page.time.milliseconds, 1 << 60))
        }
        // Clocks that agree give each stream the same time of a change.
        if let offset = reading.offset, abs(offset) > Self.roundTrip { page.shift(by: offset) }
        (reading.request.run, reading.request.next, reading.hasFailed) = (page.run, page.next, false)
        if !page.hasMore { reading.until = page.time }
        // A gap that was noticed meanwhile needs the changes that this page has skipped.
        page.hasMore = page.hasMore || !need.isDue && api.hub.need(for: source.kind, of: source.node).isDue
        await api.hub.take(page, of: source.kind, from: source.node)
        return page.hasMore
    }
}
