import BINCluster
import BINConformance
import BINGossip
import BINMessages
import BINNode
import BINWire
import Foundation
import Logging
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10))) struct RunnerTests {
    /// Each third of the groups has its own node, because the cases mostly wait. Cases of one group can depend on each other.
    @Test(arguments: [Release(2, 4, 11), Release(3, 1, 17), Release(4, 0, 1)], 0..<3)
    func `a node of this package passes all cases`(release: Release, third: Int) async throws {
        let isNewest = release == Release(4, 0, 1)
        // The slow cases run only once, because they test the same in every release.
        let slow: Set = ["framing/11", "framing/8", "link/9", "robustness/11"]
        let groups = ConformanceGroup.allCases.enumerated().filter { $0.offset % 3 == third }.map(\.element)
        let cases = ConformanceCase.all.filter {
            $0.role == .member && groups.contains($0.group) && (isNewest || !slow.contains($0.id))
        }
        let results = try await OwnNode(release).run(cases) { $0.isHostile = true }
        #expect(results.map(\.test.id) == cases.map(\.id))
        for result in results {
            if case .failed(let seen) = result.verdict {
                Issue.record("\(result.test.id): \(result.test.sent): expected \(result.test.expected), seen \(seen)")
            }
        }
        let skipped = Set(results.filter { $0.verdict.name == "skipped" }.map(\.test.group))
        // Older releases lack totals, sequence numbers in CAP_UPDATE, tags, and some modules and their syncs.
        let optional: Set<ConformanceGroup> = [
            .cache, .counters, .dialogs, .donor, .presence, .requester, .robustness, .sequence, .statuses, .tags,
        ]
        #expect(skipped.isSubset(of: optional), "\(skipped)")
        guard isNewest else { return }
        #expect(
            results.filter { $0.verdict.name == "skipped" }.map(\.test.id)
                == cases.map(\.id).filter { $0 == "counters/6" },
            "this release does not show it")
    }

    @Test func `a node that forwards nothing fails exactly the cases about forwarding`() async throws {
        let cases = ConformanceCase.all.filter { [.routing, .tags].contains($0.group) }
        let results = try await OwnNode(Release(4, 0, 1), relays: false).run(cases) {
            // The runner waits a third of this time for each packet that the node does not forward.
            $0.patience = .seconds(20)
        }
        #expect(
            results.filter { $0.verdict.name == "failed" }.map(\.test.id) == [
                "routing/1", "routing/2", "routing/8", "routing/9", "tags/3",
            ])
        #expect(results.count { $0.verdict.name == "passed" } == cases.count - 5)
    }

    @Test func `a node that neither relays nor admits new nodes passes the minimum level`() async throws {
        let node = try OwnNode(Release(4, 0, 1), isClosed: true, relays: false)
        let results = try await node.run(ConformanceCase.all) { $0.level = .minimum }
        #expect(results.filter { $0.verdict.name != "passed" }.map { "\($0.test.id) \($0.verdict)" } == [])
        #expect(Set(results.flatMap(\.test.rules)).isSuperset(of: ["CL-75", "CL-77", "CL-80", "CL-81"]))
    }

    @Test func `cases with unknown nodes are skipped for a node that accepts only configured members`() async throws {
        let cases = ConformanceCase.all.filter { [.join, .routing, .sequence].contains($0.group) }
        let results = try await OwnNode(Release(3, 6, 8), isClosed: true).run(cases) { _ in }
        for result in results {
            let isSpared = result.test.group == .join || result.test.id == "routing/8"
            #expect(result.verdict.name == (isSpared ? "skipped" : "passed"), "\(result.test.id) \(result.verdict)")
        }
        #expect(results.count == cases.count)
    }

    @Test func `the target knows that the runner's nodes have left when a run ends`() async throws {
        let own = try OwnNode(Release(4, 0, 1))
        let runner = ConformanceRunner(target: own.target, cases: ConformanceCase.all.filter { $0.id == "link/2" })
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await own.node.run() }
            // The runner does not wait until the target listens.
            try await Task.sleep(for: .milliseconds(200))
            try await runner.run { result in #expect(result.verdict.name == "passed") }
            let nodes = await own.node.snapshot.nodes
            #expect(nodes.map(\.node) == [9, 10])
            #expect(nodes.allSatisfy { $0.link != .up })
            group.cancelAll()
        }
    }
}

@Suite(.timeLimit(.minutes(10))) struct GossipRunnerTests {
    @Test func `a gossip member passes all gossip cases`() async throws {
        let (network, port) = (UInt8.random(in: 70..<250), TestPort.next())
        let url = BINEndpoint(host: "127.0.\(network).1", port: port)
        var configuration = GossipNode.Configuration(member: GossipConfiguration(cluster: 1, node: 1, url: url))
        configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        // The node must not declare the members that exist only in test packets down while their case runs.
        configuration.member.timing = GossipTiming(interval: .seconds(4))
        let node = try GossipNode(configuration)
        var target = ConformanceTarget(
            endpoint: BINEndpoint(.bin, host: url.host, port: Int(port)), release: Release(4, 0, 1), cluster: 1,
            node: 9,
            host: "127.0.\(network).9", unixTime: { Int64(Date().timeIntervalSince1970) })
        target.role = .gossipMember
        target.patience = busyLimit
        let results = try await ConformanceResults.of(target, ConformanceCase.all, against: node.run)
        #expect(results.map(\.test.id) == ConformanceCase.all.filter { $0.role == .gossipMember }.map(\.id))
        for result in results where result.verdict.name != "passed" {
            Issue.record("\(result.test.id): \(result.test.sent): expected \(result.test.expected), \(result.verdict)")
        }
    }
}
