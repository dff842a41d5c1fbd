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
    private let progress = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    private let streams = SharedValue<(lastNumber: Int, alarms: [Int: AsyncStream<Void>.Continuation])>((0, [:]))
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
                follower.onProgress.act { $0 = { [signal = progress.continuation] in signal.yield() } }
            }
        }
    }

    /// Fills the journal until the task is cancelled.
    func run() async {
        var wokenAt = TimePoint.now
        for await _ in progress.stream {
            let before = journal.act { $0.end }
            await turns.take()
            await catchUp { _ in }
            turns.pass()
            guard journal.act({ $0.end }) != before || .now - wokenAt > .milliseconds(500) else { continue }
            wokenAt = .now
            wakeStreams()
        }
        for alarm in streams.act({ Array($0.alarms.values) }) { alarm.finish() }
    }

    private func wakeStreams() { for alarm in streams.act({ Array($0.alarms.values) }) { alarm.yield() } }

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
                        wakeStreams()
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
        let (alarms, alarm) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        let number = streams.act { streams in
            streams.lastNumber += 1
            streams.alarms[streams.lastNumber] = alarm
            return streams.lastNumber
        }
        defer { streams.act { $0.alarms[number] = nil } }
        var (reader, toldAt) = (reader, TimePoint.now)
        alarm.yield()
        for await _ in alarms {
            while !Task.isCancelled {
                if reader.needsState, journal.act({ $0.hasMarks(of: reader.kinds) }) {
                    await turns.take()
                    let replica = await catchUp(\.replica)
                    journal.act { reader.begin(with: replica, at: $0) }
                    turns.pass()
                    wakeStreams()
                }
                let wasReady = !reader.needsState
                journal.act { reader.take(from: $0) }
                let list = reader.next()
                if list?.isEmpty == false || .now - toldAt > .seconds(1) {
                    try await body(list ?? ChangeList())
                    toldAt = .now
                }
                guard list != nil || wasReady && reader.needsState else { break }
                await Task.yield()
            }
        }
    }
}
