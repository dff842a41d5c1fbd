/// Limits the share of the records of one kind that repairs remove within ten minutes (HE-17).
struct RemovalBudget: Sendable {
    /// Whether removals wait for the operator.
    var isStopped = false
    private var spent = 0
    private var start = Uptime.distantPast
    private var isLifted = false

    /// The number of removals that small clusters may have, whatever their share.
    private static let floor = 100
    private static let period: Int64 = 600_000

    /// Returns whether further removals keep to the limit. If not, all removals stop.
    /// - Parameters:
    ///   - remaining: the number of records that stay.
    ///   - share: the limit in percent.
    mutating func allows(_ count: Int, remaining: Int, share: Int, at uptime: Uptime) -> Bool {
        if uptime - start > Self.period {
            spent = 0
            start = uptime
            isLifted = false
        }
        let total = spent + count
        if !isLifted, total > Self.floor, total * 100 > share * (total + remaining) { isStopped = true }
        return !isStopped
    }

    mutating func spend() { spent += 1 }

    /// Notes a new record that the agent passes on. Records that come and go during a long partition then cost nothing.
    mutating func credit() { spent = max(spent - 1, 0) }

    /// Allows all removals for one period.
    mutating func lift(at uptime: Uptime) {
        start = uptime
        isLifted = true
        isStopped = false
    }
}
