import BINWire
import OpenSIPSBIN
import Testing

@Suite struct TestClusterTests {
    /// The networks of all other tests begin with 127.64 or more.
    private let free = "127.62.\(Int.random(in: 0...255))"

    @Test func `a cluster passes over the addresses of another one`() async throws {
        try await TestCluster.run { first in
            try await TestCluster.run(servers: 3, release: .newest, inFirstFreeOf: [first.network, free]) { second in
                #expect(second.network == free)
                try await second.register(phone("alice"))
                #expect(second.contacts(of: "alice").count == 1 && first.contacts(of: "alice").isEmpty)
            }
        }
    }

    @Test func `a cluster without free addresses says why`() async throws {
        try await TestCluster.run { first in
            let error = await #expect(throws: ClusterError.self) {
                try await TestCluster.run(servers: 2, release: .newest, inFirstFreeOf: [first.network]) { _ in }
            }
            #expect(error?.kind == .unavailable && error?.nodes == [1])
            #expect(error?.description.contains("in use") == true, "\(String(describing: error))")
        }
    }
}
