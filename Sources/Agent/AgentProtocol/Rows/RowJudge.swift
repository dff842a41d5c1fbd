package import ManagementProtocol

/// A row that is not the same in two snapshots.
package struct RowDifference: Equatable, Sendable {
    package let id: Int64
    /// The hashes of the values; nil where the row is missing.
    package let own: Int32?
    package let other: Int32?

    /// The seconds by which the ends of one row can differ on two servers. They count whole seconds, and get the row at different times.
    private static let tolerance: Int64 = 5

    package var isMissing: Bool { own == nil || other == nil }

    package init(id: Int64, own: Int32?, other: Int32?) {
        self.id = id
        self.own = own
        self.other = other
    }

    /// Returns the rows of two pages whose difference neither an expiry nor `cache_add` explains.
    /// - Parameters:
    ///   - ages: the seconds since each snapshot began.
    ///   - blur: the seconds that the snapshots have taken.
    package static func all(
        between own: RowSnapshot, and other: RowSnapshot, ages: (own: Int32, other: Int32), blur: Int32
    ) -> [RowDifference] {
        func left(_ row: SharedRow?, _ age: Int32) -> Int64? {
            row.map { $0.lifetime == SharedRow.endless ? 1 << 40 : Int64($0.lifetime) - Int64(age) }
        }
        return Set((own.rows + other.rows).map(\.id)).sorted().compactMap { id in
            let first = own[id]
            let second = other[id]
            let lifetimes = [left(first, ages.own), left(second, ages.other)].compactMap(\.self)
            guard first?.value != second?.value, lifetimes.allSatisfy({ $0 > tolerance }) else { return nil }
            if let first, let second, first.isNumber, second.isNumber {
                // `cache_add` keeps the end of a key, and only a store sets it.
                let isStoreLost =
                    abs(lifetimes[0] - lifetimes[1]) > tolerance + Int64(blur)
                    || own.overwritten[id]?.contains(second.value) == true
                    || other.overwritten[id]?.contains(first.value) == true
                guard isStoreLost else { return nil }
            }
            return RowDifference(id: id, own: first?.value, other: second?.value)
        }
    }
}

/// Decides which differences from one peer last. It does no I/O.
///
/// A difference counts if no recent change explains it, and if later snapshots of both servers show it again.
package struct RowJudge: Sendable {
    private struct Suspect {
        var difference: RowDifference
        var name: String?
        /// The time from which on a snapshot confirms the difference.
        let confirmedAt: Duration
        var isConfirmed = false
    }

    private var suspects: [Int64: Suspect] = [:]
    /// Why the latest snapshots prove nothing, as a phrase after "because"; nil if they do.
    private var doubt: String? = "the agents are comparing them"
    /// Whether the next snapshots only decide about the present suspects. Otherwise a busy server would always have some.
    private var isConfirming = false
    private var count = 0

    /// The time for which a difference must last.
    package static let patience = Duration.seconds(3)
    /// The largest number of differences that are followed.
    package static let limit = 20_000

    package init() {}

    /// The rows whose names are needed.
    package var wanted: Set<Int64> { Set(suspects.keys) }
    package var differs: Bool { suspects.values.contains(where: \.isConfirmed) }
    /// Whether the latest comparison has left the result open. A suspect that has expired goes long before its time.
    package var isOpen: Bool { doubt != nil }
    package var isEqual: Bool { doubt == nil && suspects.isEmpty }
    /// The time at which the next suspect can be confirmed; nil without suspects, or after a confirmed difference.
    package var nextConfirmation: Duration? { differs ? nil : suspects.values.map(\.confirmedAt).min() }

    /// Call this when changes may have been lost.
    package mutating func noteDoubt(_ reason: String) {
        doubt = reason
        isConfirming = false
    }

    /// Takes the result of a comparison.
    /// - Parameters:
    ///   - differences: at most ``limit`` of them, with what all agents know of their rows.
    ///   - total: their number with those that were left out.
    ///   - period: from the start of the earlier snapshot to the present.
    ///   - cleaning: the time for which a server may list a row that has expired.
    package mutating func note(
        _ differences: [(RowDifference, RowHistory)], of total: Int, in period: ClosedRange<Duration>,
        cleaning: Duration
    ) {
        let former = exchange(&suspects, with: [:])
        for (difference, history) in differences {
            let isExplained = history.change >= (difference.isMissing ? .presence : .value)
            guard !isExplained, cleaning == .zero || history.hasExpired != true else { continue }
            let known = former[difference.id].flatMap { Self.continues(difference, $0.difference) ? $0 : nil }
            guard known != nil || !isConfirming else { continue }
            let wait = Self.patience + (history.hasExpired == nil ? cleaning : .zero)
            var suspect = known ?? Suspect(difference: difference, confirmedAt: period.upperBound + wait)
            suspect.difference = difference
            suspect.name = history.name ?? suspect.name
            suspect.isConfirmed = period.lowerBound >= suspect.confirmedAt
            suspects[difference.id] = suspect
        }
        count = suspects.values.count(where: \.isConfirmed) + total - differences.count
        isConfirming = nextConfirmation != nil
        if !suspects.isEmpty {
            // The end of one difference proves nothing while others wait.
            if differs { doubt = "the agents are confirming a difference" }
        } else {
            doubt = total > differences.count ? "they change faster than the agents can compare them" : nil
        }
    }

    /// A key that one server lacks can change on the other one all the time.
    private static func continues(_ new: RowDifference, _ old: RowDifference) -> Bool {
        new == old || new.own == nil && old.own == nil || new.other == nil && old.other == nil
    }

    /// - Parameter describe: returns the state of a row by the hash of its value, if both servers have it.
    package func outcome(describe: (Int32) -> String) -> RowVerdict.Outcome {
        let rows = suspects.values.filter(\.isConfirmed).sorted { $0.difference.id < $1.difference.id }
        guard !rows.isEmpty else { return doubt.map(RowVerdict.Outcome.open) ?? .equal }
        let examples = rows.prefix(RowVerdict.exampleLimit).map { suspect in
            let difference = suspect.difference
            func state(_ value: Int32?) -> String {
                value.map { difference.isMissing ? "present" : describe($0) } ?? "missing"
            }
            return RowVerdict.Row(
                name: suspect.name ?? "#" + String(difference.id, radix: 16), own: state(difference.own),
                other: state(difference.other))
        }
        return .different(examples, count: count)
    }
}
