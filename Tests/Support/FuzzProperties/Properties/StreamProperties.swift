import BINMessages
import BINReplica
import BINWire

extension FuzzProperty {
    /// The checks of URIs and paths never trap, and accept no line break or NUL. No text is both a URI and a path.
    static let sipSyntax = FuzzProperty(
        "sip-syntax", largestInput: 300,
        inputs: PlainInputs(
            examples: ["sip:a%41:b@[::1]:5060;lr;pn-prid=x?a=b", #""a, b" <sips:h;lr>;x="y", <tel:+49>"#].map {
                Array($0.utf8)
            })
    ) { input throws(Violation) in
        let text = String(wire: input)
        let (isURI, isPath) = (SIPSyntax.isURI(text), SIPSyntax.isPath(text))
        try require(
            !(isURI || isPath) || !text.utf8.contains { [0, 10, 13].contains($0) }, "a line break or NUL is accepted")
        try require(!(isURI && isPath), "a text is both a URI and a path")
        if let (user, host) = SIPSyntax.userAndHost(of: text) {
            try require(isURI && !user.isEmpty && !host.isEmpty, "a bad URI has a user")
        }
    }

    /// Reading frames into a copy never traps. A frame stays the same when it is written and read again.
    static let frames = FuzzProperty(
        "frames", largestInput: 2000, inputs: PlainInputs(examples: StreamModel.exampleFrames)
    ) { input throws(Violation) in
        var (bytes, frames) = (input.array, [ChangeFrame]())
        _ = ChangeFrame.take(from: &bytes) { frames.append($0) }
        var (copy, list) = (StreamCopy(after: nil), ChangeList())
        copy.connect()
        for frame in frames {
            copy.take(frame, into: &list)
            var (written, again) = ([UInt8](), [ChangeFrame]())
            ChangeFrame.append(frame.change, frame.details, to: &written)
            try require(
                ChangeFrame.take(from: &written) { again.append($0) } && written.isEmpty, "a written frame is damaged")
            try require(
                again.map(\.change) == [frame.change] && again[0].details == frame.details, "a frame has changed")
        }
    }

    /// Whenever a program changes agents, restarts or falls behind: its changes fit its copy, and add up to the state. While the
    /// journals forget nothing, it gets the end of each call, and without a restart only once.
    static let streams = FuzzProperty(
        "streams", largestInput: 400,
        inputs: PlainInputs(examples: [
            Array(0...255), [0, 2, 4, 4, 5, 2, 3, 4, 4, 6, 3, 4], [1, 4, 4, 2, 2, 3, 13, 4, 0, 4],
        ])
    ) { input throws(Violation) in
        var model = StreamModel(forgets: (input.array.first ?? 0) & 1 == 1)
        for byte in input.array { try model.step(byte) }
        try model.finish()
    }
}

/// Two agents that hear the same changes, and one program.
struct StreamModel {
    private static let kinds: [ClusterRecord.Kind] = [.contact, .dialog]
    private static let start: UInt64 = 1_800_000_000

    private let forgets: Bool
    private var follower = Follower(release: .newest, seed: 1)
    private var readers: [Int] = []
    private var journals: [ChangeJournal]
    private var seconds = start
    private var calls: [DialogState: [UInt8]] = [:]
    private var lastCall: Int32 = 0
    private var agent = 0
    private var reader: JournalReader?
    private var copy = StreamCopy(after: nil)
    /// What the program has stored.
    private var records: [ClusterRecord.ID: ClusterRecord] = [:]
    private var cursor: ChangeCursor?
    private var ends: [String: Int] = [:]
    /// The calls that have ended after the program was first current.
    private var expectedEnds: Set<String> = []
    private var (isCurrent, hasRestarted) = (false, false)

    init(forgets: Bool) {
        self.forgets = forgets
        journals = [1, 2].map { ChangeJournal(run: $0, limit: forgets ? 4000 : 1 << 30) }
        follower.advance(to: ReplicaTime(seconds: seconds), uptime: .zero)
        for kind in Self.kinds {
            readers.append(follower.addReader(of: [kind], silence: .zero, isDetailed: true))
            follower.keep(kind)
            for index in journals.indices { journals[index].begin(kind, at: ReplicaTime(seconds: seconds)) }
        }
        record()
    }

    static var exampleFrames: [[UInt8]] {
        var model = StreamModel(forgets: false)
        for byte: UInt8 in [0, 2] { try? model.step(byte) }
        let counters: [ClusterRecord] = [
            .profile(
                ProfileRecord(profile: "a", value: "b", total: 3, nodes: [1: 3], time: ReplicaTime(seconds: start))),
            .pipe(
                PipeRecord(
                    name: "a", algorithm: .red, limit: 5, flags: .bin, total: 1, nodes: [2: 1],
                    time: ReplicaTime(seconds: start))),
        ]
        return (model.state.values + counters).map { ChangeFrame.bytes(of: [$0]) }.sorted {
            $0.lexicographicallyPrecedes($1)
        }
    }

    private var state: [ClusterRecord.ID: ClusterRecord] {
        var difference = ReplicaDifference(
            from: Replica(follower.replica.configuration), to: follower.replica, of: Self.kinds)
        var all: [ClusterRecord.ID: ClusterRecord] = [:]
        while let changes = difference.next() { for change in changes { change.apply(to: &all) } }
        return all
    }

    mutating func step(_ byte: UInt8) throws(Violation) {
        let number = Int(byte >> 3)
        switch byte & 7 {
        case 0, 1:
            var contact = Contact(AddressOfRecord("u\(number % 4)"), uri: "sip:u@192.0.2.1", expires: seconds + 100)
            (contact.callID, contact.cseq) = ("c\(number / 16)", Int32(seconds - Self.start))
            send(.contact) { byte & 1 == 0 ? try $0.update(contact) : try $0.delete(contact.key) }
        case 2:
            var (call, texts) = (DialogState(), TextArena())
            lastCall += 1
            (call.hashID, call.callID, call.state) = (lastCall, texts.add("call\(lastCall)"), 4)
            (call.fromURI, call.toURI) = (texts.add("sip:a@b"), texts.add("sip:c@d"))
            (call.fromTag, call.toTag) = (texts.add("a"), texts.add("b"))
            calls[call] = texts.bytes
            send(.dialog) { try $0.update(call, texts: texts.bytes, variables: [], profiles: []) }
        case 3:
            guard let (call, texts) = calls.min(by: { $0.key.hashID < $1.key.hashID }) else { return }
            calls[call] = nil
            if cursor != nil { expectedEnds.insert("call\(call.hashID)") }
            send(.dialog) { try $0.delete(call, texts: texts) }
        case 4: _ = try read(atMost: 1 + number)
        case 5: (reader, agent) = (nil, number % 2)
        case 6:
            (reader, copy, hasRestarted) = (nil, StreamCopy(after: cursor), true)
            if cursor == nil { records = [:] }
        default:
            seconds += UInt64(number)
            follower.advance(to: ReplicaTime(seconds: seconds), uptime: .seconds(seconds - Self.start))
            record()
        }
    }

    mutating func finish() throws(Violation) {
        while try read(atMost: .max) {}
        try require(isCurrent && records == state, "the changes do not add up to the state")
        try require(forgets || expectedEnds.allSatisfy { ends[$0] != nil }, "the end of a call is missing")
        try require(hasRestarted || ends.values.allSatisfy { $0 == 1 }, "a call has ended twice")
    }

    private mutating func send(_ kind: ClusterRecord.Kind, _ make: (inout ReplicationProducer) throws -> [UInt8]) {
        guard
            var producer = try? ReplicationProducer(
                for: .newest, routing: Routing(cluster: 1, source: 1, destination: 9)),
            let packet = try? make(&producer)
        else { return }
        if let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) {
            follower.receive(packet.span.bytes, header, of: kind, from: 1)
        }
        record()
    }

    private mutating func record() {
        for (kind, reader) in zip(Self.kinds, readers) {
            // The first difference is empty.
            for case .changes(let changes, let details) in follower.takeAll(for: reader) {
                for index in journals.indices { journals[index].append(ChangeList(changes, details), of: kind) }
            }
        }
    }

    /// Passes one list of the agent to the program. If it is longer than `count`, the connection then breaks.
    /// - Returns: false if the program has everything.
    private mutating func read(atMost count: Int) throws(Violation) -> Bool {
        if reader == nil { copy.connect() }
        var stream = reader ?? JournalReader(of: Self.kinds, after: copy.cursor, wantsCopy: copy.needsCopy)
        if stream.needsState { stream.begin(with: follower.replica, at: journals[agent]) }
        stream.take(from: journals[agent])
        let sent = stream.next()
        reader = sent?.count ?? 0 > count ? nil : stream
        var (bytes, got) = ([UInt8](), ChangeList())
        for (change, details) in (sent ?? ChangeList()).prefix(count) {
            ChangeFrame.append(change, details, to: &bytes)
        }
        try require(ChangeFrame.take(from: &bytes) { copy.take($0, into: &got) }, "a frame is damaged")
        for (change, details) in got {
            if details.isReset { records = [:] }
            if let record = change.record {
                try require((records[record.id] == nil) == (change.name == .added), "\(change) does not fit the copy")
                if change.name == .removed, case .dialog(let call) = record { ends[call.callID, default: 0] += 1 }
            } else {
                isCurrent = change == .current
            }
            change.apply(to: &records)
            cursor = details.cursor ?? cursor
        }
        return sent != nil || stream.needsState
    }
}
