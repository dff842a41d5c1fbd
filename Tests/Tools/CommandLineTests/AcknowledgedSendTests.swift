import BINFormats
import Foundation
import TestSupport
import Testing

/// The option `--acknowledged` of `send`, `replay` and `conformance`, with `listen` as the receiver.
@Suite(.timeLimit(.minutes(5))) struct AcknowledgedSendTests {
    private let contacts = "contact -r 4.0 --id 7 --to-node 1 --aor u{n} --contact sip:x --count 50".split(
        separator: " "
    )
    .map(String.init)

    @Test(arguments: [[], ["--compress"]]) func `a second listener gets what the first has left`(options: [String])
        async throws
    {
        let address = "127.0.0.1:\(TestPort.next())"
        let first = try RunningTool(["listen", "--tcp", address, "--count", "31"])
        _ = try await first.addresses()
        let send = try RunningTool(
            ["send"] + contacts + ["--to", "tcp:\(address)", "--acknowledged", "--connect-timeout", "90"] + options)
        #expect(try await first.end() == 0)
        let second = try RunningTool(["listen", "--tcp", address])
        #expect(try await send.end() == 0, "\(send.errors)")
        #expect(send.errors.contains("100 packets sent"))
        #expect(try await second.interrupt() == 0)
        let users = (first.lines + second.lines).compactMap {
            $0.split(separator: " ").first { $0.hasPrefix("u") && $0.count < 4 }
        }
        #expect(users == (1...50).flatMap { ["u\($0)", "u\($0)"] })
    }

    @Test func `replay delivers a capture with acknowledgements`() async throws {
        let listener = try RunningTool(["listen", "--tcp", "127.0.0.1:0"])
        let address = try #require(try await listener.addresses().first)
        let replay = try await Tool.run([
            "replay", Repository.path("Tests/Corpus/captures/4.0.1/usrloc.pcap"), "--to", address, "--speed", "max",
            "--filter", "aor=alice", "--acknowledged", "--connect-timeout", "90",
        ])
        #expect(replay.status == 0, "\(replay.errors)")
        // The listener has printed each packet before it acknowledged it.
        #expect(!listener.lines.isEmpty && replay.errors.contains("\(listener.lines.count) packets sent"))
    }

    @Test func `the option is refused over UDP`() async throws {
        let send = try await Tool.run(["send"] + contacts + ["--to", "udp:127.0.0.1:9", "--acknowledged"])
        #expect(send.status == 2 && send.errors.contains("--acknowledged needs tcp: or tls:"))
    }

    @Test func `listen passes the conformance cases`() async throws {
        let listener = try RunningTool(["listen", "--tcp", "127.0.0.1:0", "--quiet"])
        let address = try #require(try await listener.addresses().first)
        let run = try await Tool.run(["conformance", "--target", address, "--acknowledged", "--patience", "90"])
        #expect(run.status == 0 && run.lines.last == "10 passed, 0 failed, 0 skipped", "\(run.output)\(run.errors)")
    }
}
