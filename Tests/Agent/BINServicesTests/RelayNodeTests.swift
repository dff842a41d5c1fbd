import BINNode
import BINRelay
import BINServices
import OpenSIPSBIN
import StandIns
import TestSupport
import Testing

@Suite struct RelayNodeTests {
    @Test func `a relay says that it was cut off, and then revives no phone`() async throws {
        try await TestCluster.run(servers: 2) { servers in
            for number in 1...3 { try await servers.register(phone(number)) }
            let relay = try RelayNode(servers.member(), flags: [])
            async let _ = relay.node.run()
            async let _ = relay.run()
            try #require(await happens { relay.status.obstacles.isEmpty && relay.status.contacts == 3 })
            await servers.setReachable(false)
            try #require(await happens { relay.status.gap != nil })
            #expect(relay.problem != nil)
            let first = try #require(servers.contacts(of: "user1").first)
            try await servers.unregister(first)
            for number in 4...5 { try await servers.register(phone(number)) }
            await servers.setReachable(true)
            try #require(await happens { relay.status.obstacles.isEmpty && relay.status.contacts == 4 })
            #expect(servers.users(on: 1) == users(2...5) && servers.users(on: 2) == users(2...5))
        }
    }
}
