import BINMessages
import BINRelay
import BINReplica
import BINWire
import CReference
import Measuring

#if canImport(Darwin)
    import Darwin
#else
    import Glibc
#endif

/// Measures the speed and the memory of the contact store, and of a plain C table for comparison.
@main
struct ReplicaBenchmark {
    static let count = CommandLine.arguments.count > 1 ? Int(CommandLine.arguments[1]) ?? 1_000_000 : 1_000_000
    static let blockSize = 20_000

    static func main() throws {
        var replica = Replica(ReplicaConfiguration(release: Release(4, 0, 1), seed: 0x1234_5678_9ABC))
        var store = ContactsOfSwift(replica: replica)
        let ours = try fill { stream, from, to in store.apply(stream, from..<to) }
        report("Swift", ours)
        replica = store.replica
        print(
            "    contacts \(replica.contacts.count), AoRs \(replica.contacts.aorCount), reserved \(replica.contacts.reservedBytes / count) bytes per contact"
        )
        let byAoR = median(RecordedStream.aor) { store.find($0) }
        print("    median look-up: by AoR \(byAoR) ns")
        var snapshot: Replica? = store.replica
        let later = try RecordedStream(count..<(count + 1))
        print(
            "    first write after a snapshot \(time { store.apply(later, 0..<2) }) us, snapshot of \(snapshot?.contacts.count ?? 0) contacts"
        )
        snapshot = nil
        let refreshes = try RecordedStream(0..<blockSize, cseq: 18)
        let refreshing = cpu { store.apply(refreshes, 0..<refreshes.ends.count) }
        print("    \(Int(Double(blockSize) / refreshing)) refreshes of AoR and contact per second of processor time")
        let expiry = cpu { store.expire() }
        print(
            "    expiry of all: \(Int(expiry * 1e9 / Double(count))) ns per contact, remaining \(store.replica.contacts.count)"
        )
        let table = c_store_new(1 << 20)
        let theirs = try fill { stream, from, to in
            stream.bytes.withUnsafeBytes { bytes in
                for index in from..<to {
                    let start = index == 0 ? 0 : stream.ends[index - 1]
                    let packet = bytes.baseAddress?.advanced(by: start).assumingMemoryBound(to: CChar.self)
                    precondition(c_store_apply(table, packet, CInt(stream.ends[index] - start)) == 0)
                }
            }
        }
        report("plain C", theirs)
        note("apply contacts with their addresses of record", ours.processorSeconds / theirs.processorSeconds)
        note("memory of a contact", Double(ours.bytes) / Double(theirs.bytes))
        let found = median(RecordedStream.aor) { name in
            name.withCString { Int(c_store_has(table, $0, CInt(name.utf8.count))) }
        }
        print("    median look-up: by AoR \(found) ns")
        try measureRelay()
    }

    /// Measures a relay that translates refreshes of 100,000 contacts from 4.0.1 for a server of 3.4.18.
    private static func measureRelay() throws {
        let phones = 100_000
        var configuration = Relay.Configuration(cluster: 1, node: 9, seed: 0x1234_5678_9ABC)
        configuration.nodes = [1: Release(4, 0, 1), 2: Release(3, 4, 18)]
        var relay = Relay(configuration)
        let now = Instant(nanoseconds: 0, unixSeconds: 1_700_000_000)
        for id in [1, 2] as [Int32] { relay.reachabilityChanged(of: id, isReachable: true, at: now) }
        var producer = try ReplicationProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 1, destination: 9))
        var seconds = 0.0
        var sent = 0
        for cseq in [1, 2] as [Int32] {
            seconds = 0
            for start in stride(from: 0, to: phones, by: blockSize) {
                let packets = try (start..<(start + blockSize)).map { index in
                    var contact = Contact(
                        AddressOfRecord("user\(index)"), uri: "sip:user\(index)@192.0.2.17:5060;transport=udp",
                        expires: 1_700_003_600)
                    contact.callID = "0123456789abcdef-\(index)@192.0.2.17"
                    contact.userAgent = "Phone 1.2.3"
                    contact.received = "sip:198.51.100.7:40000"
                    contact.cseq = cseq
                    return try producer.update(contact)
                }
                seconds += cpu {
                    for packet in packets {
                        let bytes = packet.span.bytes
                        guard let header = try? PacketHeader(datagram: bytes, framing: .v2_3) else { continue }
                        relay.receive(bytes, header, from: 1, at: now)
                        while relay.nextPacket(for: 2, at: now) != nil { sent += 1 }
                        relay.actions.removeAll(keepingCapacity: true)
                    }
                }
            }
        }
        precondition(sent == 2 * phones)
        print("relay: \(Int(Double(phones) / seconds)) refreshes translated per second of processor time")
        print("    \(relay.replica.contacts.reservedBytes / phones) bytes per contact")
    }

    struct Result {
        var processorSeconds = 0.0
        var bytes = 0
    }

    /// Applies all contacts in blocks. The measured time does not include the creation of the blocks.
    static func fill(_ apply: (RecordedStream, Int, Int) -> Void) throws -> Result {
        var result = Result()
        let before = residentBytes()
        for start in stride(from: 0, to: count, by: blockSize) {
            let stream = try RecordedStream(start..<min(start + blockSize, count))
            result.processorSeconds += cpu { apply(stream, 0, stream.ends.count) }
        }
        result.bytes = residentBytes() - before
        return result
    }

    static func report(_ name: String, _ result: Result) {
        print(
            "\(name): \(Int(Double(count) / result.processorSeconds)) contacts with their AoRs per second of processor time, \(result.bytes / count) resident bytes per contact"
        )
    }

    static func cpu(_ body: () -> Void) -> Double {
        let before = now(CLOCK_PROCESS_CPUTIME_ID)
        body()
        return now(CLOCK_PROCESS_CPUTIME_ID) - before
    }

    static func time(_ body: () -> Void) -> Int {
        let before = now(CLOCK_MONOTONIC)
        body()
        return Int((now(CLOCK_MONOTONIC) - before) * 1e6)
    }

    static func now(_ clock: clockid_t) -> Double {
        var time = timespec()
        clock_gettime(clock, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    /// Returns the median time of a look-up in nanoseconds. The keys come from all parts of the table.
    static func median(_ key: (Int) -> String, _ find: (String) -> Int) -> Int {
        var nanoseconds: [Int] = []
        for step in 1...100_000 {
            let key = key(step * 7_654_321 % count)
            let before = now(CLOCK_MONOTONIC)
            precondition(find(key) > 0)
            nanoseconds.append(Int((now(CLOCK_MONOTONIC) - before) * 1e9))
        }
        return nanoseconds.sorted()[nanoseconds.count / 2]
    }

    static func residentBytes() -> Int {
        c_return_free_memory()
        guard let file = fopen("/proc/self/statm", "r") else { return 0 }
        defer { fclose(file) }
        var size = 0
        var resident = 0
        _ = withUnsafeMutablePointer(to: &size) { first in
            withUnsafeMutablePointer(to: &resident) { second in
                withVaList([first, second]) { vfscanf(file, "%ld %ld", $0) }
            }
        }
        return resident * Int(sysconf(Int32(_SC_PAGESIZE)))
    }
}

struct ContactsOfSwift {
    var replica: Replica
    var changes = ReplicaChanges()

    init(replica: Replica) { self.replica = replica }

    mutating func apply(_ stream: RecordedStream, _ range: Range<Int>) {
        let bytes = stream.bytes.span.bytes
        let time = ReplicaTime(seconds: 1_799_996_500)
        for index in range {
            let start = index == 0 ? 0 : stream.ends[index - 1]
            let packet = bytes.extracting(start..<stream.ends[index])
            guard let header = try? PacketHeader(parsing: packet, framing: .v2_3) else { continue }
            replica.apply(packet, header, from: 1, release: Release(4, 0, 1), at: time, into: &changes)
            if changes.changes.count > 1000 { changes.removeAll() }
        }
    }

    mutating func expire() {
        let end = ReplicaTime(seconds: 1_900_000_000)
        while !replica.advance(to: end, limit: 1000, into: &changes) { changes.removeAll() }
    }

    func find(_ aor: String) -> Int {
        guard let aor = replica.contacts.addressOfRecord(aor) else { return 0 }
        return replica.contacts.contacts(of: aor).count
    }
}
