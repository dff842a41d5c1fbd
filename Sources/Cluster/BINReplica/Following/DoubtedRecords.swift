/// The addresses of record whose changes may have overtaken each other. One read checks them all.
struct DoubtedRecords: Sendable {
    /// The shortest time between two checks.
    private static let pause = Duration.seconds(10)
    private static let limit = 10_000

    /// The arrival of the latest doubtful change, by the name of its AoR.
    private var arrivals: [[UInt8]: Duration] = [:]
    private var checkNotBefore = Duration.zero

    var isEmpty: Bool { arrivals.isEmpty }

    func contains(_ name: [UInt8]) -> Bool { arrivals[name] != nil }

    func needsCheck(at now: Duration) -> Bool { !arrivals.isEmpty && now >= checkNotBefore }

    /// Returns false if there are too many.
    mutating func insert(_ name: [UInt8], at now: Duration) -> Bool {
        guard arrivals.count < Self.limit else { return false }
        arrivals[name] = now
        return true
    }

    /// Ends the doubts that a complete read has settled. Checks take at most a twentieth of a donor's time.
    mutating func noteRead(from start: Duration, to end: Duration, isCheck: Bool) {
        arrivals = arrivals.filter { $0.value >= start - Recovery.calm / 2 }
        if isCheck { checkNotBefore = end + max(Self.pause, (end - start) * 20) }
    }
}
