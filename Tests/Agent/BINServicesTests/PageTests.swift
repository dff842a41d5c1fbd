import BINAnalysis
import BINCapture
import BINCluster
import BINGossip
import BINMessages
import BINNode
import BINWire
import Foundation
import Logging
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

@testable import BINServices
@testable import BINWeb

/// The page in a real browser, if Chromium is installed.
@Suite(.timeLimit(.minutes(2))) struct PageTests {
    private static let browser = ["chromium", "chromium-browser", "google-chrome"].map { "/usr/bin/\($0)" }
        .first { FileManager.default.isExecutableFile(atPath: $0) }

    /// Runs the browser with the width of a phone.
    private func browse(_ options: [String]) async throws -> Data {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let output = folder.appendingPathComponent("output")
        try Data().write(to: output)
        let process = Process()
        process.executableURL = URL(fileURLWithPath: try #require(Self.browser))
        process.arguments =
            [
                "--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--window-size=390,844",
                "--user-data-dir=\(folder.path)/profile",
            ] + options
        process.standardOutput = try FileHandle(forWritingTo: output)
        process.standardError = FileHandle.nullDevice
        // Waiting must not block a thread that the node under test needs.
        try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
            process.terminationHandler = { _ in continuation.resume() }
            do { try process.run() } catch { continuation.resume(throwing: error) }
        }
        return try Data(contentsOf: output)
    }

    /// Loads itself again until the members, an event and a packet have arrived, at most for half a minute.
    private static let late = """
        window.rounds = (window.rounds || 0) + 1;
        var hasArrived = id("events").textContent.includes("key") && id("packets").textContent.includes("SUMMARY")
            && id("title").textContent.startsWith("Node") && id("owners").textContent.includes("vip5");
        if (hasArrived || rounds > 300) document.body.dataset.width = document.documentElement.scrollWidth;
        else document.write('<script src="late"></' + 'script>');
        """

    @Test(.enabled(if: browser != nil, "Chromium is not installed"))
    func `the page shows members, state, owners and events as text, within the width of a phone`() async throws {
        let port = TestPort.next()
        var member = GossipConfiguration(cluster: 7, node: 5, url: BINEndpoint(host: "127.0.0.1", port: port))
        member.flags = [FlagConfiguration("vip", preferred: [5])]
        member.timing = GossipTiming(interval: .milliseconds(100))
        // A neighbour that does not exist, so that there are packets to see.
        member.neighbours = [BINEndpoint(host: "127.0.0.1", port: port + 1)]
        var configuration = GossipNode.Configuration(member: member)
        configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let node = try GossipNode(configuration)
        let site = GossipSite(node, member)
        var listening = HTTPListener.Configuration(HostAndPort("127.0.0.1", 0))
        listening.logger = configuration.logger
        let listener = try await HTTPListener.bind(listening) { request in
            guard request.path == "/" else {
                guard request.path == "/late" else { return await site.respond(request) }
                try? await Task.sleep(for: .milliseconds(100))
                return HTTPResponse(status: .ok, type: "text/javascript", body: .bytes(Array(Self.late.utf8)))
            }
            // The browser prints the page as soon as it is loaded. The script `late` delays this.
            guard case .bytes(let html) = await site.respond(request).body else { return .text(.notFound, "") }
            let text = String(decoding: html, as: UTF8.self)
                .replacingOccurrences(of: "</body>", with: "<script src=\"late\"></script></body>")
            return HTTPResponse(status: .ok, type: "text/html; charset=utf-8", body: .bytes(Array(text.utf8)))
        }
        let address = "http://127.0.0.1:\(listener.localAddress.port ?? 0)/"
        let dom = try await withThrowingTaskGroup(of: String?.self) { group in
            group.addTask {
                try await node.run()
                return nil
            }
            group.addTask {
                try await listener.run()
                return nil
            }
            group.addTask {
                for number in 100_000... {
                    try? await node.set(Array("<b>key</b>".utf8), to: Array("<i>\(number)</i>".utf8))
                    try await Task.sleep(for: .milliseconds(200))
                }
                return nil
            }
            group.addTask { String(decoding: try await browse(["--dump-dom", address]), as: UTF8.self) }
            defer { group.cancelAll() }
            while let result = try await group.next() {
                if let result { return result }
            }
            throw CancellationError()
        }
        #expect(dom.contains("Node 5 of cluster 7"))
        #expect(dom.contains("<td class=\"alive\">alive</td><td class=\"\">bin:127.0.0.1:\(port)</td>"))
        #expect(dom.contains("<td class=\"\">vip</td><td class=\"\">5</td>"))
        #expect(dom.contains("&lt;b&gt;key&lt;/b&gt;") && !dom.contains("<b>key"))
        #expect(dom.contains("state: node 5, key &lt;b&gt;key&lt;/b&gt;"), "events arrive while the page is open")
        #expect(dom.contains("to 127.0.0.1:\(port + 1) SUMMARY 180 B stream"))
        #expect(dom.contains("<div id=\"stale\"></div>"))
        let width = dom.range(of: #"data-width="[0-9]+""#, options: .regularExpression).map { dom[$0] }
        let pixels = try #require(width?.split(separator: "\"").last.flatMap { Int($0) })
        // Headless Chromium has a minimum width of 500 pixels.
        #expect(pixels <= 500, "nothing is wider than the page")
    }

    @Test(.enabled(if: browser != nil, "Chromium is not installed"))
    func `the console finds a phone, shows its packets, and goes back in time`() async throws {
        let capture = Repository.path("Tests/Corpus/captures/4.0.1/mixed-3.4.18-and-4.0.1.pcap")
        let dom = try await visitConsole(of: capture, searching: "new1")
        #expect(dom.contains("packet ignored, as this release drops version 5"))
        #expect(dom.contains(#"data-colours="critical,fine""#), "only node 1 has a finding")
    }

    @Test(.enabled(if: browser != nil, "Chromium is not installed"))
    func `names in packets never become a part of the console`() async throws {
        let name = #"<img src=x onerror="document.title='taken'">'"#
        var writer = CaptureFileWriter()
        for (sender, receiver) in [(1, 2), (2, 1)] as [(Int32, Int32)] {
            var producer = try ReplicationProducer(
                for: Release(4, 0, 1), routing: Routing(cluster: 1, source: sender, destination: receiver))
            var contact = Contact(AddressOfRecord(name), uri: "sip:\(name)@192.0.2.\(sender)", expires: 1_900_000_000)
            contact.userAgent = name
            contact.received = "sip:\(name)@198.51.100.7"
            let packets = [try producer.insert(AoRRecord(contact.aor)), try producer.insert(contact)]
            for (second, packet) in packets.enumerated() {
                let origin = PacketOrigin(
                    time: CaptureTime(nanosecondsSinceEpoch: 1_800_000_000_000_000_000 + Int64(second) * 1_000_000_000),
                    transport: .tcp, source: IPEndpoint(IPAddress(10, 0, 0, UInt8(sender)), port: 40_000),
                    destination: IPEndpoint(IPAddress(10, 0, 0, UInt8(receiver)), port: 5555))
                try writer.append(packet.span.bytes, from: origin)
            }
        }
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID().uuidString).pcap")
        try Data(writer.takeBytes()).write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        let dom = try await visitConsole(of: file.path, searching: "onerror")
        #expect(dom.contains("&lt;img src=x onerror=") && !dom.contains("<img"))
        #expect(!dom.contains("<title>taken"))
        #expect(dom.contains(#"data-received="198.51.100.7""#))
    }

    /// Uses the console of a capture as a person would, and returns the page as it is then.
    private func visitConsole(of capture: String, searching word: String) async throws -> String {
        let site = ConsoleSite(CaptureConsole(try CapturedCluster([capture])))
        var listening = HTTPListener.Configuration(HostAndPort("127.0.0.1", 0))
        listening.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let listener = try await HTTPListener.bind(listening) { request in
            if request.path == "/visitor.js" {
                return HTTPResponse(
                    status: .ok, type: "text/javascript", body: .bytes(Array(PageTests.visitor(searching: word).utf8)))
            }
            let response = await site.respond(request)
            guard request.path == "/", case .bytes(let html) = response.body else { return response }
            var page = response
            let text = String(decoding: html, as: UTF8.self)
                .replacingOccurrences(of: "</body>", with: "<script src=\"visitor.js\"></script></body>")
            page.body = .bytes(Array(text.utf8))
            return page
        }
        let running = Task { try await listener.run() }
        defer { running.cancel() }
        // The time of the page stands still while it waits for the server.
        let dom = String(
            decoding: try await browse([
                "--virtual-time-budget=30000", "--dump-dom", "http://127.0.0.1:\(listener.localAddress.port ?? 0)/",
            ]), as: UTF8.self)
        #expect(dom.contains("data-problems=\"none\""), "\(dom.suffix(300))")
        let width = dom.range(of: #"data-width="[0-9]+""#, options: .regularExpression).map { dom[$0] }
        #expect(
            try #require(width?.split(separator: "\"").last.flatMap { Int($0) }) <= 500,
            "nothing is wider than the page")
        return dom
    }

    /// A script that uses the console. Its result is in attributes of the page.
    private static func visitor(searching word: String) -> String {
        """
        const problems = [];
        addEventListener("error", event => problems.push(event.message));
        addEventListener("unhandledrejection", event => problems.push(String(event.reason)));
        const until = async (what, find) => {
          for (let round = 0; round < 200; round++) {
            if (find()) return find();
            await new Promise(done => setTimeout(done, 50));
          }
          throw new Error("never happened: " + what);
        };
        (async () => {
          const query = await until("the page", () => document.querySelector("#map .running") && document.querySelector("#query"));
          for (const part of ["#summary b", "#moment", "#map .id", "#nodes td b"]) {
            const words = document.querySelector(part).firstChild;
            getSelection().setBaseAndExtent(words, 0, words, 1);
            showTime(); showMap(); showSummary(); showNodes();
            if (!getSelection().toString()) throw new Error("an update has ended the selection in " + part);
          }
          getSelection().empty();
          const marks = () => document.querySelector("#nodes tbody tr").textContent.includes("✓");
          cluster.nodes[0].capabilities = [{ name: "dialog-dlg-repl", synced: true }];
          for (const isRunning of [false, true]) {
            cluster.nodes[0].running = isRunning;
            showNodes();
            if (marks() !== isRunning) throw new Error("only a running node may be called synced");
          }
          goTo(cluster.from + 8);
          query.value = "\(word)"; query.dispatchEvent(new Event("input"));
          (await until("a record", () => document.querySelector(".record"))).click();
          document.body.dataset.received = document.querySelector(".received")?.textContent.split("@").pop();
          await until("its findings", () => Math.abs(cluster.time - state.at) < .001);
          document.body.dataset.colours = [...document.querySelectorAll("#map .running")].map(node => node.classList[1]);
          (await until("a step", () => document.querySelector(".step button"))).click();
          await until("bytes", () => document.querySelector(".bytes span"));
          const slider = document.querySelector("#slider"); slider.value = 100; slider.dispatchEvent(new Event("input"));
          await until("the past", () => location.search.includes("at=") && document.querySelector(".healthy"));
          await until("its packets", () => document.querySelector(".record")?.textContent.startsWith("Look for packets"));
          document.body.dataset.width = document.documentElement.scrollWidth;
        })().catch(error => problems.push(error.message)).finally(() => { document.body.dataset.problems = problems.join("; ") || "none"; });
        """
    }
}
