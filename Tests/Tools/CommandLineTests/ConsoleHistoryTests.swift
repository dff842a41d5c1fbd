#if SQLite
    import Foundation
    import FoundationNetworking
    import TestSupport
    import Testing

    /// `opensips-bin console --history`, with a member that serves its data.
    @Suite struct ConsoleHistoryTests {
        @Test func `a phone that left is found in the file: where it was, and its packets`() async throws {
            let file = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID().uuidString).db").path
            defer { for suffix in ["", "-wal", "-shm"] { try? FileManager.default.removeItem(atPath: file + suffix) } }
            let url = LoopbackCluster().address(_:)
            let serving = try RunningTool([
                "join", "--open", "--id", "1", "--listen", "bin:\(url(1))", "--release", "4.0", "--serve",
                "usrloc-contact-repl", "--seed", "--no-packets", "--log", "info",
            ])
            try await serving.addressesLogged()
            func send(_ arguments: [String], as sender: [String], to node: Int) async throws {
                let tool = try RunningTool(
                    ["send", "contact", "--to", "tcp:\(url(node))", "--to-node", "\(node)", "--release", "4.0"] + sender
                        + arguments)
                #expect(try await tool.end() == 0, "\(tool.errors)")
            }
            let alice = ["--aor", "alice", "--contact", "sip:alice@192.0.2.1", "--call-id", "a"]
            let asMember = ["--as-member", "bin:\(url(2))", "--id", "2"]
            try await send(alice, as: asMember, to: 1)

            let console = try RunningTool([
                "console", "--from", "1=bin:\(url(1))", "--id", "3", "--listen", "bin:\(url(3))", "--release", "4.0",
                "--http", "127.0.0.1:0", "--history", file, "--memory-limit", "1",
            ])
            func page() -> Substring? {
                console.errors.split(whereSeparator: \.isWhitespace).first { $0.hasPrefix("http://") }
            }
            try #require(await happens { page() != nil }, "\(console.errors)")
            let address = try #require(page())
            /// Returns the number of records or events in an answer of the API.
            func count(_ path: String) async -> Int {
                guard let url = URL(string: "\(address)v1/\(path)"),
                    let bytes = try? await URLSession.shared.data(from: url).0,
                    let answer = try? JSONSerialization.jsonObject(with: bytes) as? [String: Any]
                else { return 0 }
                return ((answer["contacts"] ?? answer["events"]) as? [Any])?.count ?? 0
            }
            #expect(await happens { await count("contacts/alice") == 1 }, "\(console.errors)")
            let time = Date().timeIntervalSince1970

            // The phone leaves node 1, which reports this, and then so many others that the memory is full.
            try await send(["--action", "delete"] + alice, as: asMember, to: 1)
            let asServer = ["--bind", "\(url(1).prefix { $0 != ":" })", "--id", "1"]
            try await send(["--action", "delete"] + alice, as: asServer, to: 3)
            try await send(
                ["--aor", "other{n}", "--contact", "sip:{n}@192.0.2.2", "--count", "6000"], as: asServer, to: 3)
            func isFilled() -> Bool {
                let sizes = ["", "-wal"].map {
                    (try? FileManager.default.attributesOfItem(atPath: file + $0)[.size] as? Int) ?? 0
                }
                return sizes.reduce(0, +) > 1 << 20
            }
            #expect(await happens(isFilled), "\(console.errors)")
            #expect(await count("contacts/alice") == 0)
            #expect(await count("contacts/alice?at=\(time)") == 1)
            #expect(await count("story?aor=alice") == 1, "the removal, but not the sync of the console")
            #expect(try await console.interrupt() == 0)
        }
    }
#endif
