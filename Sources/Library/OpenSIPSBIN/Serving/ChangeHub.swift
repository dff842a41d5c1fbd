import BINMember
import BINReplica
import BINSources
import Scheduling

/// Writes the changes of a follower to a journal, and passes them to any number of streams. No stream waits for another.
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

    /// - Parameter limit: the memory for the changes of each kind, in bytes.
    init(of follower: LiveFollower, limit: Int) {
        self.follower = follower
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
                readers[kind] = reader
                follower.wake(progress, for: reader)
            }
        }
    }

    /// Fills the journal until the task is cancelled.
    func run() async {
        while (try? await progress.wait()) != nil {
            let before = journal.act { $0.end }
            await turns.take()
            await catchUp { _ in }
            turns.pass()
            if journal.act({ $0.end }) != before { streams.ring() }
        }
        isEnded.act { $0 = true }
        streams.ring()
    }

    /// Writes all changes up to the moment at which `look` sees the follower. The caller must have the turn.
    private func catchUp<Seen: Sendable>(_ look: (Follower) -> Seen) async -> Seen {
        let readers = readers.act { $0 }
        let (batches, seen) = follower.act { follower in
            (Kind.allCases.map { kind in readers[kind].map { follower.takeAll(for: $0) } ?? [] }, look(follower))
        }
        for (kind, batches) in zip(Kind.allCases, batches) {
            for batch in batches {
                switch batch {
                case .changes(let changes, let details):
                    journal.act { $0.append(ChangeList(changes, details), of: kind) }
                case .difference(var difference):
                    while let changes = difference.next() {
                        journal.act { $0.append(ChangeList(changes, difference.details), of: kind) }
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
                    journal.act { reader.begin(with: replica, at: $0) }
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
