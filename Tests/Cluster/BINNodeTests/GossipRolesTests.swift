import BINCluster
import BINGossip
import BINMessages
import BINNode
import BINWire
import Logging
import TestSupport
import Testing

/// The uses of a membership that OpenSIPS users asked for in 2015. `Examples/Sources/gossip-roles` shows them as a
/// program.
@Suite(.timeLimit(.minutes(2)), .serialized) struct GossipRolesTests {
    private let port = TestPort.next()
    private let partition = ContactPartition(groups: 8)
    private let trunk: WireName = "register/sip:trunk@carrier.example"

    private func node(_ id: Int32, groups: [String]) throws -> GossipNode {
        var member = GossipConfiguration(cluster: 1, node: id, url: BINEndpoint(host: "127.0.0.\(id)", port: port))
        member.neighbours = [BINEndpoint(host: "127.0.0.\(id == 1 ? 2 : 1)", port: port)]
        member.timing = GossipTiming(interval: .milliseconds(100))
        member.groups = groups
        var registration = FlagConfiguration(trunk, preferred: [1, 2, 3], policy: .quorum)
        // On a busy machine, another node can be the first to take the flag.
        registration.handBack = .after(.milliseconds(500))
        member.flags = partition.flags(among: [1, 2, 3], handBack: .after(.milliseconds(500))) + [registration]
        var configuration = GossipNode.Configuration(member: member)
        configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        configuration.leavesAtEnd = false
        return try GossipNode(configuration)
    }

    /// Returns the nodes that ping each contact.
    private func pingers(_ nodes: [GossipNode], _ aors: [[UInt8]]) async -> [[Int]] {
        var pingers: [[Int]] = []
        for aor in aors {
            var those: [Int] = []
            for (index, node) in nodes.enumerated() where await node.pings(aor: aor, of: partition) {
                those.append(index)
            }
            pingers.append(those)
        }
        return pingers
    }

    @Test func `contacts, an upstream registration and calls are distributed among the nodes`() async throws {
        let nodes = [
            try node(1, groups: ["edge"]), try node(2, groups: ["edge", "core"]), try node(3, groups: ["core"]),
        ]
        let aors = (0..<200).map { Array("user\($0)@example.org".utf8) }
        let registrations = nodes[1].ownership(of: trunk)
        try await withThrowingTaskGroup(of: Void.self) { group in
            let first = Task { try await nodes[0].run() }
            group.addTask { try await nodes[1].run() }
            group.addTask { try await nodes[2].run() }

            // Each contact is pinged by one node, and each node pings its share.
            #expect(
                await happens {
                    let pingers = await pingers(nodes, aors)
                    guard pingers.allSatisfy({ $0.count == 1 }) else { return false }
                    return pingers.reduce(into: [0, 0, 0]) { $0[$1[0]] += 1 }.allSatisfy { $0 > 20 }
                })

            // One node registers upstream.
            #expect(await happens { await nodes[0].owns(trunk) != nil })
            let fence = await nodes[0].owns(trunk)

            // Calls go to the destination with the lower load.
            try await nodes[1].set(NodeLoad(dialogs: 900, transactions: 40))
            try await nodes[2].set(NodeLoad(dialogs: 10, transactions: 1))
            #expect(await happens { await nodes[0].value(GossipKey.load, of: 3) != nil })
            #expect(await happens { await nodes[0].value(GossipKey.load, of: 2) != nil })
            var counts: [Int32: Int] = [:]
            for _ in 0..<400 { counts[try #require(await nodes[0].destination(among: [2, 3])), default: 0] += 1 }
            #expect(counts[3] ?? 0 > 2 * (counts[2] ?? 0), "\(counts)")

            // The first node crashes. The next one registers with a higher fencing number, and the others ping its
            // contacts.
            first.cancel()
            try await first.value
            for await change in registrations {
                // On a busy machine, this node may have owned the flag before, with a lower number.
                if case .acquired(let later) = change, later > fence ?? .max { break }
            }
            let rest = [nodes[1], nodes[2]]
            #expect(await happens { await pingers(rest, aors).allSatisfy { $0.count == 1 } })
            group.cancelAll()
        }
    }
}
