import BINFormats
import BINWeb
import BINWire
import Foundation
import NIOHTTP1
import StandIns
import TestSupport
import Testing

@Suite struct AgentCommandTests {
    /// An agent beside a stand-in for its server.
    private struct Host {
        let server: StandInServer
        let port = TestPort.next()
        var config: String { server.folder + "/config.yaml" }

        init(_ id: Int = 1, users: [String] = ["alice@x", "bob@x"]) throws {
            server = try StandInServer(id, users: users)
        }

        func start(_ settings: String = "", files: [String: String] = [:]) throws -> RunningTool {
            for (name, text) in files.merging(
                ["config.yaml": "agent:\n  http: \(port)\n" + settings], uniquingKeysWith: { $1 })
            {
                try Data(text.utf8).writePrivately(to: "\(server.folder)/\(name)")
            }
            return try RunningTool(["agent", "--state", server.folder + "/state"], environment: environment)
        }

        private var environment: [String: String] { ["HOME": server.folder, "OPENSIPS_BIN_CONFIG": config] }

        func run(_ arguments: String...) async throws -> Tool.Result {
            try await Tool.run(arguments, environment: environment)
        }

        func get(_ path: String) async -> (status: UInt, json: JSONValue, text: String) {
            let answer = try? await HTTPCall(HostAndPort("127.0.0.1", port)).ask(.GET, path)
            let body = answer?.body ?? []
            return (
                answer?.status.code ?? 0, (try? JSONParser.parse(body)) ?? .null, String(decoding: body, as: UTF8.self)
            )
        }

        func knows(_ node: Int) async -> Bool? {
            await get("/v1/nodes").json["view"]?["others"]?.array?.first { $0["node"] == .of(node) }.map {
                $0["known"] == .bool(true)
            }
        }
    }

    @Test func `an agent waits for its server, and then says what it cannot check`() async throws {
        let host = try Host()
        defer { host.server.stop() }
        try #require(rename(host.server.fifo, host.server.fifo + ".away") == 0)
        let agent = try host.start()
        #expect(await happens { await host.get("/healthz").text.contains("no server found") })
        let metric = #"bin_doctor_findings{rule="silent-server",severity="critical"} 1"#
        #expect(await happens { await host.get("/metrics").text.contains(metric) })
        let waiting = try await host.run("status")
        #expect(waiting.status == 3 && waiting.output.contains("silent-server"), "\(waiting)")
        let diff = try await host.run("diff")
        #expect(diff.status == 1 && diff.errors.contains("waits for its server"), "\(diff)")

        try #require(rename(host.server.fifo + ".away", host.server.fifo) == 0)
        #expect(await happens { await host.get("/v1/contacts/bob").text.contains("sip:bob@x") }, "\(agent.errors)")
        #expect(await happens { await host.get("/healthz").status == 200 })
        #expect(await happens { (try? await host.run("status"))?.status == 4 })
        let status = try await host.run("status").output
        #expect(
            status.contains("cluster 50, seen from node 1")
                && status.contains("nodes 2 and 3, because this agent has no key"))
        #expect(try await host.run("doctor").errors.contains("asked the agent"))
        #expect(agent.errors.ranges(of: "waiting for the server").count == 1)
        agent.send(SIGHUP)
        #expect(try await agent.interrupt() == 0)
        let gone = try await host.run("status")
        #expect(gone.status == 1 && gone.errors.contains("no agent answers"))
    }

    @Test func `with a token, only the health is open`() async throws {
        let host = try Host()
        defer { host.server.stop() }
        let agent = try host.start("  token-file: token\n", files: ["token": "0123456789abcdef\n"])
        #expect(await happens { await host.get("/healthz").status == 200 })
        for path in ["/", "/metrics", "/findings", "/v1/nodes"] { #expect(await host.get(path).status == 401) }
        #expect(
            await happens {
                (try? await host.run("status", "--json"))?.output.hasPrefix(#"{"state":"unproved""#) == true
            })
        #expect(try await agent.interrupt() == 0)
    }

    @Test(arguments: [
        (["--http", "192.0.2.1:5580"], "--token-file"), (["--key-file", "/nonexistent"], "/nonexistent"),
        (["--config", "/nonexistent"], "cannot be read"),
    ])
    func `a wrong option is refused with its cause`(arguments: [String], word: String) async throws {
        let result = try await Tool.run(["agent"] + arguments)
        #expect(result.status == 2 && (result.errors.contains(word) || result.errors.contains("Sodium")), "\(result)")
    }

    @Test(arguments: ["on", "False"])
    func `a switch is not taken for the file of a mirror`(word: String) async throws {
        let host = try Host()
        defer { host.server.stop() }
        let agent = try host.start("mirror: \(word)\n")
        #expect(try await agent.end() == 2)
        #expect(agent.errors.contains("takes a file or a Redis URL"), "\(agent.errors)")
    }

    #if Sodium
        @Test func `agents with one key find each other and search all servers, and one with another key is unknown`()
            async throws
        {
            let (hosts, port) = (try [Host(1), Host(2, users: ["bob@x", "carol@x"]), Host(3)], TestPort.next())
            defer { for host in hosts { host.server.stop() } }
            let agents = try zip(hosts, ["a", "a", "b"]).enumerated().map { index, pair in
                try pair.0.start(
                    "  key-file: key\n  listen: bin:127.0.0.\(index + 1):\(port)\n",
                    files: ["key": String(repeating: pair.1, count: 64)])
            }
            // Only the server of node 2 calls the tag active, and has carol.
            #expect(await happens { await hosts[0].get("/v1/nodes").text.contains(#"{"name":"vip/50","nodes":[2]}"#) })
            func holders(_ path: String) async -> [String: JSONValue] {
                let contacts = await hosts[0].get(path).json["contacts"]?.array ?? []
                return Dictionary(contacts.map { ($0["aor"]?.string ?? "", $0["nodes"] ?? .null) }) { $1 }
            }
            #expect(
                await happens { await holders("/v1/contacts") == ["alice@x": [1], "bob@x": [1, 2], "carol@x": [2]] })
            #expect(await happens { await holders("/v1/contacts/carol") == ["carol@x": [2]] })
            #expect(await happens { agents[2].errors.contains("each agent needs the same key") })
            #expect(await hosts[0].knows(3) == false)
            // No copy is current without the traffic, so nothing may count as compared.
            #expect(
                await happens {
                    await hosts[0].get("/v1/findings").text.contains("the phones of node 2, because")
                })

            let tags = try await hosts[0].run("tag", "--json")
            #expect(
                tags.output.contains(#""tag":"vip","node":2"#) && tags.errors.contains("asked the agent"), "\(tags)")
            let diff = try await hosts[0].run("diff")
            #expect(diff.status == 1 && diff.errors.contains("node 2, because its agent has no current"), "\(diff)")
            let contacts = try await hosts[0].run("contacts")
            #expect(
                contacts.output.contains("alice@x") && contacts.errors.contains("asking only the server"), "\(contacts)"
            )

            #expect(try await agents[1].interrupt() == 0)
            #expect(await happens { await hosts[0].knows(2) == false })
            #expect(await happens { await hosts[0].get("/v1/nodes").json["tags"] == [] })
            for agent in [agents[0], agents[2]] { #expect(try await agent.interrupt() == 0) }
        }
    #endif
}
