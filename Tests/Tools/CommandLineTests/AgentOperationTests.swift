#if Sodium
    import BINFormats
    import BINWeb
    import BINWire
    import Foundation
    import NIOHTTP1
    import StandIns
    import TestSupport
    import Testing

    /// The commands of an operator, beside an agent that `agent setup` has configured.
    @Suite struct AgentOperationTests {
        private let server: StandInServer
        private let port = TestPort.next()

        init() throws { server = try StandInServer(1, users: ["planted-user@x"]) }

        private var config: String { server.folder + "/config.yaml" }
        private var environment: [String: String] {
            ["HOME": server.folder, "OPENSIPS_BIN_CONFIG": config, "RUNTIME_DIRECTORY": server.folder]
        }

        private func run(_ arguments: String...) async throws -> Tool.Result {
            try await Tool.run(arguments, environment: environment)
        }
        private func read(_ name: String) -> String {
            (try? String(contentsOfFile: "\(server.folder)/\(name)", encoding: .utf8)) ?? ""
        }
        private func write(_ text: String) throws { try text.write(toFile: config, atomically: true, encoding: .utf8) }

        private func start() async throws -> RunningTool {
            try write("agent:\n  http: \(port)\n  listen: bin:127.0.0.1:\(TestPort.next())\n  row: none\nheal: off\n")
            let plan = try await run("agent", "setup", "--config", config)
            #expect(
                plan.status == 1 && plan.output.contains("+   token-for: writes") && read("token").isEmpty, "\(plan)")
            let done = try await run("agent", "setup", "--config", config, "--yes")
            try #require(done.status == 0 && done.output.contains("--key-file gossip.keys"), "\(done)")
            #expect(try await run("agent", "setup", "--config", config).output.contains("Nothing needs a change"))
            let agent = try RunningTool(["agent", "--state", server.folder + "/state"], environment: environment)
            try #require(
                await happens { (try? await run("status"))?.output.contains("seen from node 1") == true },
                "\(agent.errors)")
            return agent
        }

        @Test(arguments: [false, true]) func `validating warns of two servers without a witness`(hasWitness: Bool)
            async throws
        {
            defer { server.stop() }
            try Data((String(repeating: "5a", count: 32) + "\n").utf8).writePrivately(to: server.folder + "/keys")
            try write(
                "tags: [{name: vip/1, preference: [1, 2]}]\nagent: {key-file: keys}\n"
                    + (hasWitness ? "failover: {witnesses: [3]}\n" : ""))
            let result = try await run("agent", "validate")
            #expect(result.status == 0 && result.errors.contains("two nodes need a witness") != hasWitness, "\(result)")
        }

        /// Sends a request with headers that `HTTPCall` lacks, and returns the first line of the answer.
        private func status(of method: String, _ path: String, _ headers: String = "") async throws -> String {
            let request = "\(method) \(path) HTTP/1.1\r\nHost: 127.0.0.1:\(port)\r\n\(headers)Content-Length: 0\r\n\r\n"
            return try await withCheckedThrowingContinuation { continuation in
                let (process, pipe) = (Process(), Pipe())
                process.executableURL = URL(fileURLWithPath: "/bin/bash")
                process.arguments = [
                    "-c", #"exec 3<>/dev/tcp/127.0.0.1/$0; printf %s "$1" >&3; head -c 12 <&3"#, "\(port)", request,
                ]
                process.standardOutput = pipe
                process.terminationHandler = { _ in
                    continuation.resume(
                        returning: String(decoding: pipe.fileHandleForReading.availableData.suffix(3), as: UTF8.self))
                }
                do { try process.run() } catch { continuation.resume(throwing: error) }
            }
        }

        @Test func `each writing route needs the token, and refuses other sites`() async throws {
            defer { server.stop() }
            let agent = try await start()
            let token = "Authorization: Bearer \(read("token").dropLast())\r\n"
            let routes =
                ["repairs/resume", "repairs/forget", "repairs/plan", "agents", "notify"].map { ("POST", "/v1/\($0)") }
                + ["/v1/planned/pause", "/tags/vip", "/drained/1", "/state/a", "/v1/published", "/v1/leases/a"].map {
                    ("PUT", $0)
                }
            for (method, path) in routes {
                #expect(try await status(of: method, path) == "401", "\(path)")
                for header in [
                    "Origin: http://other.example", "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate",
                ] {
                    #expect(try await status(of: method, path, token + header + "\r\n") == "403", "\(path)")
                }
            }
            #expect(
                try await status(of: "GET", "/", "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\n") == "200")
            #expect(try await run("failover", "drain", "--reason", "kernel", "--for", "5m").status == 0)
            #expect(try await run("status").output.contains("planned: node 1 is drained until"))
            #expect(try await run("failover", "resume").errors.contains("the drain of node 1 has ended"))
            #expect(try await agent.interrupt() == 0)
        }

        @Test func `an order says that it is not saved`() async throws {
            defer { server.stop() }
            let agent = try await start()
            try FileManager.default.createDirectory(
                atPath: server.folder + "/state/planned.json/obstacle", withIntermediateDirectories: true)
            for words in [["silence", "node-down"], ["failover", "drain"]] {
                let result = try await Tool.run(
                    words + ["--reason", "work", "--for", "5m", "--config", config],
                    environment: ["HOME": server.folder])
                #expect(result.status == 1 && result.errors.contains("in effect, but not saved"), "\(result)")
            }
            #expect(try await run("status").output.contains("planned: node 1 is drained until"))
            #expect(try await agent.interrupt() == 0)
        }

        @Test func `a change of the keys reloads the agent, also without its runtime folder`() async throws {
            defer { server.stop() }
            let agent = try await start()
            func keys(_ words: String...) async throws -> Tool.Result {
                try await Tool.run(["agent", "keys", "--config", config] + words, environment: ["HOME": server.folder])
            }
            try #require(await happens { (try? await keys("--json"))?.output.contains(#""keys":[""#) == true })
            let added = try await keys("--add")
            let (new, file) = (String(added.output.dropLast().suffix(8)), read("gossip.keys"))
            let used = try await keys("--use", new)
            #expect(added.status == 0 && used.status == 0 && read("gossip.keys") != file, "\(added) \(used)")
            #expect(try await agent.interrupt() == 0)
        }

        @Test func `an agent without a runtime folder takes orders, whatever its token`() async throws {
            defer { server.stop() }
            try write("agent:\n  http: \(port)\n  row: none\n")
            let token = server.folder + "/other-token"
            try Data(String(repeating: "t", count: 32).utf8).writePrivately(to: token)
            let plain = ["HOME": server.folder, "OPENSIPS_BIN_CONFIG": config]
            let agent = try RunningTool(["agent", "--token-file", token], environment: plain)
            try #require(await happens { (try? await run("status"))?.output.contains("seen from node 1") == true })
            #expect(try await status(of: "GET", "/v1/nodes") == "401")
            #expect(try await run("agent", "unlink").output.contains("does not hinder the stop"))
            #expect(try await run("agent", "reload").output.contains("nothing has changed"))
            #expect(try await agent.interrupt() == 0)
            #expect(try await run("agent", "unlink").output.contains("No agent answers"))
        }

        @Test func `an agent without a token makes one`() async throws {
            defer { server.stop() }
            try write("agent:\n  http: \(port)\n  row: none\n")
            let agent = try RunningTool(["agent", "--state", server.folder + "/new"], environment: environment)
            try #require(await happens { (try? await run("status"))?.output.contains("seen from node 1") == true })
            let name = "new/agent-\(port).token"
            let mode = try FileManager.default.attributesOfItem(atPath: "\(server.folder)/\(name)")[.posixPermissions]
            #expect(mode as? Int == 0o600)
            let order = "/v1/planned/silence/node-down?reason=work&seconds=60"
            #expect(try await status(of: "PUT", order) == "401")
            #expect(try await status(of: "PUT", order, "Authorization: Bearer \(read(name).dropLast())\r\n") == "200")
            #expect(try await agent.interrupt() == 0)
        }

        @Test(arguments: [
            "mirror: redis://:planted@127.0.0.1", "mi: http://user:planted@127.0.0.1:8888/mi",
            "notify: curl https://chat.example.org/hooks/planted", "mirror: redis://:a/planted@127.0.0.1",
            "notify: curl -u pager:planted http://127.0.0.1",
        ])
        func `a password that all users can read is refused`(line: String) async throws {
            defer { server.stop() }
            try write(line + "\n")
            chmod(config, 0o644)
            let open = try await run("agent", "validate")
            #expect(
                open.status == 2 && open.errors.contains("chmod o= \(config)") && !open.errors.contains("planted"),
                "\(open)")
            chmod(config, 0o640)
            #expect(try await run("agent", "validate").status == 0)
        }

        @Test func `a key that all users can read is refused`() async throws {
            defer { server.stop() }
            let key = "/tmp/key-\(UUID().uuidString)"
            try Data(String(repeating: "5a", count: 32).utf8).writePrivately(to: key)
            defer { unlink(key) }
            try write("agent: {key-file: \(key)}\n")
            #expect(try await run("agent", "validate").status == 0)
            chmod(key, 0o644)
            let open = try await run("agent", "validate")
            #expect(open.status == 2 && open.errors.contains("chmod o= \(key)"), "\(open)")
        }

        @Test func `a crash of the agent is notified with the default settings`() async throws {
            defer { server.stop() }
            let first = try await start()
            try #require(await happens { read("state/presence.json").contains(#""node":1"#) })
            let state = read("state/presence.json")
            #expect(try await first.interrupt() == 0 && read("state/presence.json").contains(#""stopped":true"#))
            try state.write(toFile: server.folder + "/state/presence.json", atomically: true, encoding: .utf8)
            try write(read("config.yaml") + "notify: cat >>\(server.folder)/notes\n")
            let agent = try RunningTool(["agent", "--state", server.folder + "/state"], environment: environment)
            #expect(await happens { read("notes").contains(#"{"event":"restart","key":"restart agent 1""#) })
            #expect(try await agent.interrupt() == 0)
        }

        @Test func `a reload applies everything or nothing, and a report has no secrets`() async throws {
            defer { server.stop() }
            let agent = try await start()
            let good = read("config.yaml")
            for (line, cause) in [
                ("miror: a", "line 10: unknown key"), ("state: on", "a change of state needs a restart"),
            ] {
                try write(good + line)
                let result = try await run("agent", "reload")
                #expect(result.status == 1 && result.errors.contains(cause), "\(result)")
                let status = try await run("status", "--http", "\(port)")
                #expect(status.output.contains("seen from node 1"), "\(status)")
            }
            try write(good + "tags: [vip]\nnotify: 'cat >>\(server.folder)/notes # planted-command'\n")
            #expect(try await run("agent", "validate").errors.contains("line 10: the agent does not move the tag vip"))
            #expect(try await run("agent", "reload").output == "reloaded with changes of notify\n")
            let keys = read("gossip.keys")
            #expect(try await run("agent", "keys", "--add").status == 0 && read("gossip.keys").hasPrefix(keys))
            #expect(try await run("agent", "keys", "--json").output.contains(/"keys":\["\w{8}","\w{8}"\]/))

            try #require(rename(server.fifo, server.fifo + ".away") == 0)
            #expect(
                await happens { read("notes").contains(#"{"event":"found","key":"silent-server node 1""#) },
                "\(agent.errors)")
            #expect(
                try await run("silence", "silent-server", "--reason", "$(planted-reason)", "--for", "1h").status == 0)
            #expect(await happens { read("notes").contains(#"{"event":"silenced","key":"silent-server node 1""#) })
            #expect(try await run("history").output.contains("Node 1 cannot be asked"))
            let report = try await run("agent", "report").output
            let version = String(try await Tool.run(["--version"]).output.dropLast())
            #expect(report.contains("silent-server") && report.contains(version))
            for secret in ["planted", String(keys.prefix(64)), String(read("token").dropLast())] {
                #expect(!report.contains(secret))
            }

            try write(good + "notify: {command: sleep 60, timeout: 0.2}")
            #expect(try await run("agent", "reload").status == 0)
            #expect(try await run("agent", "notify").errors.contains("did not end in time"))
            #expect(
                await happens { (try? await run("status"))?.output.contains("warning  failed-notification") == true })
            #expect(try await agent.interrupt() == 0)
        }
    }
#endif
