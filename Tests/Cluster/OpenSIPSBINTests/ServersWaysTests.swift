import Logging
import OpenSIPSBIN
import ServiceLifecycle
import TestSupport
import Testing

@Suite struct ServersWaysTests {
    private let alice = Contact(aor: "sip:%61lice@Example.org:5060;x", uri: "sip:a@192.0.2.1", expiresIn: .seconds(900))

    private func names(on servers: TestCluster) -> Set<String> { Set(servers.records(of: .contact).map(\.id.parts[1])) }

    private func registered(_ name: String) -> Contact {
        var contact = Contact(aor: name, uri: "sip:b@192.0.2.2", expiresIn: nil)
        contact.callID = "of a phone"
        return contact
    }

    @Test(arguments: [("bob", "alice"), ("bob@example.org", "alice@example.org")])
    func `a URI gets the form of the servers' phones`(known: String, expected: String) async throws {
        try await TestCluster.run { servers in
            try await servers.register(registered(known))
            try await servers.join(options: patient) { cluster in
                try await cluster.publish(alice)
                #expect(names(on: servers) == [known, expected])
                #expect(try await cluster.contacts(of: "sip:alice@example.org").map(\.aor.name) == [expected])
            }
        }
    }

    @Test func `servers without phones get both names, and lose both`() async throws {
        try await TestCluster.run { servers in
            try await servers.join(options: patient) { try await $0.publish(alice) }
            #expect(names(on: servers) == ["alice", "alice@example.org"])
            try await servers.register(registered("bob"))
            try await servers.join(as: 10, options: patient) { try await $0.remove(alice) }
            #expect(names(on: servers) == ["bob"])
        }
    }

    @Test(arguments: [Release(3, 4, 18), Release(3, 6, 8), Release(4, 0, 1)])
    func `branch flags do not depend on earlier traffic`(release: Release) async throws {
        var (named, numbered) = (phone("named"), phone("numbered"))
        (named.branchFlags, numbered.branchFlags) = (BranchFlags(names: ["NAT"]), BranchFlags(bits: 4))
        try await TestCluster.run(servers: 2, release: release) { [named, numbered] servers in
            try await servers.join(options: patient) { cluster in
                let isAccepted = release >= Release(3, 6, 0)
                if isAccepted {
                    try await cluster.publish(named)
                } else {
                    await #expect(throws: ClusterError.self) { try await cluster.publish(named) }
                }
                for server: Int32 in [1, 2] where isAccepted {
                    guard case .contact(let stored)? = servers.records(of: .contact, on: server).first else {
                        return #expect(Bool(false), "server \(server) lacks the contact")
                    }
                    #expect(stored.branchFlags.names == ["NAT"])
                }
                try await cluster.publish(numbered)
                #expect(servers.contacts(of: "numbered").count == 1)
            }
        }
    }

    @Test func `the first contact with branch flags waits for a broken link`() async throws {
        var named = phone("named")
        named.branchFlags = BranchFlags(names: ["NAT"])
        try await TestCluster.run(release: Release(3, 6, 8)) { [named] servers in
            try await servers.join(options: patient) { cluster in
                // This reads the empty server, which does not show its release.
                try await cluster.remove(phone("nobody"))
                await servers.setReachable(false)
                async let published: Void = cluster.publish(named)
                // The program needs this long to give up the link and the first sync.
                try await Task.sleep(for: .seconds(16))
                await servers.setReachable(true)
                try await published
                #expect(servers.contacts(of: "named").map(\.branchFlags.names) == [["NAT"]])
            }
        }
    }

    @Test func `a service holds its contacts until a graceful shutdown`() async throws {
        try await TestCluster.run { servers in
            let service = ClusterService(
                joining: servers.servers, as: 9, listeningOn: servers.address(of: 9), options: patient)
            let group = ServiceGroup(services: [service], logger: Logger(label: "test"))
            async let run: Void = group.run()
            try await service.cluster.hold(phone("alice"))
            #expect(names(on: servers) == ["alice"])
            await group.triggerGracefulShutdown()
            try await run
            #expect(await happens { names(on: servers).isEmpty })
            await #expect(throws: ClusterError.self) { try await service.cluster }
        }
    }

    @Test func `a service that cannot join tells its users why`() async {
        let service = ClusterService(joining: "sip1", as: 9, listeningOn: "bin:127.0.0.1:1")
        await #expect(throws: ClusterError.self) { try await service.run() }
        let error = await #expect(throws: ClusterError.self) { try await service.cluster }
        #expect(error?.localizedDescription.contains("'sip1' is not a server") == true)
    }
}
