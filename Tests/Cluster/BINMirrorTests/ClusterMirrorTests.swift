#if SQLite
    import BINMirror
    import BINMember
    import BINReplica
    import BINSources
    import BINStore
    import Foundation
    import OpenSIPSBIN
    import StandIns
    import TestSupport
    import Testing

    @Suite final class ClusterMirrorTests: Sendable {
        private let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        private let notices = SharedValue<[MirrorNotice]>([])
        private var path: String { folder.appendingPathComponent("mirror.db").path }

        init() throws { try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true) }

        deinit { try? FileManager.default.removeItem(at: folder) }

        private func mirror(
            _ servers: TestCluster, restores: Bool = false, _ body: (ClusterMirror) async throws -> Void
        ) async throws {
            let follower = LiveFollower(Follower(release: nil, seed: 1))
            let source = try MemberSource(servers.member())
            follower.attach(to: source)
            let mirror = ClusterMirror(
                follower, of: source, to: try SQLiteStore(path: path, .writing),
                restoration: restores ? Restoration(of: follower, over: source, names: ScriptNames()) : nil,
                say: { [notices] notice in notices.act { $0.append(notice) } })
            async let _ = source.run()
            async let _ = follower.recover(from: source)
            async let _ = mirror.run()
            try await body(mirror)
        }

        private func stored() throws -> Set<String> {
            Set(try SQLiteStore(path: path, .reading).contacts(at: 0).map(\.aor.name))
        }

        @Test func `a mirror is not healthy during a cut, and equals the servers afterwards`() async throws {
            try await TestCluster.run { servers in
                for number in 1...30 { try await servers.register(phone(number)) }
                try await mirror(servers) { mirror in
                    try #require(await happens { mirror.problem == nil })
                    #expect(try stored() == users(1...30))
                    await servers.setReachable(false)
                    try #require(await happens { mirror.problem != nil })
                    for number in 1...2 { try await servers.unregister(servers.contacts(of: "user\(number)")[0]) }
                    for number in 31...40 { try await servers.register(phone(number)) }
                    #expect(mirror.problem != nil)
                    await servers.setReachable(true)
                    try #require(await happens { mirror.problem == nil })
                    #expect(try stored() == users(3...40))
                    #expect(notices.act { $0 } == [.swept(2, .contacts)] && mirror.lostContacts == 0)
                }
            }
        }

        @Test func `readers of the file learn whether it is current, and a second mirror is refused`() async throws {
            let location = StoreLocation.sqlite(path: path)
            try await TestCluster.run { servers in
                try await mirror(servers) { _ in
                    try #require(await happens { (try? location.currency()) == .current })
                    #expect(throws: StoreFailure.self) { try SQLiteStore(path: path, .writing).beginResync() }
                    await servers.setReachable(false)
                    try #require(await happens { (try? location.currency().doubt?.contains("node")) == true })
                    await servers.setReachable(true)
                    try #require(await happens { (try? location.currency()) == .current })
                }
                #expect(try location.currency().doubt != nil)
            }
        }

        @Test(arguments: [16, 0])
        func `contacts and calls that restarted servers lack can be restored`(registeredAgain: Int) async throws {
            try await TestCluster.run { servers in
                for number in 1...30 { try await servers.register(phone(number)) }
                try await servers.beginCall(from: "sip:a@example.org", to: "sip:b@example.org")
                try await mirror(servers) { mirror in try #require(await happens { mirror.problem == nil }) }
            }
            try await TestCluster.run { servers in
                for number in 0..<registeredAgain { try await servers.register(phone(number + 1)) }
                try await mirror(servers) { mirror in
                    try #require(await happens { mirror.status.synced.count == 2 })
                    #expect(mirror.lostContacts == 30 - registeredAgain)
                    // A store that keeps the lost contacts in place does not equal the servers.
                    #expect(try stored().count == (registeredAgain == 0 ? 30 : registeredAgain))
                    try #require(await happens { (mirror.problem == nil) == (registeredAgain > 0) })
                }
                let results = ["\(30 - registeredAgain) contacts", "1 call"].map {
                    MirrorNotice.remark(
                        "\($0) restored on the node that was read again; 'opensips-bin diff' compares it with the others"
                    )
                }
                try await mirror(servers, restores: true) { mirror in
                    try #require(
                        await happens { mirror.problem == nil && notices.act { results.allSatisfy($0.contains) } })
                }
                #expect(try servers.users() == users(1...30) && stored() == users(1...30))
                #expect(names(in: servers.records(of: .dialog)) == ["call-1"])
            }
        }

        @Test func `a call that ended while no mirror ran is not restored`() async throws {
            try await TestCluster.run { servers in
                try await servers.beginCall(from: "sip:a@example.org", to: "sip:b@example.org")
                let later = try await servers.beginCall(from: "sip:c@example.org", to: "sip:d@example.org")
                try await mirror(servers) { mirror in try #require(await happens { mirror.problem == nil }) }
                try await servers.endCall(later)
                try await mirror(servers, restores: true) { mirror in
                    try #require(await happens { mirror.problem == nil })
                }
                #expect(names(in: servers.records(of: .dialog)) == ["call-1"])
            }
        }
    }
#endif
