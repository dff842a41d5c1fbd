import BINMessages
import BINSimulation
import BINWire
import Testing

@testable import BINHealing

/// The ledger and the evidence of the first agent of a pair that has been undisturbed for a minute.
struct Scene {
    private static let settled: Healer? = {
        var pair = Pair()
        pair.run(60)
        return pair.agents[0]
    }()

    var ledger: Ledger
    var evidence: Evidence
    var agenda = Agenda()

    init() throws {
        let agent = try #require(Self.settled)
        (ledger, evidence) = (agent.ledger, agent.evidence)
        evidence.registrar.sendsContacts = true
    }

    var now: ClusterTime { evidence.now }

    func uptime(ago seconds: Int64) -> Uptime { evidence.clock.uptime + -seconds * 1000 }

    /// Returns the entry of a change that a server has made some seconds ago.
    func entry(origin: Int32 = 2, ago seconds: Int64 = 10, _ change: (inout ModelServer) -> [[UInt8]]) throws
        -> LedgerEntry
    {
        var server = ModelServer(origin)
        let version = try #require(change(&server).compactMap(evidence.packets.version).first)
        return LedgerEntry(version, origin: origin, time: now - seconds * 1000)
    }

    func contact(callID: String = "c", origin: Int32 = 2, ago: Int64 = 10, _ edit: (inout Contact) -> Void = { _ in })
        throws -> LedgerEntry
    {
        var contact = Pair.contact("alice", callID: callID)
        edit(&contact)
        return try entry(origin: origin, ago: ago) { $0.register(contact) }
    }

    /// - Parameter timeout: the seconds until the call times out.
    func call(
        _ callID: String = "call", origin: Int32 = 2, ago: Int64 = 10, isPinged: Bool = false, timeout: Int64? = nil,
        bucket: Int32 = 0
    ) throws -> LedgerEntry {
        var call = ModelCall(callID, tag: "vip")
        call.isPinged = isPinged
        call.timeout = timeout.map { evidence.clock.unixSeconds + $0 } ?? 0
        return try entry(origin: origin, ago: ago) { $0.invite(call, bucket: bucket) }
    }

    mutating func takeTag(ago seconds: Int64) { _ = evidence.tags.note(["vip"], at: uptime(ago: seconds)) }

    /// Lets the peer say that it has had the tag from some seconds ago until fewer seconds ago.
    mutating func notePeerTenure(from start: Int64, to end: Int64 = 0) {
        let tenure = now - start * 1000...now - end * 1000
        changePage { $0.testimony.tenures["vip"] = tenure }
    }

    mutating func changePage(_ change: (inout LedgerPage) -> Void) {
        guard var page = evidence.page(of: 2) else { return }
        page.now = now
        change(&page)
        _ = evidence.peers.take(page, of: 2, askedAt: evidence.clock.uptime, evidence.clock)
    }

    mutating func restartServer() { _ = evidence.own.listen(to: "later", keepsRecords: true, evidence.clock) }

    func writes(for entry: LedgerEntry, _ reason: Repair.Reason = .carried, removesFirst: Bool = false) -> [Proposal
        .Part]?
    {
        let kind = entry.version.kind
        return kind.policy.writes(for: entry, .init(kind, reason, removesFirst: removesFirst), ledger, evidence)
    }

    /// Returns the messages of the writes of an entry.
    func messages(for entry: LedgerEntry, _ reason: Repair.Reason = .carried, removesFirst: Bool = false)
        -> [MessageKind]?
    {
        writes(for: entry, reason, removesFirst: removesFirst)?.flatMap(\.packets).compactMap {
            evidence.packets.message(in: $0)?.kind
        }
    }

    func objection(to entry: LedgerEntry, _ reason: Repair.Reason = .missing) -> Restraint? {
        entry.version.kind.policy.objection(to: entry, .init(entry.version.kind, reason), ledger, evidence)
    }
}

extension LedgerEntry {
    func with(_ change: (inout LedgerEntry) -> Void) -> LedgerEntry {
        var copy = self
        change(&copy)
        return copy
    }

    var removed: LedgerEntry { with { $0.state = .removed } }
    /// The entry of a record that the own server has never had.
    var absent: LedgerEntry { with { ($0.isMissing, $0.isAbsent) = (true, true) } }

    func collides(with other: LedgerEntry) -> Bool { version.kind.policy.collides(self, with: other) }
}
