import BINWire
import Foundation
import FoundationNetworking
import LibC
import TestSupport
import Testing

/// The commands for gossip members.
@Suite(.timeLimit(.minutes(5)), .serialized) struct GossipCommandTests {
    private func json(_ line: Substring?) throws -> [String: Any] {
        try #require(try JSONSerialization.jsonObject(with: Data((line ?? "").utf8)) as? [String: Any])
    }

    private func page(_ tool: RunningTool) async throws -> String {
        let found = await happens { tool.errors.contains("page at ") && tool.errors.hasSuffix("/\n") }
        try #require(found, "it does not serve: \(tool.errors)")
        let line = try #require(tool.errors.split(separator: "\n").first { $0.contains("page at ") })
        return String(try #require(line.split(separator: " ").last))
    }

    @Test func `members are listed, and state is set, read and followed from the shell`() async throws {
        let port = TestPort.next()
        let common = ["--round", "0.1", "--http", "127.0.0.1:0", "--json", "--flag", "vip=2,1:quorum:back=0.5"]
        let one = try RunningTool(["gossip", "--id", "1", "--listen", "bin:127.0.0.1:\(port)"] + common)
        let first = try await page(one)
        let two = try RunningTool(
            ["gossip", "--id", "2", "--listen", "bin:127.0.0.2:\(port)", "--from", "1=bin:127.0.0.1:\(port)"]
                + common)
        let second = try await page(two)
        #expect(await happens { one.output.contains("\"event\":\"member_up\",\"node\":2") })
        let members = try await Tool.run(["gossip", "members", "--json", "--http", first])
        #expect(members.status == 0)
        #expect(try members.lines.map { try json($0)["status"] as? String } == ["alive", "alive"])

        let watch = try RunningTool(["gossip", "state", "watch", "trunk", "--count", "2", "--json", "--http", second])
        // A watcher gets only the changes after its connection.
        let watchedPort = try #require(URL(string: second)?.port)
        func controlSockets() -> Int {
            let table = (try? WholeFile("/proc/net/unix").contents(upTo: 16 << 20)) ?? []
            return String(decoding: table, as: UTF8.self).ranges(of: "http/127.0.0.1:\(watchedPort)@").count
        }
        #expect(await happens { controlSockets() > 1 })
        #expect(watch.lines.isEmpty)
        try await Task.sleep(for: .milliseconds(300))
        #expect(try await Tool.run(["gossip", "state", "set", "trunk", "up & über", "--http", first]).status == 0)
        #expect(await happens { watch.lines.count == 1 })
        #expect(
            try await Tool.run(["gossip", "state", "get", "trunk", "--node", "1", "--http", second]).output
                == "up & über\n")
        let deleted = try await Tool.run(["gossip", "state", "delete", "trunk", "--json", "--http", first])
        #expect(deleted.status == 0 && deleted.output == #"{"key":"trunk","value":null}"# + "\n")
        #expect(try await watch.end() == 0)
        #expect(try json(watch.lines.last)["value"] is NSNull)
        #expect(try await Tool.run(["gossip", "state", "get", "trunk", "--http", first]).status == 3)
        let refused = try await Tool.run(["gossip", "state", "set", "url", "x", "--http", first])
        #expect(refused.status == 1 && refused.errors.contains("gossip uses itself"))

        #expect(await happens { two.output.contains("\"event\":\"acquired\",\"flag\":\"vip\"") })
        #expect(await happens { (try? await Tool.run(["gossip", "owners", "--http", first]))?.status == 0 })
        let owner = try json(try await Tool.run(["gossip", "owners", "--json", "--http", first]).lines.first)
        #expect(owner["owner"] as? Int == 2)
        #expect((owner["fence"] as? String).flatMap { UInt64($0) } != nil)

        #expect(try await two.interrupt() == 0)
        #expect(await happens { one.output.contains("\"event\":\"member_left\",\"node\":2") })
        #expect(await happens { (try? await Tool.run(["gossip", "owners", "--http", first]))?.status == 3 })
        #expect(try await one.interrupt(SIGTERM) == 0)
        #expect(
            try await Tool.run(["gossip", "members", "--http", first]).errors.contains(
                "no member of the gossip answers"))
    }

    @Test func `a cluster member serves its nodes, metrics and health over HTTP`() async throws {
        let (network, port) = (UInt8.random(in: 70..<250), UInt16(TestPort.next()))
        func join(_ id: Int, _ more: [String]) throws -> RunningTool {
            try RunningTool(
                [
                    "join", "--open", "--id", "\(id)", "--listen", "bin:127.0.\(network).\(id):\(port)", "--release",
                    "4.0",
                ] + more)
        }
        let one = try join(
            1,
            [
                "--http", "127.0.0.1:0", "--from", "2=bin:127.0.\(network).2:\(port)", "--serve",
                "usrloc-contact-repl",
            ])
        let found = await happens { one.errors.contains("nodes and metrics at ") && one.errors.hasSuffix("/\n") }
        try #require(found, "\(one.errors)")
        let address = String(try #require(one.errors.split(whereSeparator: \.isWhitespace).last))
        func get(_ path: String) async throws -> (status: Int, text: String) {
            let (data, response) = try await URLSession.shared.data(from: try #require(URL(string: address + path)))
            return ((response as? HTTPURLResponse)?.statusCode ?? 0, String(decoding: data, as: UTF8.self))
        }
        let alone = (200, "ok; no other node is reachable\n")
        #expect(try await get("healthz") == alone)
        let two = try join(2, ["--from", "1=bin:127.0.\(network).1:\(port)"])
        for _ in 0..<1000 where try await get("healthz") == alone { try await Task.sleep(for: .milliseconds(10)) }
        #expect(try await get("healthz") == (200, "ok\n"))
        let nodes = try json(try await get("nodes").text[...])
        let other = try #require((nodes["nodes"] as? [[String: Any]])?.first)
        #expect(other["node"] as? Int == 2 && other["link"] as? String == "up" && other["via"] as? Int == 2)
        #expect(try await get("metrics").text.contains("bin_node_links_up{cluster=\"1\"} 1"))
        #expect(try await get("nothing").status == 404)
        _ = try await two.interrupt(SIGKILL)
        for _ in 0..<1000 where try await get("healthz") == (200, "ok\n") {
            try await Task.sleep(for: .milliseconds(20))
        }
        #expect(try await get("healthz") == alone, "a node that serves is not restarted when others need it")
        #expect(try await one.interrupt() == 0)
    }

    @Test func `a cluster member with gossip owns flags`() async throws {
        let (network, port) = (UInt8.random(in: 70..<250), UInt16(TestPort.next()))
        func join(_ id: Int, _ more: [String]) throws -> RunningTool {
            let own = ["--id", "\(id)", "--listen", "bin:127.0.\(network).\(id):\(port)", "--release", "4.0", "--json"]
            return try RunningTool(
                ["join", "--open", "--gossip", "--round", "0.1", "--flag", "vip=2,1:quorum:back=0.5"] + own + more)
        }
        let one = try join(1, ["--site", "Bonn", "--http", "127.0.0.1:0"])
        let page = try await page(one)
        let two = try join(2, ["--from", "1=bin:127.0.\(network).1:\(port)"])
        #expect(await happens { two.output.contains("\"event\":\"acquired\",\"flag\":\"vip\"") }, "\(two.errors)")
        #expect(try await Tool.run(["gossip", "members", "--http", page]).output.contains("Bonn"))
        #expect(await happens { (try? await Tool.run(["gossip", "owners", "--http", page]))?.status == 0 })
        #expect(try await two.interrupt() == 0)
        #expect(try await one.interrupt() == 0)
        let alone = try await Tool.run([
            "join", "--id", "1", "--listen", "bin:127.0.0.1:5", "--release", "4.0", "--flag", "vip=1",
        ])
        #expect(alone.status == 2 && alone.errors.contains("--gossip"))
    }

    #if Sodium
        @Test func `a key file is read again on SIGHUP, and members go on`() async throws {
            let (old, new) = (String(repeating: "01", count: 32), String(repeating: "02", count: 32))
            let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
            defer { try? FileManager.default.removeItem(at: file) }
            try Data(old.utf8).writePrivately(to: file.path)
            let port = TestPort.next()
            func start(_ id: Int) throws -> RunningTool {
                try RunningTool([
                    "gossip", "--id", "\(id)", "--listen", "bin:127.0.0.\(id):\(port)", "--from",
                    "1=bin:127.0.0.1:\(port)", "--round", "0.1", "--json", "--key-file", file.path,
                ])
            }
            var tools = try [start(1), start(2)]
            #expect(await happens { tools[0].output.contains(#""event":"member_up","node":2"#) })
            #expect(await happens { tools[1].output.contains(#""event":"member_up","node":1"#) })
            for (step, text) in ["\(old)\n\(new)", "\(new)\n\(old)", new].enumerated() {
                try Data(text.utf8).writePrivately(to: file.path)
                for tool in tools { tool.send(SIGHUP) }
                for tool in tools {
                    #expect(await happens { tool.errors.components(separatedBy: "read again").count == step + 2 })
                }
            }
            tools.append(try start(3))
            for tool in tools.prefix(2) {
                #expect(await happens { tool.output.contains(#""event":"member_up","node":3"#) })
            }
            try Data("secret".utf8).writePrivately(to: file.path)
            tools[0].send(SIGHUP)
            #expect(await happens { tools[0].errors.contains("nothing is changed") })
            #expect(!tools[0].errors.contains("secret"))
            for tool in tools {
                #expect(!tool.output.contains("member_down"))
                #expect(try await tool.interrupt() == 0)
            }
        }

        @Test func `a cluster member with gossip reads its key file again on SIGHUP`() async throws {
            let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
            defer { try? FileManager.default.removeItem(at: file) }
            try Data(String(repeating: "5a", count: 32).utf8).writePrivately(to: file.path)
            let (network, port) = (UInt8.random(in: 70..<250), UInt16(TestPort.next()))
            let arguments = [
                "join", "--gossip", "--id", "1", "--listen", "bin:127.0.\(network).1:\(port)", "--release", "4.0",
                "--key-file", file.path,
            ]
            // Under nohup, a signal that arrives too early does not end the process.
            let member = try RunningTool([Tool.path] + arguments, tool: "/usr/bin/nohup")
            let isRead = await happens {
                member.send(SIGHUP)
                return member.errors.contains("\(file.path): read again")
            }
            #expect(isRead, "\(member.errors)")
            #expect(try await member.interrupt() == 0)
            #expect(!member.errors.contains("configuration file"))
        }
    #endif

    /// `bin-dev simulate processes --seconds 600` runs this test for longer. The rounds have their default length, because an
    /// election must end within one of them, also on a busy machine.
    @Test func `killed and partitioned gossip members keep the guarantees`() async throws {
        let tool = try RunningTool(
            ["simulate", "processes", "--nodes", "9", "--round", "1", "--seconds", "0", "--json"],
            tool: Tool.path(of: "bin-dev"))
        #expect(try await tool.end(within: .seconds(500)) == 0)
        let object = try json(tool.lines.first)
        #expect(object["violations"] as? [String] == [])
        #expect((object["takeoverSeconds"] as? [Double])?.count == 1)
        #expect((object["healSeconds"] as? [Double])?.count == 1)
    }

    @Test(arguments: [
        (["--id", "0"], "--id"), (["--id", "1", "--from", "x"], "'x'"),
        (["--id", "1", "--round", "0"], "--round"),
        (["--id", "1", "--flag", "vip"], "NAME="), (["--id", "1", "--flag", "vip=1,1"], "twice"),
        (["--id", "1", "--flag", "vip=1:often"], "often"), (["--id", "1", "--flag", "vip=70000"], "65535"),
        (["--id", "1", "--flag", "a=1", "--flag", "a=2"], "two flags have the name a"),
        (["--id", "1", "--http", "here"], "here"),
        (["--id", "1", "--group", "a b"], "spaces"), (["--id", "1", "--listen", "bin:192.0.2.1:5"], "--key-file"),
        (["--id", "1", "--accept-unencrypted"], "--key-file"),
    ])
    func `invalid arguments of gossip are reported in one sentence, with status 2`(arguments: [String], word: String)
        async
        throws
    {
        let result = try await Tool.run(["gossip", "--listen", "bin:127.0.0.1:5"] + arguments)
        #expect(result.status == 2)
        #expect(result.errors.contains(word))
    }

    @Test func `an address of another machine is reported, with status 1`() async throws {
        let tool = try RunningTool(["gossip", "--insecure", "--id", "1", "--listen", "bin:192.0.2.1:5700"])
        #expect(try await tool.end() == 1)
        #expect(tool.errors.contains("cannot listen at bin:192.0.2.1:5700"))
    }

    @Test func `a damaged memory file is reported, with status 1`() async throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
        try Data("hello".utf8).write(to: URL(fileURLWithPath: path))
        defer { try? FileManager.default.removeItem(atPath: path) }
        let result = try await Tool.run(["gossip", "--id", "1", "--listen", "bin:127.0.0.1:5", "--memory", path])
        #expect(result.status == 1)
        #expect(
            result.errors
                == "opensips-bin: cannot read the memory file \(path): it is damaged, or another kind of file\n")
    }
}
