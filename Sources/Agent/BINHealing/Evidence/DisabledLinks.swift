/// The periods in which an operator had disabled the link between the own server and a peer, at either end (HE-49).
struct DisabledLinks: Hashable, Sendable {
    typealias Period = ClosedRange<ClusterTime>

    /// The periods of each peer, in their order and without overlaps.
    private(set) var periods: [Int32: [Period]] = [:]
    /// The peers whose link is disabled now.
    var now: Set<Int32> = []

    /// The largest number of periods per peer. The oldest two become one.
    static let limit = 8

    mutating func add(_ period: Period, for peer: Int32) {
        let known = periods[peer] ?? []
        let joined = known.filter(period.overlaps).reduce(period, Self.span)
        var all = (known.filter { !period.overlaps($0) } + [joined]).sorted { $0.lowerBound < $1.lowerBound }
        if all.count > Self.limit { all.replaceSubrange(0...1, with: [Self.span(all[0], all[1])]) }
        periods[peer] = all
    }

    private static func span(_ one: Period, _ other: Period) -> Period {
        min(one.lowerBound, other.lowerBound)...max(one.upperBound, other.upperBound)
    }

    /// Returns whether the link to a peer is disabled now, or was so at some time of a period.
    /// - Parameter peer: 0 for an unknown node, which may be behind any link.
    func hide(_ period: Period, of peer: Int32) -> Bool {
        let peers = peer == 0 ? now.union(periods.keys) : [peer]
        return peers.contains { now.contains($0) || periods[$0, default: []].contains(where: period.overlaps) }
    }

    /// Lets the periods also cover the times to which a correction of the clock moves their changes.
    mutating func correct(by step: ClusterClock.Step) {
        periods = periods.mapValues {
            $0.map { period in
                var end = period.upperBound
                step.correct(&end)
                return period.lowerBound...end
            }
        }
    }
}

extension DisabledLinks {
    /// The periods as the file of the log has them, such as `2:1000:5000 3:0:70`.
    var text: String {
        periods.sorted { $0.key < $1.key }
            .flatMap { peer, periods in periods.map { "\(peer):\($0.lowerBound):\($0.upperBound)" } }
            .joined(separator: " ")
    }

    /// Returns nil if a period cannot be read.
    init?(text: String) {
        self.init()
        for word in text.split(separator: " ") {
            let numbers = word.split(separator: ":").map { Int64($0) ?? -1 }
            guard numbers.count == 3, numbers.allSatisfy(LedgerEntry.numbers.contains), numbers[1] <= numbers[2],
                let peer = Int32(exactly: numbers[0])
            else { return nil }
            add(numbers[1]...numbers[2], for: peer)
        }
    }
}
