import BINMessages
import BINSimulation
import Testing

@testable import BINHealing

/// The agent does not know the `matching_mode` of its server. Each test fails without the special case that it names.
@Suite struct TwinRulesTests {
    private var scene: Scene
    private let twin: LedgerEntry

    init() throws {
        scene = try Scene()
        let horizon = scene.now - 30_000
        scene.evidence.checks[.contact]?.time = horizon
        twin = try scene.contact(origin: 1, ago: 20)
        scene.ledger.put(twin)
    }

    private func judged(_ matching: RecordVersion.Matching, after known: LedgerEntry? = nil, in scene: inout Scene)
        throws -> LedgerEntry
    {
        var entry = try scene.contact(callID: "new", origin: 1).with { $0.version.matching = matching }
        TwinRules.judge(&entry, after: known, &scene.ledger, &scene.evidence)
        return entry
    }

    /// Ends the trial of a new contact by a snapshot that has both contacts.
    private mutating func endTrial(snapshotAgo seconds: Int64 = 0) throws {
        let entry = try scene.contact(callID: "new", origin: 1).with { $0.isOnTrial = true }
        scene.ledger.put(entry)
        var records = try #require(ServerRecords([], scene.evidence.packets, scene.ledger.ids))
        for version in [twin.version, entry.version] { records.add(version) }
        TwinRules.endTrials(
            by: records, before: scene.now - seconds * 1000, &scene.ledger, &scene.evidence, &scene.agenda)
    }

    @Test func `a refresh replaces no twin`() throws {
        var scene = scene
        #expect(try judged(.updated, after: scene.contact(callID: "new"), in: &scene).overruledAt == 0)
    }

    @Test func `an update of an unknown contact shows that the server keeps no twins`() throws {
        var scene = scene
        scene.evidence.registrar.keepsTwins = true
        _ = try judged(.updated, in: &scene)
        #expect(!scene.evidence.keepsTwins)
    }

    @Test mutating func `twins prove nothing after a gap, because a sync adds them in each mode`() throws {
        var undisturbed = scene
        #expect(try judged(.inserted, in: &undisturbed).isOnTrial)
        scene.evidence.gaps.latest = scene.now - 15_000
        var disturbed = scene
        #expect(try !judged(.inserted, in: &disturbed).isOnTrial)
        try endTrial()
        #expect(!scene.evidence.keepsTwins)
    }

    @Test(arguments: [true, false])
    mutating func `a twin that a repair can have added proves nothing`(isWritten: Bool) throws {
        if isWritten { scene.ledger.put(twin.with { $0.writtenAt = scene.now }) }
        try endTrial()
        #expect(scene.evidence.keepsTwins == !isWritten)
    }

    @Test mutating func `a trial that began after a snapshot needs another one`() throws {
        try endTrial(snapshotAgo: 15)
        #expect(!scene.agenda.snapshots.isSettled([.contact]))
    }
}
