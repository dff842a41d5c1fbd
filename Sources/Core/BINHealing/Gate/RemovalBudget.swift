/// Limits the share of the contacts that repairs remove within ten minutes (HE-17).
struct RemovalBudget: Sendable {
    /// The share in percent.
    let share: Int
    private var spent = 0
    private var start: Int64 = 0
    private var isLifted = false

    /// The number of removals that small clusters may have, whatever their share.
    private static let floor = 100
    private static let period: Int64 = 600_000

    init(share: Int) { self.share = share }

    /// Returns whether further removals keep to the limit.
    /// - Parameter remaining: the number of contacts that stay.
    mutating func allows(_ count: Int, remaining: Int, at uptime: Int64) -> Bool {
        if uptime - start > Self.period { (spent, start, isLifted) = (0, uptime, false) }
        let total = spent + count
        return isLifted || total <= Self.floor || total * 100 <= share * (total + remaining)
    }

    mutating func spend() { spent += 1 }

    /// Notes a new phone that the agent passes on. Phones that come and go during a long split then cost nothing.
    mutating func credit() { spent = max(spent - 1, 0) }

    /// Allows all removals for one period.
    mutating func lift(at uptime: Int64) { (start, isLifted) = (uptime, true) }
}
