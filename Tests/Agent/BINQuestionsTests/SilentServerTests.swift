import BINManagement
import BINQuestions
import BINReplica
import BINSources
import BINWire
import Foundation
import StandIns
import TestSupport
import Testing

@Suite struct SilentServerTests {
    @Test func `the doctor of a console compares the other servers while one is silent`() async throws {
        let servers = try [1, 2, 3].map { try StandInServer($0) }
        defer { for server in servers { server.stop() } }
        let group = try await ServerGroup(servers.map { (nil, try ManagementClient(address: "fifo:\($0.fifo)")) })
        let doctor = ClusterDoctor(of: 50, in: ServerSource(group, cluster: nil), release: nil)
        unlink(servers[2].fifo)
        try await doctor.source.run {
            try #require(await happens { doctor.silent[3] != nil })
            try await doctor.compareData()
            // On a busy machine, another server can be late for a moment.
            #expect(await happens { doctor.donors(of: .contact).map(\.id) == [1, 2] })
        }
        #expect(!doctor.blindSpots(of: doctor.cluster, beside: []).contains { $0.contains("one by one") })
    }
}
