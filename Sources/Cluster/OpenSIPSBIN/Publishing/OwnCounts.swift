package import BINMessages
import BINReplica
package import BINWire

/// A count that this node adds to those of the servers.
package enum OwnCount: Equatable, Sendable {
    case profile(ProfileCount)
    case pipe(PipeCount)

    init(profile: String, value: String?, count: Int) throws(ClusterError) {
        self = .profile(
            ProfileCount(profile: profile.withoutReplicationSuffix, value: value, count: try Self.number(count)))
    }

    init(pipe: String, count: Int, limit: Int, _ algorithm: PipeAlgorithm) throws(ClusterError) {
        guard algorithm != .none else { throw ClusterError(.refused, "a pipe needs an algorithm") }
        let (count, limit) = (try Self.number(count), try Self.number(limit))
        self = .pipe(PipeCount(name: pipe.withoutReplicationSuffix, algorithm: algorithm, limit: limit, count: count))
    }

    /// Servers add the counts of all nodes in 32 bits.
    private static let highest = 1_000_000_000

    private static func number(_ number: Int) throws(ClusterError) -> Int32 {
        if (0...highest).contains(number) { return Int32(number) }
        throw ClusterError(.refused, "\(number) is not a count or limit from 0 to 1,000,000,000")
    }

    var kind: ClusterRecord.Kind { if case .profile = self { .profile } else { .pipe } }

    var profile: String? { if case .profile(let count) = self { count.profile } else { nil } }

    var key: [String] {
        switch self {
        case .profile(let count): [count.profile, count.value ?? ""]
        case .pipe(let pipe): [pipe.name]
        }
    }

    var count: Int {
        switch self {
        case .profile(let count): Int(count.count)
        case .pipe(let pipe): Int(pipe.count)
        }
    }

    var isZero: Bool { count == 0 }

    func with(count: Int) -> OwnCount {
        let number = Int32(min(count, Self.highest))
        switch self {
        case .profile(var profile):
            profile.count = number
            return .profile(profile)
        case .pipe(var pipe):
            pipe.count = number
            return .pipe(pipe)
        }
    }

    /// The most bytes that the count takes in a packet.
    var size: Int { key.reduce(18) { $0 + $1.utf8.count } }
}

/// The counts that a node repeats, because servers forget them after ten seconds (DL-30, RL-15).
package struct OwnCounts: Sendable {
    /// The most packets in one round.
    static let packetLimit = 34 + separateRuns
    /// The most profiles whose counts get packets of their own.
    static let separateRuns = 8
    private static let packetSize = 32_000

    /// The counts, each with the number of rounds that have had it.
    private var entries: [[String]: (count: OwnCount, rounds: Int)] = [:]
    private var bytes = 0

    subscript(key: [String]) -> OwnCount? { entries[key]?.count }

    /// Returns why the count is not kept.
    mutating func set(_ count: OwnCount) -> ClusterError? {
        if entries[count.key] == nil {
            guard bytes + count.size <= 1_000_000 else {
                return ClusterError(.refused, "the counts of this node exceed 1 MB; set unused ones to 0")
            }
            bytes += count.size
        }
        entries[count.key] = (count, 0)
        return nil
    }

    /// Returns the counts to repeat now. A count of 0 is repeated a few times only.
    mutating func round() -> [OwnCount] {
        for (key, entry) in entries where entry.count.isZero {
            entries[key] = entry.rounds < 4 ? (entry.count, entry.rounds + 1) : nil
            if entries[key] == nil { bytes -= entry.count.size }
        }
        return entries.values.map(\.count)
    }

    /// Splits counts so that a profile which a server may not share takes no other one with it (DL-32).
    /// - Parameter isShared: whether the server is known to share a profile.
    static func runs(of counts: [OwnCount], isShared: (String) -> Bool) -> [[OwnCount]] {
        let doubtful = Set(counts.compactMap(\.profile)).filter { !isShared($0) }.sorted()
        let places = Dictionary(uniqueKeysWithValues: zip(doubtful, 0...))
        return Array(
            Dictionary(grouping: counts) { $0.profile.flatMap { places[$0] }.map { $0 % separateRuns } }.values)
    }

    package static func packets(of counts: [OwnCount], _ release: Release, _ routing: Routing) throws(ClusterError)
        -> [[UInt8]]
    {
        do {
            var producer = try ReplicationProducer(for: release, routing: routing)
            (producer.profileChunkSize, producer.pipeChunkSize) = (packetSize, packetSize)
            return try producer.profileCounts(
                counts.compactMap { if case .profile(let count) = $0 { count } else { nil } })
                + producer.pipeCounts(counts.compactMap { if case .pipe(let pipe) = $0 { pipe } else { nil } })
        } catch {
            throw ClusterError(.refused, "the count is refused: \(error)")
        }
    }
}
