import BINMessages
import BINSimulation
import Testing

@testable import BINHealing

/// Each test fails without the special case that it names.
@Suite struct CacheWatchTests {
    private var scene: Scene
    private var watch = CacheWatch()

    init() throws { scene = try Scene() }

    private func change(to value: String?, ago: Int64 = 10, isMissing: Bool = true) throws -> LedgerEntry {
        try scene.entry(ago: ago) { $0.set(key: "k", to: value) }.with { $0.isMissing = isMissing }
    }

    /// Returns whether a snapshot with this value shows a difference.
    @discardableResult
    private mutating func differs(_ value: String?, ago: Int64 = 0) throws -> Bool {
        let listed = try value.map { [try change(to: $0).version] } ?? []
        return !watch.compare(listed, before: scene.now - ago * 1000, &scene.ledger, scene.evidence).isEmpty
    }

    @Test(arguments: ["1", "2"])
    mutating func `a number is outdated only if the server had it before the change`(present: String) throws {
        try differs("1", ago: 30)
        scene.ledger.put(try change(to: "7"))
        #expect(try differs(present) == (present == "1"))
    }

    @Test mutating func `a number is outdated if it is another logged value of the fault`() throws {
        scene.ledger.put(try change(to: "2", ago: 12))
        let later = try change(to: "7")
        watch.note(later, scene.ledger, isDisturbed: true)
        scene.ledger.put(later)
        #expect(try differs("2"))
    }

    @Test(arguments: [true, false])
    mutating func `a text is outdated while the logs are complete, and a gap abandons its entry`(hasGap: Bool) throws {
        let entry = try change(to: "new", isMissing: false)
        scene.ledger.put(entry)
        if hasGap { scene.evidence.gaps.latest = scene.now }
        #expect(try differs("old") == !hasGap)
        #expect(scene.ledger[entry.key]?.state == (hasGap ? .abandoned : .live))
    }

    @Test(arguments: ["missed", "fresh", "blind gap", "expiring"])
    mutating func `a key that the server lacks may be on its way, removed unseen, or expired`(cause: String) throws {
        scene.ledger.put(try change(to: "1").with { $0.version.sequence = cause == "expiring" ? 11 : 0 })
        if cause == "blind gap" { scene.evidence.gaps.blind = scene.now }
        #expect(try differs(nil, ago: cause == "fresh" ? 15 : 0) == (cause == "missed"))
    }

    @Test func `a key is written unseen only if a repair can have overtaken its change`() throws {
        let entry = try change(to: "1")
        #expect(scene.objection(to: entry, .carried) == .operatorChange)
        #expect(scene.objection(to: entry.with { $0.writtenAt = $0.time }, .conflict) == nil)
    }

    @Test func `a key gets the rest of its lifetime, and its removal counts against the limit`() throws {
        #expect(CachePolicy.lifetime(of: try change(to: "1").with { $0.version.sequence = 60 }, at: scene.now) == 50)
        #expect(CachePolicy().takesAway(try change(to: nil), scene.ledger))
    }
}
