import BINMessages
import BINReplica
import BINWire

extension FuzzProperty {
    /// Under any cuts, resets, restarts, delays, failed reads and pauses, a dictionary that only applies the stream equals the
    /// state of the server whenever the stream says so, apart from the AoRs that the follower names as in doubt. Once things
    /// are calm, it says so, and has no doubt.
    static let follower = FuzzProperty("follower", largestInput: 400, inputs: FollowerInputs()) {
        input throws(Violation) in
        var bench = FollowerBench()
        for byte in input.array { try bench.step(byte) }
        try bench.settle()
    }
}

private struct FollowerInputs: FuzzInputs {
    func generate(_ random: inout SeededRandom) -> [UInt8] { random.bytes(150) }

    func mutate(_ input: [UInt8], _ random: inout SeededRandom, plain: ([UInt8]) -> [UInt8]) -> [UInt8] { plain(input) }

    func seeds(of packet: [UInt8], _ origin: SeedOrigin) -> [[UInt8]] { [] }
}

/// A server whose records are a plain dictionary, a follower of it, and a reader.
private struct FollowerBench {
    private static let routing = Routing(cluster: 1, source: 1, destination: 9)
    private static let kinds: [ClusterRecord.Kind] = [.contact, .dialog, .profile]

    private var contacts: [Int: Contact] = [:]
    private var calls: [Int: Int32] = [:]
    private var counts: [Int: Int32] = [:]
    private var release = Release(3, 4, 18)
    private var number: Int32 = 0
    private var seconds: UInt64 = 1_790_000_000
    private var isCut = false
    /// The sum of the follower's suspensions, in seconds.
    private var suspended: UInt64 = 0
    /// The changes of node 2 that are on their way. Later ones of node 1 overtake them.
    private var delayed: [(packet: [UInt8], kind: ClusterRecord.Kind)] = []
    private var isAtNode2 = false
    /// The contacts that were registered with two Call-IDs in their latest second. Either one is right.
    private var twins: Set<String> = []
    private var latest: [Int: (second: UInt64, callID: String)] = [:]
    /// Whether a check may have run.
    private var hadDoubt = false
    /// The answers of the server that are still on their way.
    private var answers: [ClusterRecord.Kind: [[UInt8]]] = [:]

    private var follower = Follower(ReplicaConfiguration(release: .newest, seed: 1))
    private let reader: Int
    private var copy: [ClusterRecord.ID: ClusterRecord] = [:]
    private var isCurrent = false
    /// A follower of the reader's stream, as a mirror beside an agent is.
    private var second = Follower(relayedWithSeed: 2)
    private var relay = RelayedChanges()

    init() {
        second.follow(Self.kinds)
        follower.queueLimit = 1500
        reader = follower.addReader(of: Self.kinds, isDetailed: true)
        tick()
    }

    mutating func step(_ byte: UInt8) throws(Violation) {
        let choice = Int(byte >> 4)
        let slot = choice % 4
        number += 1
        isAtNode2 = choice & 4 != 0
        switch byte & 15 {
        case 0, 1, 2: register(slot, choice)
        case 3:
            guard let contact = contacts.removeValue(forKey: slot) else { return }
            send(.contact) { [try $0.delete(contact.key)] }
            if contacts[slot ^ 1] == nil { send(.contact) { [try $0.delete(contact.aor)] } }
        case 4:
            let (state, texts) = Self.dialog(calls[slot] ?? number)
            calls[slot] = calls[slot] == nil ? number : nil
            let begins = calls[slot] != nil
            send(.dialog) {
                [
                    try begins
                        ? $0.update(state, texts: texts, variables: [], profiles: []) : $0.delete(state, texts: texts)
                ]
            }
        case 5:
            counts[slot] = choice < 6 ? nil : number
            sendCount(slot)
        case 6 where choice == 15: try suspend()
        case 6: disturb(choice)
        case 7, 8, 9, 10: tick()
        case 11, 12: answer(fails: choice == 0)
        case 13: isCut = false
        default: try read(batches: choice)
        }
    }

    mutating func settle() throws(Violation) {
        isCut = false
        deliverDelayed()
        for _ in 0..<2000 where follower.gap(in: Self.kinds) != nil || !doubted.isEmpty {
            tick()
            answer(fails: false)
        }
        try read(batches: 100)
        try require(isCurrent, "the stream stays stale")
        try require(doubted.isEmpty, "a doubt stays")
    }

    private static func aor(_ slot: Int) -> AddressOfRecord {
        AddressOfRecord(String(wire: [0x61, 0xE8 + UInt8(slot / 2)]))
    }

    private var doubted: [[UInt8]] {
        [0, 2].map(Self.aor).filter { follower.doubt(about: $0) != nil }.map(\.name.wireBytes)
    }

    private mutating func register(_ slot: Int, _ choice: Int) {
        var contact = Contact(Self.aor(slot), uri: "sip:\(slot)@192.0.2.1", expires: seconds + (choice < 8 ? 3 : 900))
        contact.callID = choice % 3 == 0 ? "\(number)" : contacts[slot]?.callID ?? "\(number)"
        (contact.cseq, contact.lastModified) = (number, seconds)
        let former = latest.updateValue((seconds, contact.callID), forKey: slot)
        if former?.second != seconds {
            twins.remove(contact.uri)
        } else if former?.callID != contact.callID {
            twins.insert(contact.uri)
        }
        let isNew = contacts.updateValue(contact, forKey: slot) == nil
        send(.contact) { [try isNew ? $0.insert(contact) : $0.update(contact)] }
    }

    private static func dialog(_ number: Int32) -> (DialogState, [UInt8]) {
        var (state, texts) = (DialogState(), TextArena())
        (state.callID, state.hashID, state.state) = (texts.add("call"), number, 4)
        return (state, texts.bytes)
    }

    private mutating func sendCount(_ slot: Int) {
        let count = ProfileCount(profile: "p", value: String(wire: [0xF0 + UInt8(slot)]), count: counts[slot] ?? 0)
        send(.profile) { try $0.profileCounts([count]) }
    }

    private mutating func suspend() throws(Violation) {
        suspended += 4
        follower.checkForPause(at: .seconds(seconds + suspended))
        try read(batches: 100)
        try require(!isCurrent && follower.gap(in: Self.kinds) != nil, "the copy is current right after a suspension")
    }

    private mutating func disturb(_ choice: Int) {
        guard choice < 10 else { return }
        deliverDelayed()
        isCut = choice < 5
        if choice % 5 == 0 {
            (contacts, calls, counts, release) = ([:], [:], [:], choice == 0 ? .newest : Release(3, 4, 18))
            for node: Int32 in [1, 2] { follower.releases.forget(node) }
        }
        follower.note(ClusterGap("a fault"))
    }

    private mutating func send(_ kind: ClusterRecord.Kind, _ make: (inout ReplicationProducer) throws -> [[UInt8]]) {
        guard !isCut else { return follower.note(ClusterGap("a cut")) }
        guard var producer = try? ReplicationProducer(for: release, routing: Self.routing) else { return }
        for packet in (try? make(&producer)) ?? [] {
            if isAtNode2, kind != .profile { delayed.append((packet, kind)) } else { deliver(packet, kind, from: 1) }
        }
    }

    private mutating func deliver(_ packet: [UInt8], _ kind: ClusterRecord.Kind, from node: Int32) {
        guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { return }
        follower.receive(packet.span.bytes, header, of: kind, from: node)
        hadDoubt = hadDoubt || !doubted.isEmpty
    }

    private mutating func deliverDelayed() {
        for (packet, kind) in exchange(&delayed, with: []) { deliver(packet, kind, from: 2) }
    }

    private mutating func tick() {
        deliverDelayed()
        for slot in counts.keys.sorted() { sendCount(slot) }
        seconds += 1
        contacts = contacts.filter { $0.value.isValid(at: seconds) }
        if isCut { follower.note(ClusterGap("a cut")) }
        follower.checkForPause(at: .seconds(seconds + suspended), isTick: true)
        follower.advance(to: ReplicaTime(seconds: seconds), uptime: .seconds(seconds - 1_790_000_000))
        for kind in follower.due {
            follower.beginReading(kind)
            if kind.subject == nil { follower.endReading(kind) } else { answers[kind] = try? sync(kind) }
        }
    }

    private func sync(_ kind: ClusterRecord.Kind) throws -> [[UInt8]] {
        var contents = try ChunkContents(for: release)
        let version = kind == .contact ? contents.contactVersion : contents.dialogVersion
        var packer = try SyncPacker(kind.capability, dataVersion: version ?? 0, for: release, routing: Self.routing)
        var packets: [[UInt8]] = []
        for slot in 0..<4 {
            if kind == .contact, let contact = contacts[slot] {
                try packer.add(contents.content(of: contact)) { packets.append($0.array) }
            } else if kind == .dialog, let (state, texts) = calls[slot].map(Self.dialog) {
                try packer.add(contents.content(of: state, texts: texts, variables: [], profiles: [])) {
                    packets.append($0.array)
                }
            }
        }
        try packer.end { packets.append($0.array) }
        return packets
    }

    private mutating func answer(fails: Bool) {
        for kind in Self.kinds {
            guard let packets = answers.removeValue(forKey: kind) else { continue }
            for packet in packets where !fails {
                guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { continue }
                follower.read(packet.span.bytes, header, of: kind, from: 1)
            }
            follower.endReading(kind, failure: fails ? ClusterGap("no answer") : nil)
        }
    }

    private mutating func read(batches: Int) throws(Violation) {
        for _ in 0..<batches {
            switch follower.take(for: reader) {
            case .changes(let changes, let details): try apply(changes, details)
            case .difference(var difference):
                try require(!isCurrent || hadDoubt, "a difference came without a warning")
                while let changes = difference.next() { try apply(changes, difference.details) }
            case nil:
                return try require(
                    !isCurrent || !delayed.isEmpty || copied == served, "the copy \(copied) is not \(served)")
            }
        }
    }

    private mutating func apply(_ changes: [ClusterChange], _ details: [ChangeDetails]) throws(Violation) {
        try require(changes.count == details.count, "\(changes.count) changes have \(details.count) details")
        for (change, details) in zip(changes, details) {
            if case .updated(let record) = change, record.kind.subject != nil {
                try require(details.previous == copy[record.id], "\(change) has a wrong previous value")
            }
            if let record = change.record {
                try require((copy[record.id] == nil) == (change.name == .added), "\(change) does not fit the copy")
            } else {
                isCurrent = change == .current
            }
            change.apply(to: &copy)
            relay.pass(change, wasFound: details.wasFound, to: &second)
        }
        try require((second.gap(in: Self.kinds) == nil) == isCurrent, "the relayed copy has another currency")
        guard isCurrent else { return }
        var relayed: [ClusterRecord.ID: ClusterRecord] = [:]
        var all = ReplicaDifference(from: Replica(second.replica.configuration), to: second.replica, of: Self.kinds)
        while let changes = all.next() { for change in changes { change.apply(to: &relayed) } }
        try require(lines(of: relayed) == copied, "the relayed copy \(lines(of: relayed)) is not \(copied)")
    }

    private func line(_ contact: Contact) -> String? {
        guard !doubted.contains(contact.aor.name.wireBytes) else { return nil }
        let call = twins.contains(contact.uri) ? "" : "\(contact.callID) \(contact.cseq)"
        return "\(contact.aor.name.wireBytes) \(contact.uri) \(call) \(contact.expires)"
    }

    private var served: [String] {
        let counted: [String] = counts.map { "[\(0xF0 + $0)] \($1)" }
        return (contacts.values.compactMap(line) + calls.values.map { "call \($0)" } + counted).sorted()
    }

    private var copied: [String] { lines(of: copy) }

    private func lines(of copy: [ClusterRecord.ID: ClusterRecord]) -> [String] {
        copy.values.compactMap { record -> String? in
            switch record {
            case .contact(let contact): line(contact)
            case .dialog(let dialog): "call \(dialog.state.hashID)"
            case .profile(let count): count.total == 0 ? nil : "\(count.value?.wireBytes ?? []) \(count.total)"
            case .pipe: "pipe"
            }
        }.sorted()
    }
}
