#if SQLite
    import BINFormats
    import BINGossip
    import BINMember
    import BINNode
    import BINQuestions
    import BINServices
    import BINSources
    import BINStore
    import BINWeb
    import BINWire
    import Foundation
    import Logging
    import NIOHTTP1
    import OpenSIPSBIN
    import StandIns
    import TestSupport
    import Testing

    @Suite(.timeLimit(.minutes(10))) struct CombinedPartsTests {
        private struct Silence: EventOutput {
            var isClosed: Bool { false }
            func show(_ report: EventReport) {}
            func complain(_ sentence: String) {}
        }

        @Test func `one process has mirror, diagnosis, console and gossip, with one member and one port`() async throws
        {
            let path = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID()).db").path
            defer { for ending in ["", "-wal", "-shm"] { try? FileManager.default.removeItem(atPath: path + ending) } }
            let port = TestPort.next()
            let (address, logger) = (
                HostAndPort("127.0.0.1", port), Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
            )
            try await TestCluster.run(servers: 2) { servers in
                try await servers.register(phone(1))
                let runner = ServiceRunner(http: .init(address), logger: logger) { _ in }
                let source = try MemberSource(diagnosing: servers.member(), MemberSource.Options())
                var mirror = MirrorService(.sweep, release: nil, matchesCallID: false)
                let member = GossipConfiguration(
                    cluster: 1, node: 9, url: BINEndpoint(host: "127.0.0.1", port: port + 1))
                let parts: [ServicePart] = [
                    try await mirror.part(
                        of: source, to: .sqlite(path: path), names: ScriptNames(), Silence(), runner.metrics),
                    .diagnosis(
                        Examination(of: source, release: nil, ignoring: nil), firstLook: .seconds(1), runner.metrics
                    ) { _ in },
                    try await .console(of: source, ConsoleOptions()) { _ in },
                    .gossip(
                        try GossipNode(.init(member: member)), member, etcd: nil, Silence(), reportsAllKeys: false,
                        runner.metrics, reload: nil),
                    .member(source.node, Silence(), runner.metrics, reload: nil),
                ]
                async let _ = runner.run(parts, serving: "everything")
                func has(_ path: String, _ text: String, _ status: HTTPResponseStatus = .ok) async -> Bool {
                    await happens {
                        guard let answer = try? await HTTPCall(address, timeout: busyLimit).ask(.GET, path) else {
                            return false
                        }
                        return answer.status == status && String(decoding: answer.body, as: UTF8.self).contains(text)
                    }
                }
                #expect(await has("/healthz", "ok"))
                #expect(try SQLiteStore(path: path, .reading).contacts(at: 0).map(\.aor.name) == ["user1"])
                try await servers.register(phone(2))
                for (path, text) in [
                    ("/v1/contacts", "user2"), ("/findings", #""nodes":2"#), ("/nodes", #""link":"up""#),
                    ("/members", "127.0.0.1"),
                    ("/metrics", "bin_copy_current"), ("/metrics", "bin_doctor_nodes"),
                ] {
                    #expect(await has(path, text), "\(path)")
                }
                #expect(await has("/nothing", "unknown path", .notFound))
                // One part that is not healthy is enough, although the console always is.
                await servers.setReachable(false)
                #expect(await has("/healthz", "no server is reachable", .serviceUnavailable))
            }
        }
    }
#endif
