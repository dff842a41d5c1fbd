import AgentProtocol
import BINFormats
import BINWire
import TestSupport
import Testing

@Suite struct PlannedWorkTests {
    @Test func `the specimen opens whole`() throws {
        let bytes = try specimen("planned.json")
        let (node, orders) = try PlannedWork.parse(bytes)
        var work = PlannedWork()
        work.merge(orders, at: 1_799_000_003_000)
        #expect(work.bytes(of: node) == bytes)
        #expect(
            work.active(at: 1_799_001_800_000).map(\.phrase) == [
                "the rule clocks-differ is silenced on node 2 (new NTP server)"
            ])
    }

    @Test func `agents with different clocks agree after any orders`() {
        for seed in UInt64(0)..<100 {
            var random = SeededRandom(seed: seed)
            var books = [PlannedWork](repeating: PlannedWork(), count: 3)
            for step in Int64(0)..<30 {
                let (own, subject) = (
                    Int.random(in: 0..<3, using: &random), PlannedWork.Subject.drain(.random(in: 1...2, using: &random))
                )
                let now = 100_000 + step * 1000 + Int64(own) * 20_000
                books[own].merge(books[.random(in: 0..<3, using: &random)].orders, at: now)
                let gives = Bool.random(using: &random)
                if gives {
                    _ = books[own].give(subject, reason: "\(step)", for: 90, at: now)
                } else {
                    books[own].revoke(subject, at: now)
                }
                #expect((books[own].order(for: subject, at: now) != nil) == gives, "seed \(seed)")
            }
            let all = books.flatMap(\.orders)
            for index in books.indices { books[index].merge(all.shuffled(using: &random), at: 200_000) }
            #expect(books[0] == books[1] && books[1] == books[2], "seed \(seed)")
        }
    }

    @Test func `the end of a drain becomes an order of failover, and later orders of failover count`() {
        var work = PlannedWork()
        _ = work.give(.drain(2), reason: "kernel", for: 60, at: 1000)
        #expect(work.reconcile(with: [:], at: 1000)[2]?.isDrained == true)
        #expect(
            work.reconcile(with: [2: (true, 1000)], at: 2000).isEmpty && work.active(at: 2000).first?.reason == "kernel"
        )
        #expect(work.reconcile(with: [2: (true, 1000)], at: 61_000)[2]?.isDrained == false)
        #expect(
            work.reconcile(with: [2: (true, 70_000), 3: (true, 5)], at: 70_000).isEmpty
                && work.active(at: 1 << 40).count == 2)
        #expect(work.reconcile(with: [2: (false, 80_000), 3: (true, 5)], at: 80_000).isEmpty)
        #expect(work.active(at: 80_000).map(\.subject) == [.drain(3)])
    }

    @Test func `all orders fit into the state of a member`() {
        var work = PlannedWork()
        let reason = String(repeating: "\"", count: PlannedWork.limit.reason)
        let given = (1...30).count {
            work.give(.silence(rule: "missing-loopback-node", node: $0), reason: reason, for: 9, at: 1 << 40)
        }
        #expect(given == PlannedWork.limit.orders && work.bytes(of: nil).count < 12_000)
    }

    @Test func `notifications keep their order and their rate, and count those that are lost`() {
        var queue = NotificationQueue()
        for number in 0..<103 { queue.add(["number": .of(number)]) }
        let runs = [0, 1, 59, 60, 60, 61].map { queue.next(at: .seconds($0), perMinute: 2)?.text }
        #expect(
            runs == [
                #"{"number":3,"dropped":3}"#, #"{"number":4,"dropped":0}"#, nil, #"{"number":5,"dropped":0}"#, nil,
                #"{"number":6,"dropped":0}"#,
            ])
    }

    @Test(arguments: [
        ("a b", "a", false), ("b a", "a", true), ("b a", "a b", false), ("b", "a b", true), ("b", "b a", false),
    ])
    func `only the three steps of a rotation keep the agents together`(own: String, other: String, isRefused: Bool) {
        let conflict = KeyRing(value: Array(own.utf8)).conflict(with: [2: KeyRing(value: Array(other.utf8))])
        #expect((conflict != nil) == isRefused)
    }
}
