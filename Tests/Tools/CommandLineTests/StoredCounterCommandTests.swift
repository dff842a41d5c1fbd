#if SQLite
    import Foundation
    import TestSupport
    import Testing

    /// `opensips-bin profiles` and `pipes`, for a file that a mirror writes.
    @Suite struct StoredCounterCommandTests {
        private static func objects(_ command: String, _ file: String) async throws -> [NSDictionary] {
            let tool = try await LoopbackCluster().output([command, "--store", file, "--json"])
            return try tool.lines.map {
                try #require(JSONSerialization.jsonObject(with: Data($0.utf8)) as? NSDictionary)
            }
        }

        @Test func `a mirror writes the counters of nodes and removes those of silent nodes`() async throws {
            let directory = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
            try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
            defer { try? FileManager.default.removeItem(at: directory) }
            let file = directory.appendingPathComponent("mirror.db").path
            let cluster = LoopbackCluster()
            let member = try await cluster.joined()
            let mirror = try RunningTool(
                ["mirror", "--open", "--to", "sqlite:\(file)", "--json", "--log", "info"] + cluster.visitor(3))
            try await mirror.addressesLogged()
            let profile = ["profile", "--profile", "trunk", "--value", "a", "--count", "17"]
            let pipe = ["pipe", "--name", "gw", "--limit", "100", "--algorithm", "tailDrop", "--count", "7"]
            func says(_ profiles: Int, _ pipes: Int) -> Bool {
                mirror.lines.contains {
                    $0.contains("\"waiting\":0,") && $0.contains("\"profiles\":\(profiles),\"pipes\":\(pipes),")
                }
            }
            let sender = try cluster.keepSending([pipe, profile], from: 2, to: 3)
            #expect(await happens { says(1, 1) }, "\(mirror.output) \(mirror.errors) \(sender.errors)")
            // A counter can still expire between two packets on a busy machine, so a reading is repeated up to five times.
            func reading<Value>(_ read: () async throws -> Value, until isExpected: (Value) -> Bool) async throws
                -> Value
            {
                var value = try await read()
                for _ in 0..<5 where !isExpected(value) { value = try await read() }
                return value
            }
            let profiles: [NSDictionary] = [
                ["profile": "trunk", "value": "a", "dialogs": 0, "count": 17, "nodes": ["2": 17]]
            ]
            #expect(
                try await reading({ try await Self.objects("profiles", file) }, until: { $0 == profiles }) == profiles)
            let pipes: [NSDictionary] = [
                [
                    "pipe": "gw", "algorithm": "TAILDROP", "limit": 100, "flags": ["bin"], "count": 7,
                    "nodes": ["2": 7],
                ]
            ]
            #expect(try await reading({ try await Self.objects("pipes", file) }, until: { $0 == pipes }) == pipes)
            let table = try await reading(
                { try await cluster.output(["profiles", "--store", file]).output }, until: { !$0.isEmpty })
            #expect(table.contains("dialogs") && table.contains("2: 17"), "\(table)")
            #expect(try await sender.interrupt(SIGTERM) == 0, "\(sender.errors)")
            // The counters of a node expire ten seconds after its last packet.
            #expect(await happens { says(0, 1) }, "\(mirror.output)")
            #expect(await happens { (try? await Self.objects("profiles", file))?.isEmpty == true })
            #expect(try await mirror.interrupt(SIGTERM) == 0)
            _ = try await member.interrupt(SIGTERM)
        }

        @Test func `a file that is not a database is reported in one sentence`() async throws {
            for command in ["profiles", "pipes"] {
                let result = try await Tool.run([command, "--store", "/dev/null"])
                #expect(result.status == 1)
                #expect(result.errors.split(separator: "\n").count == 1, "\(result.errors)")
            }
        }

        @Test func `--for and --expiry cannot be combined with a file`() async throws {
            for option in ["--for", "--expiry"] {
                let result = try await Tool.run(["pipes", "--store", "x.db", option, "3"])
                #expect(result.status == 2)
                #expect(result.errors.contains(option), "\(result.errors)")
            }
        }
    }
#endif
