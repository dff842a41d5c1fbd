import BINWire

/// How the files of a capture relate to each other. Files are known by their index.
struct FileRelations {
    /// For each file, by how many nanoseconds its clock is ahead of the clock of file `reference`.
    private(set) var clocks: [(reference: Int, offset: Int64)]
    /// The files whose streams have the addresses and sequence numbers of an earlier file, but other bytes.
    private(set) var contradicting: Set<Int> = []
    /// For each file, the first file with which it shares a connection or, at the same time, a host; directly or through others.
    private(set) var families: [Int]

    /// The time by which files without BIN packets may lie outside of the others of their family, in nanoseconds.
    private static let margin: Int64 = 10_000_000_000

    /// After a longer pause between two files, in nanoseconds, equal addresses and ports are another connection.
    private static let longestPause: Int64 = 120_000_000_000

    init(_ surveys: [FileSurvey]) {
        clocks = surveys.indices.map { ($0, 0) }
        families = Array(surveys.indices)
        var streams: [Fingerprint: Fingerprint] = [:]
        for (index, survey) in surveys.enumerated() {
            if survey.writtenStreams.contains(where: { streams[$0.key] ?? $0.value != $0.value }) {
                contradicting.insert(index)
            } else {
                streams.merge(survey.writtenStreams) { first, _ in first }
            }
        }
        let files = surveys.indices.filter { !contradicting.contains($0) }
        compareClocks(files, surveys)
        findFamilies(files, surveys)
    }

    /// Returns the corrected times of the first and the last frame of a file.
    func times(of file: Int, _ surveys: [FileSurvey]) -> (first: CaptureTime, last: CaptureTime)? {
        let offset = clocks[file].offset
        return surveys[file].times.map { ($0.first.earlier(by: offset), $0.last.earlier(by: offset)) }
    }

    private mutating func findFamilies(_ files: [Int], _ surveys: [FileSurvey]) {
        let dated = files.compactMap { file in times(of: file, surveys).map { (file: file, times: $0) } }
        var owners: [Fingerprint: (file: Int, last: CaptureTime)] = [:]
        for (file, times) in dated.sorted(by: { $0.times < $1.times }) {
            for connection in surveys[file].connections {
                let other = owners[connection]
                if let other, times.first.nanoseconds(since: other.last) <= Self.longestPause { join(file, other.file) }
                owners[connection] = (file, Swift.max(times.last, other?.last ?? times.last))
            }
        }
        var periods: [Int: (first: CaptureTime, last: CaptureTime)] = [:]
        var hosts: [Int: Set<IPAddress>] = [:]
        for (file, times) in dated {
            let family = root(of: file)
            let known = periods[family] ?? times
            periods[family] = (Swift.min(known.first, times.first), Swift.max(known.last, times.last))
            hosts[family, default: []].formUnion(surveys[file].hosts)
        }
        // Attempts to connect come shortly before or after the packets of their cluster.
        let withBIN = Set(files.filter { surveys[$0].hasBIN }.map { root(of: $0) })
        for (family, period) in periods where !withBIN.contains(family) {
            periods[family] = (period.first.earlier(by: Self.margin), period.last.earlier(by: -Self.margin))
        }
        var latest: [IPAddress: (family: Int, last: CaptureTime)] = [:]
        for (family, period) in periods.sorted(by: { $0.value.first < $1.value.first }) {
            for host in hosts[family] ?? [] {
                if let other = latest[host], period.first <= other.last {
                    join(family, other.family)
                    if period.last <= other.last { continue }
                }
                latest[host] = (family, period.last)
            }
        }
        for file in files { families[file] = root(of: file) }
    }

    private mutating func join(_ file: Int, _ other: Int) {
        let (one, two) = (root(of: file), root(of: other))
        families[Swift.max(one, two)] = Swift.min(one, two)
    }

    private mutating func root(of file: Int) -> Int {
        var file = file
        while families[file] != file {
            families[file] = families[families[file]]
            file = families[file]
        }
        return file
    }

    /// Finds the differences of clocks from the times of common frames. As in NTP, the delays of two directions cancel out.
    private mutating func compareClocks(_ files: [Int], _ surveys: [FileSurvey]) {
        var firstSeen: [Fingerprint: (file: Int, time: CaptureTime)] = [:]
        var neighbours = [[(file: Int, offset: Int64)]](repeating: [], count: surveys.count)
        for file in files {
            var differences: [Int: [IPAddress: [Int64]]] = [:]
            for (frame, (time, source)) in surveys[file].samples {
                if let first = firstSeen[frame] {
                    differences[first.file, default: [:]][source, default: []].append(
                        time.nanoseconds(since: first.time))
                } else {
                    firstSeen[frame] = (file, time)
                }
            }
            for (other, values) in differences.sorted(by: { $0.key < $1.key }) {
                // A single frame may be a retransmission, so it counts only if no sender has more.
                let enough = Swift.min(3, values.values.map(\.count).max() ?? 0)
                let medians = values.values.filter { $0.count >= enough }.map { $0.sorted()[$0.count / 2] }
                let offset = Swift.max(Int64((Int128(medians.min() ?? 0) + Int128(medians.max() ?? 0)) / 2), -.max)
                neighbours[other].append((file, offset))
                neighbours[file].append((other, -offset))
            }
        }
        var visited: Set<Int> = []
        for reference in files where visited.insert(reference).inserted {
            var queue = [reference][...]
            while let file = queue.popFirst() {
                for (other, offset) in neighbours[file] where visited.insert(other).inserted {
                    clocks[other] = (reference, Int64(clamping: Int128(clocks[file].offset) + Int128(offset)))
                    queue.append(other)
                }
            }
        }
    }
}
