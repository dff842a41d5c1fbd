import Testing

/// The commands `compat` and `describe`.
@Suite struct DescribeTests {
    @Test func `all messages are listed`() async throws {
        let result = try await Tool.run(["describe"])
        #expect(result.status == 0)
        #expect(
            result.lines.contains {
                $0.contains("usrloc-contact-repl") && $0.contains("contact-insert") && $0.contains("U-K")
            })
        #expect(result.lines.contains { $0.contains("tm-repl") })
    }

    @Test func `with a release, only its own layout is described`() async throws {
        let result = try await Tool.run(["describe", "usrloc-contact-repl/contact-insert", "--release", "3.4"])
        #expect(result.status == 0)
        #expect(result.output.contains("U-J: 3.1.3–3.5"))
        #expect(!result.output.contains("U-K"))
        #expect(result.output.contains("matchParams"))
    }

    @Test(
        arguments: [
            (["describe", "unheard-of"], "there is no capability 'unheard-of'", 2),
            (["describe", "pua/unheard-of"], "pua has: CL_PUA_UPDATE_PRES", 2),
            (["describe", "pua", "--release", "2.4"], "does not send pua", 3),
            (["describe", "pua", "--release", "x"], "is not an OpenSIPS release", 2),
            (["compat", "3.4"], "Missing expected argument", 2),
            (["compat", "3.4", "x"], "is not an OpenSIPS release", 2),
        ] as [([String], String, Int32)])
    func `an unknown capability, message or release is reported`(arguments: [String], words: String, status: Int32)
        async
        throws
    {
        let result = try await Tool.run(arguments)
        #expect(result.status == status)
        #expect(result.errors.contains(words), "\(result.errors)")
    }

    @Test func `two releases are compared in both directions`() async throws {
        let result = try await Tool.run(["compat", "3.2", "3.3"])
        #expect(result.status == 0)
        #expect(result.output.contains("3.2.19 → 3.3.10"))
        #expect(result.output.contains("3.3.10 → 3.2.19"))
        #expect(result.lines.filter { $0.contains("corrupts") && $0.contains("pipe-counters") }.count == 2)
        let json = try await Tool.run(["compat", "--json", "3.2", "3.3"])
        #expect(
            json.output.contains(
                #"{"capability":"ratelimit-pipe-repl","message":"pipe-counters","from":"3.2.19","to":"3.3.10","verdict":"corrupts","detail":"algorithm is read as flags","#
            ))
    }

    @Test func `for messages that are not understood, compat tells what a relay does`() async throws {
        let contacts = try await Tool.run(["compat", "3.4", "3.6"]).lines.filter { $0.contains("contact-insert") }
        #expect(contacts.map { $0.split(separator: " ")[3] } == ["-", "translated"])
        let json = try await Tool.run(["compat", "--json", "3.4", "3.6"])
        #expect(json.output.contains(#""detail":"3.4.18 does not accept version 5","relay":"synced"}"#))
    }

    @Test func `with --json, each message is an object`() async throws {
        let all = try await Tool.run(["describe", "--json"]).lines
        #expect(all.count == (try await Tool.run(["describe"]).lines.count) - 1)
        let message = try await Tool.run([
            "describe", "--json", "usrloc-contact-repl/contact-delete", "--release", "4.0",
        ])
        #expect(message.lines.count == 1 && message.output.contains(#""fields":[{"field":"#), "\(message.output)")
    }
}
