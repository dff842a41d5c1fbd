/// The facts about its running server that an agent adds to each page (HE-35).
package struct Testimony: Hashable, Sendable {
    /// The latest gaps that the agent knows of in any log.
    package var gaps = LogGaps()
    /// The kinds of which the server gives snapshots at present.
    package var checks: [RecordVersion.Kind: SnapshotCheck] = [:]
    /// For each sharing tag, the latest period in which it was active on the server. That of an active tag ends now.
    package var tenures: [String: ClosedRange<ClusterTime>] = [:]
    /// Whether the host has each address on which the server listens; nil if that is unknown.
    package var hasAddresses: Bool?
    /// The milliseconds since the start of the server; 0 if they are unknown.
    package var serverAge: Int64 = 0
    /// Whether the agent writes its repairs. Otherwise it only reports them.
    package var writes = true
    /// Whether it writes the orders of operators even then. An agent of 1.0.0 does not.
    package var obeys = false
    /// Whether the agent answers claims about its server (HE-50). An agent before 1.0.0 does not, and its log is not read.
    package var answers = false
    /// The time of the latest repair that did more than pass on a fresh change.
    package var correctedAt: ClusterTime = 0
    /// The latest period in which no packet of the server got to the server of the reader.
    package var outage: ClosedRange<ClusterTime>?
    /// The periods in which an operator had disabled the link to the server of the reader.
    package var disabled: [ClosedRange<ClusterTime>] = []
    /// The kinds that the server shares, and that the log leaves out.
    package var unlogged: Set<RecordVersion.Kind> = []

    package static let disabledLimit = DisabledLinks.limit

    package init() {}
}

/// The result of the latest snapshot of one kind: the server holds each earlier live entry, apart from those in ``lacks``.
package struct SnapshotCheck: Hashable, Sendable {
    /// The time up to which the entries were compared.
    package var time: ClusterTime = 0
    /// The time up to which the server can have changed without a log. The result counts once ``time`` has reached it.
    package var needed: ClusterTime = 0
    /// For each origin, the times of the entries that the server may lack. The origin 0 stands for all.
    package var lacks: [Int32: ClosedRange<ClusterTime>] = [:]

    package static let originLimit = 9

    package init() {}

    func mayLack(_ entry: LedgerEntry) -> Bool {
        lacks[entry.origin]?.contains(entry.time) == true || lacks[0]?.contains(entry.time) == true
    }

    mutating func noteLack(of entry: LedgerEntry) {
        let origin = lacks[entry.origin] != nil || lacks.count < Self.originLimit - 1 ? entry.origin : 0
        let known = lacks[origin] ?? entry.time...entry.time
        lacks[origin] = min(known.lowerBound, entry.time)...max(known.upperBound, entry.time)
    }
}

extension LedgerPage {
    /// Returns whether a sharing tag is active on the server.
    func owns(_ tag: String) -> Bool { testimony.tenures[tag]?.upperBound == now }

    /// Returns nil if the server gives no snapshots of a kind.
    func check(of kind: RecordVersion.Kind) -> SnapshotCheck? { testimony.checks[kind] }
}
