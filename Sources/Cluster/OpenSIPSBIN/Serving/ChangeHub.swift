import BINMember
import BINReplica
import BINSources
import Scheduling

/// Writes the changes of a follower to a journal, and passes them to any number of streams. No stream waits for another.
///
/// Beside peers, a ``ChangeMerger`` stands between the follower and the journal of contacts, and of calls.
final class ChangeHub: Sendable {
    typealias Kind = ClusterRecord.Kind

    private let follower: LiveFollower
    private let journal: SharedValue<ChangeJournal>
    /// The follower's reader of each kind that has been asked for.
    private let readers = SharedValue<[Kind: Int]>([:])
    /// Rings when the follower has changes.
    private let progress = Alarm()
    private let streams = Subscribers()
    private let isEnded = SharedValue(false)
    /// Keeps the journal's end and a state together.
    private let turns = Turns()

    private let mergers = SharedValue<[Kind: ChangeMerger]>([:])
    /// Returns the link to each peer that shares a kind; nil if the copy hears all servers itself.
    private let peers: (@Sendable (Kind) -> [Int32: PeerReach])?
    /// The kinds whose changes are wanted from the peers.
    let merged = Published<Set<Kind>>([])

    /// The time between two ticks of the mergers.
    private static let step = Duration.milliseconds(250)

    /// - Parameter limit: the memory for the changes of each kind, in bytes.
    init(of follower: LiveFollower, limit: Int, peers: (@Sendable (Kind) -> [Int32: PeerReach])?) {
        self.follower = follower
        self.peers = peers
        journal = SharedValue(ChangeJournal(run: .random(in: 1 ... .max), limit: limit))
    }

    /// The journal, with the time since which it has the calls.
    var earliest: ChangeCursor {
        let now = follower.act { $0.replica.time }
        return journal.act { ChangeCursor(run: $0.run, position: 0, time: $0.start(of: .dialog) ?? now) }
    }

    /// Begins to keep the changes of some kinds, for good.
    func follow(_ kinds: [Kind]) {
        readers.act { readers in
            for kind in kinds where readers[kind] == nil {
                let (reader, now) = follower.act { ($0.addReader(of: [kind], isDetailed: true), $0.replica.time) }
                journal.act { $0.begin(kind, at: now) }
                if peers != nil, kind.subject != nil { mergers.act { $0[kind] = ChangeMerger(of: kind) } }
                readers[kind] = reader
                follower.wake(progress, for: reader)
                progress.ring()
            }
        }
    }

    /// Fills the journal until the task is cancelled.
    func run() async {
        var (tickAt, ticks) = (TimePoint.now, 0)
        while (try? await progress.wait(until: mergers.act { $0.isEmpty } ? nil : tickAt)) != nil {
            let before = journal.act { $0.end }
            await turns.take()
            await catchUp { _ in }
            if !mergers.act({ $0.isEmpty }), .now >= tickAt {
                (tickAt, ticks) = (.now + Self.step, ticks &+ 1)
                await tick(compares: ticks.isMultiple(of: 4))
            }
            turns.pass()
            if journal.act({ $0.end }) != before { streams.ring() }
        }
        isEnded.act { $0 = true }
        streams.ring()
    }

    private static var now: ReplicaTime { ReplicaTime(milliseconds: NodeClock.unixMilliseconds) }

    /// Writes what a step of a merger gives. Returns false if the kind has none.
    @discardableResult
    private func merge(_ kind: Kind, _ step: (inout ChangeMerger, ReplicaTime) -> ChangeList) -> Bool {
        mergers.act { mergers in
            guard var merger = mergers.removeValue(forKey: kind) else { return false }
            let changes = step(&merger, Self.now)
            journal.act { $0.append(changes, of: kind, horizon: merger.horizon(at: Self.now)) }
            mergers[kind] = merger
            return true
        }
    }

    private func append(_ changes: ChangeList, of kind: Kind) {
        if !merge(kind, { $0.take(copied: changes, at: $1) }) { journal.act { $0.append(changes, of: kind) } }
    }

    /// The caller must have the turn.
    private func tick(compares: Bool) async {
        let kinds = mergers.act { Set($0.filter { $0.value.start != nil }.keys) }
        for kind in kinds {
            let ahead = compares ? mergers.act { $0[kind]?.ahead } ?? [] : []
            let copied = await catchUp { follower in
                ahead.map { change in (change, change.record.flatMap(follower.replica.record(like:))) }
            }
            let peers = peers?(kind) ?? [:]
            merge(kind) { $0.tick(peers: peers, copied: copied, at: $1) }
        }
        merged.update { $0 = kinds }
    }

    // MARK: Peers

    /// Returns the time from which the changes of a peer are wanted, and whether they are at present.
    func need(for kind: Kind, of node: Int32) -> (start: ReplicaTime, isDue: Bool) {
        mergers.act { ($0[kind]?.start ?? Self.now, $0[kind]?.needsChanges(of: node, at: Self.now) == true) }
    }

    func take(_ page: JournalPage, of kind: Kind, from node: Int32) async {
        await turns.take()
        defer { turns.pass() }
        // The copy usually has these changes first.
        await catchUp { _ in }
        merge(kind) { $0.take(page, of: node, at: $1) }
        streams.ring()
    }

    /// Returns the next changes that began at a node as soon as there are some, or after `wait`.
    func page(for request: JournalPage.Request, of kind: Kind, node: Int32, wait: Duration) async -> JournalPage {
        follow([kind])
        let (alarm, start) = (Alarm(), TimePoint.now)
        if !request.skips { streams.add(alarm) }
        var request = request
        while true {
            await turns.take()
            await catchUp { _ in }
            var page = journal.act {
                JournalPage(for: request, of: kind, node: node, in: $0, limit: ProgramRoute.pieceLimit, at: Self.now)
            }
            turns.pass()
            page.waited = UInt32(clamping: (.now - start).wholeNanoseconds / 1_000_000)
            guard page.isEmpty, .now < start + wait, (try? await alarm.wait(until: start + wait)) != nil else {
                return page
            }
            (request.run, request.next) = (page.run, page.next)
        }
    }

    // MARK: Streams

    /// Writes all changes up to the moment at which `look` sees the follower. The caller must have the turn.
    private func catchUp<Seen: Sendable>(_ look: (Follower) -> Seen) async -> Seen {
        let readers = readers.act { $0 }
        let (batches, seen) = follower.act { follower in
            (Kind.allCases.map { kind in readers[kind].map { follower.takeAll(for: $0) } ?? [] }, look(follower))
        }
        defer { if batches.contains(where: { !$0.isEmpty }) { streams.ring() } }
        for (kind, batches) in zip(Kind.allCases, batches) {
            for batch in batches {
                switch batch {
                case .changes(let changes, let details):
                    append(ChangeList(changes, details), of: kind)
                case .difference(var difference):
                    while let changes = difference.next() {
                        append(ChangeList(changes, difference.details), of: kind)
                        streams.ring()
                        await Task.yield()
                    }
                }
            }
        }
        return seen
    }

    /// Passes the changes of one stream to `body`, until the task is cancelled. It gets an empty list after each idle second.
    func read(_ reader: JournalReader, _ body: (ChangeList) async throws -> Void) async throws {
        follow(reader.kinds)
        let alarm = Alarm()
        streams.add(alarm)
        var reader = reader
        var toldAt = TimePoint.now
        alarm.ring()
        while (try? await alarm.wait(until: toldAt + .seconds(1))) != nil, !isEnded.act({ $0 }) {
            while !Task.isCancelled {
                if reader.needsState, journal.act({ $0.hasMarks(of: reader.kinds) }) {
                    await turns.take()
                    let replica = await catchUp(\.replica)
                    let ahead = mergers.act { $0.values.flatMap(\.ahead) }
                    journal.act { reader.begin(with: replica, ahead: ahead, at: $0) }
                    turns.pass()
                    streams.ring()
                }
                let wasReady = !reader.needsState
                journal.act { reader.take(from: $0) }
                let list = reader.next()
                if list?.isEmpty == false || .now - toldAt >= .seconds(1) {
                    try await body(list ?? ChangeList())
                    toldAt = .now
                }
                guard list != nil || wasReady && reader.needsState else { break }
                await Task.yield()
            }
        }
    }
}
