/// Finds the differences between the own snapshot and that of a peer, page by page. It does no I/O.
package struct RowWalk: Sendable {
    private let own: RowSnapshot
    private let serial: Int32
    private let ages: (own: Int32, other: Int32)
    private let blur: Int32
    /// The groups that have yet to be compared, and the first id in them that has.
    private var groups: ArraySlice<Int>
    private var next: Int64 = 0
    private var received = 0
    /// The first differences, and the number of all.
    package private(set) var differences: [RowDifference] = []
    package private(set) var total = 0

    /// - Parameters:
    ///   - sums: those of the peer's snapshot, with the bits of the own one.
    ///   - ages: the seconds since each snapshot began.
    ///   - blur: the seconds that the snapshots have taken.
    package init(_ own: RowSnapshot, sums: [Int64], serial: Int32, ages: (own: Int32, other: Int32), blur: Int32)
        throws(AgentFault)
    {
        let ownSums = own.sums(bits: own.bits)
        guard sums.count == ownSums.count else { throw .malformed }
        groups = sums.indices.filter { sums[$0] != ownSums[$0] }[...]
        self.own = own
        self.serial = serial
        self.ages = ages
        self.blur = blur
    }

    private var askedGroups: [Int] { Array(groups.prefix(RowRequest.limits.groups)) }

    /// The next request; nil at the end.
    package var request: RowRequest? {
        groups.isEmpty ? nil : .page(serial: serial, groups: askedGroups, bits: own.bits, from: next)
    }

    /// Takes the answer to ``request``.
    package mutating func take(_ page: RowSnapshot) throws(AgentFault) {
        let asked = askedGroups
        received += page.rows.count
        guard received <= RowSnapshot.limit,
            page.page(of: asked, bits: own.bits, in: next ... .max).rows.count == page.rows.count
        else { throw .malformed }
        let last = page.rows.count < RowSnapshot.pageSize ? .max : page.rows.last?.id ?? .max
        let ownPage = own.page(of: asked, bits: own.bits, in: next...last, limit: .max)
        let found = RowDifference.all(between: ownPage, and: page, ages: ages, blur: blur)
        total += found.count
        differences += found.prefix(RowJudge.limit - differences.count)
        if last == .max {
            groups = groups.dropFirst(asked.count)
        } else {
            next = last + 1
            groups = groups.drop { [bits = own.bits] in $0 < RowSnapshot.group(of: last, bits: bits) }
        }
    }
}
