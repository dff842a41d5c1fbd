import BINMessages
import BINRelay
import Testing

/// The steps of an upgrade, and what goes wrong meanwhile.
@Suite struct UpgradePlanTests {
    private static let cluster = UpgradePlan.Cluster(
        id: 1,
        servers: [
            .init(id: 3, url: "bin:10.0.0.3:5555", release: Release(3, 4, 18)),
            .init(id: 1, url: "bin:10.0.0.1:5555", release: Release(3, 4, 18)),
        ], relays: [.init(id: 9, url: "bin:10.0.0.9:5555")], file: "cluster.yaml")

    private func settings(_ plan: UpgradePlan) -> [String] { plan.settings.map(\.name) }

    @Test func `the loss of Booleans is named, but needs no relay`() {
        let plan = UpgradePlan(from: Release(4, 0, 1), to: Release(4, 0, 4))
        #expect(plan.method == .oneByOne)
        #expect(plan.effects.map { $0.text.contains("Boolean variables") } == [true])
    }

    @Test func `servers that ignore the contacts of newer ones need a relay`() throws {
        let plan = UpgradePlan(from: Release(3, 4, 18), to: Release(3, 6, 8))
        #expect(plan.method == .relay)
        let phones = try #require(plan.effects.first { $0.module == "usrloc" })
        #expect(
            phones.text.hasPrefix("Servers of 3.4.18 do not learn from those of 3.6.8 which phones are registered."))
        #expect(phones.treatment == .translated)
    }

    @Test func `releases that understand each other need no relay`() {
        let plan = UpgradePlan(from: Release(3, 6, 8), to: Release(4, 0, 1))
        #expect(plan.method == .oneByOne)
        #expect(!plan.effects.contains { $0.module == "usrloc" || $0.module == "dialog" })
        #expect(!plan.steps.contains { $0.title.contains("relay") })
        let lines: [String] = plan.steps.flatMap { $0.actions + $0.checks }
        #expect(lines.filter { $0.contains("relay") } == [])
    }

    @Test(arguments: [(Release(2, 3, 6), Release(2, 4, 11)), (Release(2, 1, 5), Release(4, 0, 1))])
    func `servers that cannot be in one cluster are replaced at the same time`(old: Release, new: Release) {
        let plan = UpgradePlan(from: old, to: new)
        #expect(plan.method == .together)
        #expect(plan.effects.isEmpty)
    }

    @Test func `the servers are replaced in the order of the file, between the start and the end of the relay`() {
        let plan = UpgradePlan(from: Release(3, 4, 18), to: Release(3, 6, 8), cluster: Self.cluster)
        #expect(plan.steps.map(\.node) == [nil, nil, nil, 3, 1, nil])
        #expect(plan.steps[1].actions.contains { $0.contains("cluster_id=1,node_id=9,url=bin:10.0.0.9:5555") })
        #expect(plan.steps[2].actions.contains { $0.contains("--config cluster.yaml") })
        #expect(plan.steps[3].actions.contains { $0.contains("release of node 3 to 3.6.8 in cluster.yaml") })
    }

    @Test func `during an upgrade, the plan has only the remaining steps`() {
        var cluster = Self.cluster
        cluster.servers[0].release = Release(3, 6, 8)
        let plan = UpgradePlan(from: Release(3, 4, 18), to: Release(3, 6, 8), cluster: cluster)
        #expect(plan.steps.map(\.node) == [1, nil])
    }

    @Test func `only settings that changed between the two releases are listed`() {
        let toNewest = settings(UpgradePlan(from: Release(3, 6, 8), to: Release(4, 0, 1)))
        #expect(toNewest.contains("use_domain"))
        #expect(!toNewest.contains("branch flags"))
        let toNamedFlags = settings(UpgradePlan(from: Release(3, 5, 9), to: Release(3, 6, 0)))
        #expect(toNamedFlags.contains("branch flags"))
        #expect(!toNamedFlags.contains("use_domain"))
        // The ping settings matter in every cluster.
        #expect(settings(UpgradePlan(from: Release(3, 4, 1), to: Release(3, 4, 18))).count == 1)
        #expect(UpgradePlan(from: Release(3, 0, 5), to: Release(3, 4, 18)).lacksSettings)
    }

    @Test func `a module whose values are misread must be switched off, even with a relay`() throws {
        let plan = UpgradePlan(from: Release(3, 2, 19), to: Release(3, 3, 10))
        let limits = try #require(plan.effects.first { $0.module == "ratelimit" })
        #expect(limits.text.contains("Leave pipe_replication_cluster out"))
        #expect(limits.treatment == .none)
    }

    @Test func `between a series and the next, a plan has steps, and describes each effect once`() {
        let newest = Release.known.filter { release in
            !Release.known.contains { ($0.major, $0.minor) == (release.major, release.minor) && $0 > release }
        }
        for (old, new) in zip(newest, newest.dropFirst()) {
            let plan = UpgradePlan(from: old, to: new)
            #expect(!plan.steps.isEmpty)
            #expect(Set(plan.effects.map { [$0.module, $0.text] }).count == plan.effects.count, "\(old) to \(new)")
        }
    }
}
