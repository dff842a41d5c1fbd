package import BINAnalysis
import BINCapture
import BINFormats
package import BINMember
package import BINMessages
package import BINStore
import BINTransport
package import BINWire
import NIOHTTP1
import NIOPosix
import Scheduling

/// The past of a live console: the packets, the earlier records and the events for its clients.
package final class ConsolePast: Sendable {
    package let history: SharedValue<MemberHistory>
    let events: EventLog
    /// The packets that have left the memory; nil to forget them.
    let file: HistoryFile?
    /// Reads the packets of earlier runs, which blocks.
    private let earlier: @Sendable () -> EarlierPackets
    private let records = RecentAnswers<ClusterData>()

    /// The time before a moment whose packets are read to rebuild its data, in nanoseconds. It contains a whole sync.
    private static let rebuiltTime = 2 * SyncedCopies.syncPause.components.seconds * 1_000_000_000
    /// The thread that answers questions about the past. A long history takes minutes, which would block the threads that all
    /// others share.
    private static let reader = NIOThreadPool.oneThread()

    /// - Parameters:
    ///   - release: the release of all nodes; nil to detect it.
    ///   - memory: the maximum number of bytes.
    package init(
        at endpoint: IPEndpoint, release: Release?, memory: Int, file: HistoryFile?, events: EventLog = EventLog(),
        earlier: @escaping @Sendable () -> EarlierPackets = { EarlierPackets(file: []) }
    ) {
        var past = MemberHistory(at: endpoint, release: release, memory: memory, since: .now)
        past.keepsForgotten = file != nil
        history = SharedValue(past)
        self.file = file
        self.events = events
        self.earlier = earlier
    }

    @Sendable package func record(_ packet: RawSpan, _ header: PacketHeader, from address: IPAddress) {
        let isWanted = events.isWanted
        let changes = history.act { history in
            history.recordsChanges = isWanted
            history.receive(packet, header, from: address, at: .now)
            return history.takeChanges()
        }
        for change in changes { events.append(change) }
    }

    /// Writes the packets that have left the memory.
    func save(to file: HistoryFile) async throws {
        while true {
            try await Task.wait(for: .seconds(1))
            for packets in history.act({ $0.takeForgotten() }) {
                try await NIOThreadPool.singleton.offload {
                    try file.append(packets.bytes, from: packets.start.nanosecondsSinceEpoch)
                }
            }
        }
    }

    var period: ClosedRange<CaptureTime> {
        let inMemory = history.act { $0.start }
        let start = file?.start.map { min(inMemory, CaptureTime(nanosecondsSinceEpoch: $0)) } ?? inMemory
        return start...max(start, .now)
    }

    func data(at time: CaptureTime) async throws -> ClusterData {
        guard history.act({ $0.hasRecords(at: time) }) else {
            throw ConsoleProblem(
                .notFound, "the records of that time are not kept: they need more memory than the history has")
        }
        return try await records.answer(at: time) { [history, file] time in
            // Works on a copy, so that the member can go on.
            let copy = history.act { $0 }
            return try await ConsolePast.reader.offload {
                guard let file, time < copy.start else { return copy.data(at: time, now: time) }
                var past = copy.forgottenData()
                let end = time.nanosecondsSinceEpoch
                let start = max(end, .min + ConsolePast.rebuiltTime) - ConsolePast.rebuiltTime
                try file.forEachPart(in: start...end) { past.read($0, to: time) }
                return past.data(at: time)
            }
        }
    }

    func story(of subject: Timeline.Subject) async throws -> ClusterStory {
        let copy = history.act { $0 }
        return try await ConsolePast.reader.offload { [file, earlier] in
            let end = copy.start.nanosecondsSinceEpoch - 1
            let former = copy.hasForgotten ? nil : earlier()
            var story = try copy.story(of: subject) { body throws(StoreFailure) in
                if let former { body(former.bytes) }
                try file?.forEachPart(in: .min...end, body)
            }
            story.start = former?.start
            return story
        }
    }
}

extension EventLog {
    /// Appends a change of a contact or dialog, with the most important fields.
    fileprivate func append(_ change: MemberHistory.Change) {
        let words: (subject: String, verb: String)? =
            switch change.kind {
            case .contactInsert: ("aor", "registers")
            case .contactUpdate: ("aor", "registers again")
            case .contactDelete: ("aor", "leaves")
            case .dialogCreated: ("callid", "begins")
            case .dialogUpdated: ("callid", "continues")
            case .dialogDeleted: ("callid", "ends")
            default: nil
            }
        guard let words else { return }
        let record = ListedRecord(bytes: change.bytes, fields: change.fields)
        var values: [(name: String, value: JSONValue)] = [("node", .of(change.node))]
        let known = Set(change.fields.map(\.name.description))
        for name in ["aor", "contact", "callid", "expires", "fromUri", "toUri", "state"] where known.contains(name) {
            values.append((name, record.json(of: name)))
        }
        values.append(("text", .string("\(record.cell(words.subject)) \(words.verb) on node \(change.node)")))
        append(change.kind.name, values, at: change.time)
    }
}
