import BINMessages
import BINReplica
import BINWire

extension FuzzProperty {
    /// Whichever packets of a peer are lost or late, a journal gets each of its calls once, with the times at the origin, and its
    /// contacts add up to those of the copy. Reading a page never traps.
    static let merging = FuzzProperty(
        "merging", largestInput: 300,
        inputs: PlainInputs(examples: [
            Array(0...255), [0, 4, 0, 1, 2, 7, 1, 5, 3, 7], [2, 12, 0, 10, 1, 15, 5, 6, 7], [0, 6, 4, 1, 0, 1, 63, 5],
        ])
    ) { input throws(Violation) in
        if var page = JournalPage(input.array) {
            var merger = ChangeMerger(of: .dialog)
            page.shift(by: .min)
            _ = merger.take(page, of: 2, at: ReplicaTime(seconds: 1))
        }
        for kind in [ClusterRecord.Kind.dialog, .contact] {
            var model = MergingModel(of: kind)
            for byte in input.array { try model.step(byte) }
            try model.finish()
        }
    }
}

/// An agent, and the peer 2 at which all changes begin.
struct MergingModel {
    private let kind: ClusterRecord.Kind
    private var now = ReplicaTime(seconds: 1_800_000_000)
    private var origin = ChangeJournal(run: 1, limit: 1 << 30)
    private var originRecords: [ClusterRecord.ID: ClusterRecord] = [:]
    private var request = JournalPage.Request()
    private var merger: ChangeMerger
    private var copy: [ClusterRecord.ID: ClusterRecord] = [:]
    /// The packets that the partition holds back; nil without one.
    private var late: [ClusterChange]?
    private var losesPackets = false
    private var number: Int32 = 0
    /// The time of each change at the origin, and how often the journal has told it.
    private var made: [String: (time: ReplicaTime, told: Int)] = [:]
    private var records: [ClusterRecord.ID: ClusterRecord] = [:]

    init(of kind: ClusterRecord.Kind) {
        self.kind = kind
        merger = ChangeMerger(of: kind)
        origin.begin(kind, at: now)
        try? mark(.current)
        try? pass(milliseconds: 0)
        try? read()
    }

    mutating func step(_ byte: UInt8) throws(Violation) {
        let oldest = originRecords.values.min { $0.id.parts.lexicographicallyPrecedes($1.id.parts) }
        switch byte & 7 {
        case 0, 2: try make(.added(newRecord(user: byte >> 6)))
        case 1: if let oldest { try make(.removed(oldest)) }
        case 4 where late == nil:
            (late, losesPackets) = ([], byte & 8 == 0)
            try mark(.stale(ClusterGap("a link is down", node: 2)))
            try pass(milliseconds: 1000)
        case 5: try mend(readsFirst: byte & 8 == 0)
        case 3, 6: try read()
        default:
            try read()
            for _ in 0...byte >> 3 {
                try pass(milliseconds: 400)
                try read()
            }
        }
    }

    mutating func finish() throws(Violation) {
        try mend(readsFirst: false)
        for _ in 0..<4 {
            try read()
            try pass(milliseconds: 20_000)
        }
        try require(records == copy, "the changes do not add up to the copy")
        try require(made.values.allSatisfy { $0.told >= 1 }, "a change is missing")
        try require(kind == .contact || made.values.allSatisfy { $0.told == 1 }, "a change of a call is told twice")
    }

    private mutating func newRecord(user: UInt8) -> ClusterRecord {
        number += 1
        guard kind == .dialog else {
            var contact = Contact(AddressOfRecord("u\(user)"), uri: "sip:u@192.0.2.1", expires: now.seconds + 3600)
            (contact.callID, contact.cseq) = ("c", number)
            return .contact(contact)
        }
        var (call, texts) = (DialogState(), TextArena())
        (call.hashID, call.callID, call.state) = (number, texts.add("call\(number)"), 4)
        return .dialog(Dialog(call, texts: texts.bytes, sender: 2, bucket: 0))
    }

    private func details(isFound: Bool = false) -> ChangeDetails {
        var details = ChangeDetails(at: now)
        (details.node, details.wasFound) = (isFound ? nil : 2, isFound)
        return details
    }

    private mutating func make(_ given: ClusterChange) throws(Violation) {
        now.milliseconds += 1
        let change = Self.named(given, for: originRecords)
        change.apply(to: &originRecords)
        made[change.eventID ?? ""] = (now, 0)
        origin.append(ChangeList([change], [details()]), of: kind)
        if late == nil { try receive(change) } else if !losesPackets { late?.append(change) }
    }

    private static func named(_ change: ClusterChange, for records: [ClusterRecord.ID: ClusterRecord]) -> ClusterChange
    {
        guard let record = change.record, change.name != .removed else { return change }
        return records[record.id] == nil ? .added(record) : .updated(record)
    }

    private mutating func receive(_ given: ClusterChange, isFound: Bool = false) throws(Violation) {
        let change = Self.named(given, for: copy)
        change.apply(to: &copy)
        try check(merger.take(copied: ChangeList([change], [details(isFound: isFound)]), at: now))
    }

    private mutating func mark(_ mark: ClusterChange) throws(Violation) {
        try check(merger.take(copied: ChangeList([mark], [ChangeDetails(at: now)]), at: now))
    }

    private mutating func mend(readsFirst: Bool) throws(Violation) {
        guard let packets = late.take() else { return }
        if readsFirst { try read() }
        for change in packets { try receive(change) }
        for (id, record) in copy where originRecords[id] == nil { try receive(.removed(record), isFound: true) }
        for (id, record) in originRecords where copy[id] != record { try receive(.added(record), isFound: true) }
        try mark(.current)
        try read()
    }

    private mutating func read() throws(Violation) {
        while late == nil {
            request.age = now.milliseconds - (merger.start ?? now).milliseconds
            let sent = JournalPage(for: request, of: kind, node: 2, in: origin, limit: 1000, at: now)
            guard let page = JournalPage(sent.bytes) else { return try require(false, "a page is damaged") }
            (request.run, request.next) = (page.run, page.next)
            try check(merger.take(page, of: 2, at: now))
            if !page.hasMore { return }
        }
    }

    private mutating func pass(milliseconds: UInt64) throws(Violation) {
        now.milliseconds += milliseconds
        let copied = merger.ahead.map { change in (change, change.record.flatMap { copy[$0.id] }) }
        try check(merger.tick(peers: [2: late == nil ? .direct : .down], copied: copied, at: now))
    }

    private mutating func check(_ list: ChangeList) throws(Violation) {
        for (change, details) in list {
            guard let record = change.record, let event = change.eventID else { continue }
            try require((records[record.id] == nil) == (change.name == .added), "\(change) does not fit the records")
            try require(details.wasFound || details.time == made[event]?.time, "\(change) lacks the time at its origin")
            change.apply(to: &records)
            made[event]?.told += 1
        }
    }
}
