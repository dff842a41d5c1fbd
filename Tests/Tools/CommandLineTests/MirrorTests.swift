import Foundation
import FoundationNetworking
import TestSupport
import Testing

/// `opensips-bin mirror`, with a member that serves its data.
@Suite struct MirrorTests {
    @Test(arguments: [
        (["mirror"], "--to"),
        (["mirror", "--to", "mysql:x", "--id", "9", "--listen", "bin:127.0.0.1:1", "--release", "4.0"], "mysql:x"),
        (["mirror", "--to", "redis://", "--id", "9", "--listen", "bin:127.0.0.1:1", "--release", "4.0"], "redis://"),
        (["mirror", "--to", "sqlite:x", "--id", "9"], "--listen"),
        (["mirror", "--to", "sqlite:x", "--local", "--restore"], "--from"),
    ])
    func `invalid arguments are reported, with status 2`(arguments: [String], part: String) async throws {
        let result = try await Tool.run(arguments)
        #expect(result.status == 2)
        #expect(result.errors.contains(part), "\(result.errors)")
    }

    #if SQLite
        @Test func `the file has the contacts of the cluster, even after a break of the mirror`() async throws {
            let directory = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
            try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
            defer { try? FileManager.default.removeItem(at: directory) }
            let file = directory.appendingPathComponent("mirror.db").path
            let url = LoopbackCluster().address(_:)
            let serving = try RunningTool([
                "join", "--open", "--id", "1", "--listen", "bin:\(url(1))", "--release", "4.0", "--serve",
                "usrloc-contact-repl",
                "--seed", "--no-packets", "--json", "--log", "info",
            ])
            try await serving.addressesLogged()
            func send(_ action: String, _ arguments: [String]) async throws {
                let result = try await Tool.run(
                    [
                        "send", "contact", "--action", action, "--to", "tcp:\(url(1))", "--as-member", "bin:\(url(2))",
                        "--id", "2", "--to-node", "1", "--release", "4.0",
                    ] + arguments)
                #expect(result.status == 0, "\(result.errors)")
            }
            try await send(
                "insert",
                ["--aor", "user{n}", "--contact", "sip:user{n}@10.0.0.1", "--count", "50", "--call-id", "c{n}"])
            func mirror(untilItHas count: Int) async throws {
                let mirror = try RunningTool([
                    "mirror", "--from", "1=bin:\(url(1))", "--id", "3", "--listen", "bin:\(url(3))", "--release", "4.0",
                    "--to", "sqlite:\(file)", "--json", "--http", "127.0.0.1:0",
                ])
                let isDone = await happens {
                    mirror.lines.contains {
                        $0.contains("\"event\":\"mirror\"") && $0.contains("\"waiting\":0,\"contacts\":\(count),")
                            && $0.contains("\"synced\":[\"usrloc-contact-repl\"]")
                    } && mirror.lines.contains { $0.contains("\"event\":\"current\"") }
                }
                #expect(isDone, "\(mirror.output) \(mirror.errors)")
                let page = try #require(
                    mirror.errors.split(whereSeparator: \.isWhitespace).first { $0.hasPrefix("http://") })
                let (health, _) = try await URLSession.shared.data(from: try #require(URL(string: page + "healthz")))
                #expect(String(decoding: health, as: UTF8.self) == "ok\n")
                let (metrics, _) = try await URLSession.shared.data(from: try #require(URL(string: page + "metrics")))
                let text = String(decoding: metrics, as: UTF8.self)
                #expect(text.contains("bin_mirror_held{kind=\"contacts\"} \(count).0\n"), "\(text)")
                #expect(text.contains("bin_mirror_records_waiting 0.0\n") && text.contains("bin_mirror_failing 0.0\n"))
                let second = try await Tool.run([
                    "mirror", "--from", "1=bin:\(url(1))", "--id", "4", "--listen", "bin:\(url(4))", "--to",
                    "sqlite:\(file)",
                ])
                #expect(second.status == 1 && second.errors.contains("another mirror writes it"), "\(second.errors)")
                #expect(try await mirror.interrupt(SIGTERM) == 0)
            }
            func stored() async throws -> [String: Int] {
                let result = try await Tool.run(["contacts", "--store", file, "--json"])
                #expect(result.status == 0 && result.errors.contains("the store may be stale"), "\(result.errors)")
                var stored: [String: Int] = [:]
                for line in result.lines {
                    let object = try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any]
                    stored[object?["aor"] as? String ?? ""] = object?["cseq"] as? Int
                }
                return stored
            }
            try await mirror(untilItHas: 50)
            #expect(try await stored() == Dictionary(uniqueKeysWithValues: (1...50).map { ("user\($0)", 1) }))
            let contact = ["--contact", "sip:user7@10.0.0.1", "--call-id", "c7", "--aor", "user7"]
            try await send("delete", contact + ["--cseq", "2"])
            try await send(
                "update", ["--contact", "sip:user8@10.0.0.1", "--call-id", "c8", "--aor", "user8", "--cseq", "9"])
            // No mirror is running, so the file is unchanged.
            #expect(try await stored().count == 50)
            try await mirror(untilItHas: 49)
            let after = try await stored()
            #expect(after.count == 49)
            #expect(after["user7"] == nil)
            #expect(after["user8"] == 9)
            _ = try await serving.interrupt(SIGTERM)
        }

        @Test func `a restore from a mistyped path is an error, and creates no file`() async throws {
            let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
            let url = LoopbackCluster().address(_:)
            let result = try await Tool.run([
                "mirror", "--from", "1=bin:\(url(1))", "--id", "3", "--listen", "bin:\(url(3))", "--to",
                "sqlite:\(file)",
                "--restore",
            ])
            #expect(result.status == 1 && result.errors.contains("does not exist"), "\(result.errors)")
            #expect(!FileManager.default.fileExists(atPath: file))
        }

        @Test func `a file that is not a database is reported in one sentence`() async throws {
            let result = try await Tool.run(["contacts", "--store", "/dev/null"])
            #expect(result.status == 1)
            #expect(result.errors.split(separator: "\n").count == 1, "\(result.errors)")
        }
    #endif
}
