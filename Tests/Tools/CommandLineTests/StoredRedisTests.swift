#if Redis
    import Foundation
    import TestSupport
    import Testing

    /// `opensips-bin contacts` and `dialogs`, for data that a mirror wrote to Redis.
    @Suite struct StoredRedisTests {
        private static let server = "/usr/bin/redis-server"

        /// A Redis server on a free port, which stores nothing on disk.
        private final class RedisProcess {
            let url: String
            private let process = Process()

            init(_ options: [String] = []) throws {
                let port = TestPort.next()
                url = "redis://127.0.0.1:\(port)"
                process.executableURL = URL(fileURLWithPath: StoredRedisTests.server)
                process.arguments =
                    [
                        "--port", "\(port)", "--bind", "127.0.0.1", "--save", "", "--appendonly", "no", "--daemonize",
                        "no",
                    ] + options
                process.standardOutput = FileHandle.nullDevice
                process.standardError = FileHandle.nullDevice
                try process.run()
            }

            deinit {
                // The child inherits a signal mask that blocks SIGTERM.
                kill(process.processIdentifier, SIGKILL)
            }
        }

        @Test(.enabled(if: FileManager.default.isExecutableFile(atPath: server), "redis-server is not installed"))
        func `a reader takes the password from the environment`() async throws {
            let redis = try RedisProcess(["--requirepass", "secret"])
            let arguments = ["contacts", "--store", redis.url]
            #expect(
                await happens {
                    (try? await RunningTool(arguments, environment: ["REDISCLI_AUTH": "secret"]).end()) == 0
                })
            #expect(try await RunningTool(arguments).end() == 1)
            withExtendedLifetime(redis) {}
        }

        @Test(.enabled(if: FileManager.default.isExecutableFile(atPath: server), "redis-server is not installed"))
        func `the commands print what the mirror wrote, as JSON lines and as a table`() async throws {
            let redis = try RedisProcess()
            let cluster = LoopbackCluster()
            let member = try await cluster.joined()
            let mirror = try RunningTool(
                ["mirror", "--open", "--to", redis.url, "--json", "--log", "info"] + cluster.visitor(3))
            try await mirror.addressesLogged()
            let contacts = ["--aor", "user{n}", "--contact", "sip:user{n}@10.0.0.1", "--call-id", "c{n}"]
            try await cluster.send(["contact", "--count", "20"] + contacts, from: 2, to: 3)
            #expect(
                await happens { mirror.lines.contains { $0.contains("\"waiting\":0,\"contacts\":20,") } },
                "\(mirror.output) \(mirror.errors)")
            let listing = try await cluster.output(["contacts", "--store", redis.url, "--json"])
            let found = try listing.lines.map { line in
                let object = try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any]
                return "\(object?["aor"] ?? "") \(object?["contact"] ?? "") \(object?["callid"] ?? "")"
            }
            #expect(Set(found) == Set((1...20).map { "user\($0) sip:user\($0)@10.0.0.1 c\($0)" }))
            #expect(found.count == 20)
            let table = try await cluster.output(["contacts", "--store", redis.url, "--aor", "user7"])
            #expect(table.output.contains("sip:user7@10.0.0.1"), "\(table.output)")
            #expect(!table.output.contains("user8"), "\(table.output)")
            #expect(table.errors.contains("1 contact"))
            let dialogs = try await cluster.output(["dialogs", "--store", redis.url, "--json"])
            #expect(dialogs.output.isEmpty, "\(dialogs.errors)")
            let counters = [
                (
                    ["profile", "--profile", "trunk", "--value", "a", "--count", "17"],
                    #"{"profile":"trunk","value":"a","dialogs":0,"count":17,"nodes":{"2":17}}"#
                ),
                (
                    ["pipe", "--name", "gw", "--limit", "100", "--count", "7"],
                    #"{"pipe":"gw","algorithm":"TAILDROP","limit":100,"flags":["bin"],"count":7,"nodes":{"2":7}}"#
                ),
            ]
            for (change, expected) in counters {
                var printed: [Substring] = []
                // Counters expire after ten seconds, and commands can take longer on a busy machine.
                for _ in 0..<10 where printed != [expected[...]] {
                    try await cluster.send(change, from: 2, to: 3)
                    printed = try await cluster.output([change[0] + "s", "--store", redis.url, "--json"]).lines
                }
                #expect(printed == [expected[...]])
            }
            #expect(try await mirror.interrupt(SIGTERM) == 0)
            _ = try await member.interrupt(SIGTERM)
            for (value, count, status) in [("all[2]:sub(36)", 20, Int32(0)), ("'short'", 19, 1)] {
                let script = "local all = redis.call('hgetall', KEYS[1]); redis.call('hset', KEYS[1], all[1], \(value))"
                let edit = try RunningTool(
                    ["-u", redis.url, "eval", script, "1", "contacts:{location/user7}"], tool: "/usr/bin/redis-cli")
                try #require(try await edit.end() == 0)
                let result = try await Tool.run(["contacts", "--store", redis.url, "--json"])
                #expect(result.lines.count == count && result.status == status, "\(result.errors)")
            }
        }

        @Test(
            .enabled(if: FileManager.default.isExecutableFile(atPath: server), "redis-server is not installed"),
            arguments: ["contacts", "dialogs", "profiles", "pipes"])
        func `a store that no mirror has written gets a warning`(command: String) async throws {
            let redis = try RedisProcess()
            #expect(
                await happens {
                    guard let tool = try? RunningTool([command, "--store", redis.url]) else { return false }
                    return (try? await tool.end()) == 0 && tool.errors.contains("warning: no mirror has written")
                })
            withExtendedLifetime(redis) {}
        }

        @Test func `an unreachable server is reported in one sentence`() async throws {
            let result = try await Tool.run(["contacts", "--store", "redis://127.0.0.1:1"])
            #expect(result.status == 1)
            #expect(result.errors == "opensips-bin: Redis: 127.0.0.1:1: Connection refused\n")
        }

        @Test(arguments: [
            ["contacts", "--store", "redis:"], ["dialogs", "--store", "redis://:1"],
            ["profiles", "--store", "redis://127.0.0.1:0"], ["pipes", "--store", "redis://"],
        ])
        func `an invalid store is reported, with status 2`(arguments: [String]) async throws {
            let result = try await Tool.run(arguments)
            #expect(result.status == 2)
            #expect(result.errors.contains("is not a store"), "\(result.errors)")
        }
    }
#endif
