import BINMessages
import BINSimulation
import Testing

@testable import BINHealing

/// Each test fails without the special case that it names.
@Suite struct GatewayWatchTests {
    private var scene: Scene
    private var watch = GatewayWatch()

    init() throws { scene = try Scene() }

    /// Returns a change of the peer that the own server may have missed.
    private func change(to flags: Int32, ago: Int64 = 10) throws -> LedgerEntry {
        try scene.entry(ago: ago) { $0.set(gateway: "a", flags: flags) }.with { $0.isMissing = true }
    }

    /// Compares a snapshot in which the gateway has some flags, or is absent. Returns the state of its entry.
    @discardableResult
    private mutating func compare(_ flags: Int32?, ago: Int64 = 0) throws -> LedgerEntry.State? {
        let listed = try flags.map { [try change(to: $0).version] } ?? []
        _ = watch.compare(
            listed, before: scene.now - ago * 1000, &scene.ledger, scene.evidence, &scene.agenda.snapshots)
        return scene.ledger[try change(to: 0).key]?.state
    }

    @Test(arguments: ["broken link", "overtaken", "intact link", "tried", "restart"])
    mutating func `only a missed packet lets an entry outlast another state on the server`(cause: String) throws {
        try compare(0, ago: 30)
        try compare(0, ago: 5)
        var entry = try change(to: 12)
        if cause == "overtaken" { entry.writtenAt = entry.time }
        if cause == "tried" { (entry.attempts, entry.writtenAt) = (1, entry.time) }
        if cause == "restart" { scene.restartServer() }
        if cause != "overtaken", cause != "intact link" { scene.evidence.disturbance = entry.time...scene.now }
        scene.ledger.put(entry)
        #expect(try compare(0) == (["broken link", "overtaken"].contains(cause) ? .live : .abandoned))
    }

    @Test(arguments: [0, 3] as [Int64])
    mutating func `a fresh change waits for a later snapshot`(snapshotAgo: Int64) throws {
        try compare(0, ago: 30)
        scene.ledger.put(try change(to: 12, ago: 2).with { $0.isMissing = snapshotAgo == 0 })
        #expect(try compare(0, ago: snapshotAgo) == .live)
        #expect(!scene.agenda.snapshots.isSettled([.gateway]))
    }

    @Test mutating func `the entry of a gateway that a reload has removed is abandoned`() throws {
        scene.ledger.put(try change(to: 12))
        #expect(try compare(12) == .live)
        #expect(try compare(nil) == .abandoned)
    }

    @Test func `a gateway is written only after a snapshot, and switching it off counts as a removal`() throws {
        let off = try change(to: 12)
        #expect(scene.objection(to: off, .restored) == .operatorChange && scene.objection(to: off, .outdated) == nil)
        #expect(GatewayPolicy().takesAway(off, scene.ledger))
    }
}
