import BINHealing
import BINSimulation
import Testing

@Suite struct CacheHealingTests {
    private var pair = Pair { $0.kinds.append(.cache) }

    init() {
        for key in ["changes", "leaves"] { pair.change(at: 0) { $0.set(key: key, to: "1") } }
    }

    @Test mutating func `the changes of both sides of a partition reach the other one`() {
        pair.partition { pair in
            pair.change(at: 0) { $0.set(key: "changes", to: "2") + $0.set(key: "first", to: "a") }
            pair.change(at: 1) { $0.set(key: "leaves", to: nil) + $0.set(key: "second", to: "b") }
        }
        #expect(pair.servers.allSatisfy { $0.cache == ["changes": "2", "first": "a", "second": "b"] })
    }

    @Test mutating func `a counter keeps the steps that no packet carries`() {
        pair.partition { $0.servers[1].cache["changes"] = "7" }
        #expect(pair.servers.map { $0.cache["changes"] } == ["1", "7"] && pair.repairs.isEmpty)
    }
}
