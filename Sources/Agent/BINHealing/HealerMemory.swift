/// The values of a ``Healer`` that outlive its process, apart from the entries (HE-11).
package struct HealerMemory: Hashable, Sendable {
    /// The common clock and the Unix time up to which the saved log is complete.
    var clock: ClusterTime = 0
    var unixSeconds: Int64 = 0
    /// The latest time on the common clock.
    var latestClock: ClusterTime = 0
    var serverStart: String?
    var restartedAt: ClusterTime = 0
    var blindUntil: ClusterTime = 0
    /// The peers that have been out of reach since before the latest snapshot of the contacts.
    var absentPeers: Set<Int32> = []
    var knewAllPeers = false
    /// The kinds whose removals have stopped at their limit.
    var stopped: [RecordVersion.Kind] = []
    /// The end of the latest blind gap in any log.
    private var anyBlindUntil: ClusterTime = 0
    private var contactsCheckedAt: ClusterTime = 0
    private var dialogsCheckedAt: ClusterTime = 0
    private var disturbedSince: ClusterTime?
    /// The time from which the clock may be behind, because no peer has shown the common one; nil after one has.
    private var aloneSince: ClusterTime?
    private var registrar = RegistrarHabits()
    private var disabledLinks = DisabledLinks()

    package init() {}

    /// - Parameter isPartial: whether the file lacks entries.
    init(_ evidence: Evidence, stopped: [RecordVersion.Kind], isPartial: Bool) {
        let complete = evidence.own.unloggedSince ?? evidence.clock.heardUntil
        clock = complete.time
        unixSeconds = complete.unixSeconds
        latestClock = evidence.now
        serverStart = evidence.own.serverStart
        restartedAt = min(evidence.own.restartedAt, Self.latest)
        blindUntil = min(evidence.own.blindUntil, Self.latest)
        anyBlindUntil = min(evidence.gaps.blind, Self.latest)
        contactsCheckedAt = evidence.checkedAt(.contact)
        dialogsCheckedAt = evidence.checkedAt(.dialog)
        disturbedSince = evidence.disturbance?.lowerBound
        knewAllPeers = evidence.peers.knewAll
        self.stopped = stopped
        disabledLinks = evidence.disabledLinks
        disabledLinks.now = []
        aloneSince = evidence.clock.provisionalSince
        for (node, peer) in evidence.peers.all {
            if peer.reachedUntil <= contactsCheckedAt { absentPeers.insert(node) }
            if peer.page != nil { aloneSince = nil }
        }
        registrar.sendsContacts = evidence.registrar.sendsContacts
        registrar.hasBeenRead = evidence.registrar.hasBeenRead && !isPartial
    }

    func restore(_ evidence: inout Evidence, downtime: Int64?) {
        // After a boot, only the wall clock tells the downtime. The estimate is low, because the common clock never goes back.
        let seconds = min(max(evidence.clock.unixSeconds - unixSeconds - 2, 0), Periods.retention / 1000)
        let estimate = seconds * 1000 < Periods.retention ? max(clock + seconds * 1000 - latestClock, 0) : 0
        let start = min(latestClock + (downtime ?? estimate) + 1, Self.latest)
        evidence.clock.resume(at: start, provisionalSince: downtime == nil ? start : aloneSince ?? start)
        evidence.own = OwnLog(self)
        evidence.peers = PeerLogs(self)
        evidence.gaps = LogGaps(latest: start, blind: min(anyBlindUntil, start))
        evidence.registrar = registrar
        evidence.disabledLinks = disabledLinks
        evidence.disturbance = disturbedSince.map { $0...$0 }
        evidence.checks[.contact, default: SnapshotCheck()].time = min(contactsCheckedAt, latestClock)
        evidence.checks[.dialog, default: SnapshotCheck()].time = min(dialogsCheckedAt, latestClock)
    }

    private static let latest = LedgerEntry.numbers.upperBound - 1

    var isPlausible: Bool {
        let numbers = [Self.numbers, Self.addedNumbers].flatMap(\.values).map { self[keyPath: $0] }
        return (numbers + [disturbedSince ?? 0, aloneSince ?? 0]).allSatisfy(LedgerEntry.numbers.contains)
    }

    /// The values by their names in the file.
    package var values: [String: String] {
        var values = Self.numbers.merging(Self.addedNumbers) { $1 }.mapValues { "\(self[keyPath: $0])" }
        for (name, flag) in Self.flags { values[name] = "\(self[keyPath: flag])" }
        for (kind, name) in Self.stops { values[name] = "\(stopped.contains(kind))" }
        values["server-start"] = serverStart
        values["disturbed-since"] = disturbedSince.map { "\($0)" }
        values["alone-since"] = aloneSince.map { "\($0)" }
        values["absent-peers"] = absentPeers.sorted().map { "\($0)" }.joined(separator: " ")
        values["disabled-links"] = disabledLinks.periods.isEmpty ? nil : disabledLinks.text
        // Earlier versions refuse a file without these values.
        values["restoring"] = "false"
        values["keeps-twins"] = "false"
        return values
    }

    /// Returns nil if a value is missing or cannot be read.
    package init?(_ values: [String: String]) {
        for (name, number) in Self.numbers {
            guard let value = values[name].flatMap({ Int64($0) }) else { return nil }
            self[keyPath: number] = value
        }
        for (name, flag) in Self.flags {
            guard let value = values[name].flatMap({ Bool($0) }) else { return nil }
            self[keyPath: flag] = value
        }
        // The files of earlier versions lack the added numbers.
        contactsCheckedAt = registrar.hasBeenRead ? clock : 0
        dialogsCheckedAt = contactsCheckedAt
        restartedAt = values["restoring"] == "true" ? latestClock : 0
        for (name, number) in Self.addedNumbers {
            guard let value = values[name].map({ Int64($0) }) ?? self[keyPath: number] else { return nil }
            self[keyPath: number] = value
        }
        guard let disabled = DisabledLinks(text: values["disabled-links"] ?? "") else { return nil }
        disabledLinks = disabled
        stopped = Self.stops.filter { values[$1] == "true" }.map(\.0)
        serverStart = values["server-start"]
        disturbedSince = values["disturbed-since"].flatMap { Int64($0) }
        aloneSince = values["alone-since"].flatMap { Int64($0) }
        absentPeers = Set(values["absent-peers", default: ""].split(separator: " ").compactMap { Int32($0) })
    }

    private static let stops: [(RecordVersion.Kind, String)] = [
        (.contact, "stopped"), (.dialog, "stopped-dialogs"), (.gateway, "stopped-gateways"),
        (.cache, "stopped-cache"),
    ]

    private static var numbers: [String: WritableKeyPath<Self, Int64>] {
        ["clock": \.clock, "unix-time": \.unixSeconds, "latest-clock": \.latestClock]
    }

    private static var addedNumbers: [String: WritableKeyPath<Self, Int64>] {
        [
            "restarted-at": \.restartedAt, "blind-until": \.blindUntil, "any-blind-until": \.anyBlindUntil,
            "contacts-checked-at": \.contactsCheckedAt, "dialogs-checked-at": \.dialogsCheckedAt,
        ]
    }

    private static var flags: [String: WritableKeyPath<Self, Bool>] {
        [
            "hears-contacts": \.registrar.sendsContacts, "knew-all-peers": \.knewAllPeers,
            "read-server": \.registrar.hasBeenRead,
        ]
    }

    /// Returns whether the values are worth saving. The passing of a few seconds alone is not.
    package func isAhead(of saved: HealerMemory) -> Bool {
        var same = self
        same.clock = saved.clock
        same.unixSeconds = saved.unixSeconds
        same.latestClock = saved.latestClock
        return same != saved || latestClock - saved.latestClock > 10_000
    }
}
