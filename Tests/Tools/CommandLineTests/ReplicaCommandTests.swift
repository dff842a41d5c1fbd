import BINFormats
import BINMessages
import Foundation
import Testing

/// Compares what the commands print for a node in a capture with what the node itself listed.
@Suite struct ReplicaCommandTests {
    /// What servers listed (`Tests/Corpus/README.md`).
    struct Listing: Decodable {
        struct Contact: Decodable {
            var aor: String
            var contact: String
            var contactId: String?
            var callid: String
            var cseq: Int
            var userAgent: String
            var q: Int
            var path: String?
            var received: String?
            var socket: String?
        }

        struct Dialog: Decodable {
            var callid: String
            var state: Int
            var fromTag: String
            var toTag: String
            var startTime: Int
            var timeout: Int
            var sockets: [String]
        }

        struct Pipe: Decodable {
            var pipeName: String
            var algorithm: Int64
            var limit: Int
        }

        var time: Double
        var node: Int
        var until: Double?
        var started: Bool?
        var contacts: [Contact]?
        var dialogs: [Dialog]?
        var pipes: [Pipe]?
        var profile: String?
        var values: [String: Int]?

        var confirmed: [Dialog]? { dialogs?.filter { $0.state == 3 || $0.state == 4 } }
    }

    private struct Listings: Decodable { var listings: [Listing] }

    static let captures: [String] = {
        let files = FileManager.default.enumerator(atPath: Tool.captures)
        return (files?.compactMap { $0 as? String } ?? []).filter { $0.hasSuffix(".listings.json") }.map {
            String($0.dropLast(".listings.json".count))
        }.sorted()
    }()

    static func listings(of capture: String) throws -> [Listing] {
        let file = URL(fileURLWithPath: "\(Tool.captures)/\(capture).listings.json")
        return try JSONDecoder().decode(Listings.self, from: Data(contentsOf: file)).listings
    }

    /// Returns the largest listing by `size`, or nil if all are empty.
    private static func fullest(_ listings: [Listing], _ size: (Listing) -> Int?) -> Listing? {
        listings.filter { (size($0) ?? 0) > 0 }.max { ((size($0) ?? 0), $0.time) < ((size($1) ?? 0), $1.time) }
    }

    /// Returns what a command prints for the node of a listing at a given time.
    private static func objects(
        _ command: String, _ capture: String, _ listing: Listing, at time: Double, sockets: [String]
    ) async throws -> [[String: Any]] {
        let series = capture.prefix { $0 != "/" }
        // Before 2.3 packets do not name their nodes.
        let isNamed = series != "2.1" && series != "2.2"
        let node = isNamed ? "\(listing.node)" : "127.0.\(series.filter(\.isNumber)).\(listing.node)"
        var arguments = [command, "--json", "\(Tool.captures)/\(capture).pcap", "--node", node]
        arguments += ["--at", "\(time)"]
        if !capture.contains("mixed") { arguments += ["--release", String(series)] }
        for socket in Set(sockets) { arguments += ["--own-socket", socket] }
        let result = try await Tool.run(arguments)
        #expect(result.status == 0, "\(arguments): \(result.errors)")
        return try result.lines.map { line in
            let parsed = try JSONSerialization.jsonObject(with: Data(line.utf8))
            return try #require(parsed as? [String: Any])
        }
    }

    /// Calls `check` with several times, because the exact time of a listing is unknown. Returns the fewest complaints.
    private static func complaints(
        _ listing: Listing, later: Double = 0.4, _ check: (Double) async throws -> [String]
    ) async throws -> [String] {
        var fewest: [String]?
        for time in [
            listing.time - 0.03, listing.time, (listing.until ?? listing.time) + later, listing.time + later / 4,
        ] {
            let found = try await check(time)
            if found.isEmpty { return [] }
            if found.count < fewest?.count ?? .max { fewest = found }
        }
        return fewest ?? []
    }

    @Test(arguments: captures)
    func `contacts prints what the node listed`(capture: String) async throws {
        let all = try Self.listings(of: capture)
        guard let listing = Self.fullest(all, { $0.contacts?.count }), let listed = listing.contacts else { return }
        let sockets = all.filter { $0.node == listing.node }.flatMap { $0.contacts ?? [] }.compactMap(\.socket)
        let hasIDs = !["2.1", "2.2", "2.3"].contains { capture.hasPrefix($0) }
        let complaints = try await Self.complaints(listing) { time in
            // Without own sockets, every socket would count as local.
            let printed = try await Self.objects(
                "contacts", capture, listing, at: time, sockets: sockets.isEmpty ? ["none"] : sockets)
            func key(_ object: [String: Any]) -> String {
                // In match mode 2 the node that received the REGISTER has the new URI, and the others keep the old one
                // (UL-36).
                let uri = object["aor"] as? String == "peggy" ? "" : object["contact"] ?? ""
                let names = ["aor", "callid", "cseq", "userAgent", "q", "path", "received", "sock"]
                return (names.map { "\(object[$0] ?? "")" } + ["\(uri)"]).joined(separator: " ")
            }
            let ours = Dictionary(printed.map { (key($0), $0) }, uniquingKeysWith: { first, _ in first })
            var complaints: [String] = []
            for contact in listed where !contact.contact.contains("%C3") {
                let key = key([
                    "aor": contact.aor, "callid": contact.callid, "cseq": contact.cseq, "userAgent": contact.userAgent,
                    "q": contact.q, "path": contact.path ?? "", "received": contact.received ?? "",
                    "sock": contact.socket ?? "", "contact": contact.contact,
                ])
                guard let found = ours[key] else {
                    complaints.append("missing \(key)")
                    continue
                }
                // A node assigns the IDs of the contacts that registered with it.
                let isOwn = "\(found["node"] ?? "")" == "\(listing.node)"
                if hasIDs, !isOwn, let id = contact.contactId, "\(found["contactId"] ?? "")" != id {
                    complaints.append("id of \(key)")
                }
            }
            if printed.count > listed.count { complaints.append("\(printed.count) instead of \(listed.count)") }
            return complaints
        }
        #expect(complaints.isEmpty)
    }

    @Test(arguments: captures)
    func `dialogs prints the confirmed dialogs that the node listed`(capture: String) async throws {
        let all = try Self.listings(of: capture)
        guard let listing = Self.fullest(all, { $0.confirmed?.count }), let listed = listing.confirmed else { return }
        let sockets = all.filter { $0.node == listing.node }.flatMap { $0.dialogs ?? [] }.flatMap(\.sockets)
        let complaints = try await Self.complaints(listing) { time in
            let printed = try await Self.objects(
                "dialogs", capture, listing, at: time, sockets: capture.contains("socktag") ? [] : sockets)
            let ours = Dictionary(
                printed.map { ("\($0["callid"] ?? "")", $0) }, uniquingKeysWith: { first, _ in first })
            var complaints: [String] = []
            for dialog in listed {
                guard let found = ours[dialog.callid] else {
                    complaints.append("missing \(dialog.callid)")
                    continue
                }
                let timeout = (found["timeout"] as? Int ?? 0) - dialog.timeout
                if found["state"] as? Int != dialog.state || found["fromTag"] as? String != dialog.fromTag
                    || found["toTag"] as? String != dialog.toTag || found["startTs"] as? Int != dialog.startTime
                    || abs(timeout) > 2
                {
                    complaints.append("\(found) is not \(dialog)")
                }
            }
            if printed.count > listed.count { complaints.append("\(printed.count) instead of \(listed.count)") }
            return complaints
        }
        #expect(complaints.isEmpty)
    }

    @Test(arguments: captures)
    func `pipes prints what the node listed`(capture: String) async throws {
        let all = try Self.listings(of: capture)
        guard let listing = Self.fullest(all, { $0.pipes?.count }), let listed = listing.pipes else { return }
        let complaints = try await Self.complaints(listing) { time in
            let printed = try await Self.objects("pipes", capture, listing, at: time, sockets: [])
            func bare(_ name: String) -> String { name.hasSuffix("/b") ? String(name.dropLast(2)) : name }
            let theirs = Dictionary(listed.map { (bare($0.pipeName), $0) }, uniquingKeysWith: { first, _ in first })
            // The listing also has pipes that are not replicated.
            return printed.compactMap { pipe in
                let name = bare(pipe["pipe"] as? String ?? "")
                guard let listed = theirs[name] else { return "too much \(name)" }
                let algorithm = Meaning.algorithm.name(of: listed.algorithm)
                let isSame = pipe["limit"] as? Int == listed.limit && pipe["algorithm"] as? String == algorithm
                return isSame ? nil : "\(pipe) is not \(listed)"
            } + (printed.isEmpty ? ["none"] : [])
        }
        #expect(complaints.isEmpty)
    }

    @Test(arguments: captures)
    func `profiles prints the sizes that the node reported`(capture: String) async throws {
        let all = try Self.listings(of: capture)
        // 2.1 has no profile counters, and one scenario of 2.2 did not replicate them.
        guard !capture.hasPrefix("2.1"), capture != "2.2/dialog",
            let listing = Self.fullest(all, { $0.values?.values.max() }), let profile = listing.profile
        else { return }
        let name = profile.hasSuffix("/b") ? String(profile.dropLast(2)) : profile
        let complaints = try await Self.complaints(listing, later: 9.5) { time in
            let printed = try await Self.objects("profiles", capture, listing, at: time, sockets: [])
            var sizes: [String: Int] = [:]
            for object in printed where object["profile"] as? String == name {
                let count = object["count"] as? Int ?? 0
                sizes["*", default: 0] += count
                if let value = object["value"] as? String { sizes[value] = count }
            }
            return (listing.values ?? [:]).compactMap { value, size in
                sizes[value] ?? 0 == size ? nil : "\(name) \(value): \(sizes[value] ?? 0), not \(size)"
            }
        }
        #expect(complaints.isEmpty)
    }

    // MARK: Timelines

    @Test func `a timeline shows where a contact was inserted, and what each node has at the end`() async throws {
        let capture = "\(Tool.captures)/3.1/relay.pcap"
        let result = try await Tool.run(["timeline", "--json", "--aor", "alice", capture])
        #expect(result.status == 0)
        let objects = try result.lines.map { line in
            try #require(try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any])
        }
        func changes(_ object: [String: Any]) -> [String] {
            (object["changes"] as? [[String: Any]] ?? []).map {
                "\($0["node"] ?? "") \($0["subject"] ?? "") \($0["action"] ?? "")"
            }
        }
        let inserts = objects.filter { $0["message"] as? String == "contact-insert" }
        // Nodes 1 and 3 reach each other through node 2.
        let passing = try #require(inserts.first { "\($0["destination"] ?? "")" != "\($0["to"] ?? "")" })
        #expect(passing["destination"] as? String == "2")
        let applied = inserts.flatMap(changes)
        for node in 1...3 { #expect(applied.contains("\(node) contact inserted"), "\(applied)") }
        let holds = objects.filter { $0["holds"] != nil }
        #expect(holds.count == 3)
    }

    @Test func `a timeline gives the reason if nothing changed`() async throws {
        let capture = "\(Tool.captures)/4.0.1/usrloc.pcap"
        let result = try await Tool.run(["timeline", "--aor", "bob", capture])
        #expect(result.output.contains("on 2: contact ignored, as its CSeq is the stored one: nothing new"))
        #expect(result.output.contains("node 2 holds this:\n    contact sip:bob@127.0.34.100:6000;transport=udp"))
    }

    @Test func `a timeline follows a call from its beginning to its end`() async throws {
        let capture = "\(Tool.captures)/4.0.1/dialog.pcap"
        let result = try await Tool.run(["timeline", "--call-id", "call-1", capture])
        #expect(result.output.contains("created"))
        #expect(result.output.contains("dialog deleted"))
    }

    @Test(arguments: [
        ["timeline", "--aor"], ["contacts", "--aor"], ["timeline", "--call-id"], ["dialogs", "--call-id"],
    ])
    func `an unknown phone or call is an answer, and no failure`(question: [String]) async throws {
        let result = try await Tool.run(question + ["nobody", "--json", "\(Tool.captures)/4.0.1/dialog.pcap"])
        #expect(result.status == 0 && result.output.isEmpty && !result.errors.isEmpty)
    }

    @Test func `a restarted node has lost its contacts`() async throws {
        let capture = "\(Tool.captures)/4.0.1/fast-restart-nosync.pcap"
        // Node 2 restarted 8.46 s after the first packet, and listed no contacts afterwards.
        for (arguments, count) in [(["--at", "+8.4"], 2), (["--at", "+8.5"], 0), ([], 0)] as [([String], Int)] {
            let result = try await Tool.run(["contacts", capture, "--node", "2", "--json"] + arguments)
            #expect(result.lines.count == count, "\(arguments): \(result.output)")
        }
        let timeline = try await Tool.run(["timeline", "--aor", "alice@lab.test", capture])
        #expect(timeline.output.contains("node 2 stops and loses its state"))
        #expect(timeline.output.contains("node 2 has no record of it"))
        #expect(timeline.output.contains("node 1 holds these:"))
        let json = try await Tool.run(["timeline", "--json", "--aor", "alice@lab.test", capture])
        #expect(json.lines.contains { $0.contains("\"restarted\":\"2\",\"changes\":[]") })
    }

    @Test func `a question goes to the next named node if the first is down`() async throws {
        let cluster = LoopbackCluster()
        let running = try await cluster.joined()
        let dead = ["--from", "2=bin:\(cluster.address(2))"]
        let tool = try await cluster.output(["pipes", "--for", "1"] + dead + cluster.visitor(3))
        #expect(tool.errors.contains("node 2 is left out: cannot connect"), "\(tool.errors)")
        withExtendedLifetime(running) {}
    }

    // MARK: Wrong use

    @Test(arguments: [
        (
            ["contacts", "x.pcap", "--local"],
            "--mi and --local are for running servers, without a file"
        ),
        (["pipes", "x.pcap"], "--node is needed"),
        (["contacts", "--node", "1"], "--node can be used only with a capture"),
        (["contacts", "--from", "1=bin:127.0.0.1:5555"], "--from, --id and --listen"),
        (["contacts", "x.pcap", "--node", "1", "--at", "yesterday"], "--at"),
        (["timeline", "x.pcap"], "--aor or --call-id is needed"),
        (["pipes", "--mi", "nothing"], "fifo:FILE"),
    ])
    func `invalid arguments are reported in one sentence, with status 2`(arguments: [String], sentence: String)
        async throws
    {
        let result = try await Tool.run(arguments)
        #expect(result.status == 2)
        #expect(result.errors.contains(sentence), "\(result.errors)")
    }

    @Test func `an unknown node is reported with the known ones`() async throws {
        let capture = "\(Tool.captures)/4.0.1/usrloc.pcap"
        let result = try await Tool.run(["contacts", capture, "--node", "7"])
        #expect(result.status == 1)
        #expect(result.errors == "opensips-bin: there is no node 7 in the capture; there are 1, 2\n")
        let missing = try await Tool.run(["contacts", "nowhere.pcap", capture, "--node", "7"])
        #expect(missing.status == 1)
        #expect(missing.errors == "opensips-bin: cannot open nowhere.pcap: No such file or directory\n")
    }

    @Test func `without --node, each contact is listed once, with the nodes that have it`() async throws {
        let capture = "\(Tool.captures)/4.0.1/mixed-3.4.18-and-4.0.1.pcap"
        // The node that has the contact stops two seconds later.
        let search = ["contacts", capture, "--aor", "new1", "--at", "11:13:33"]
        let result = try await Tool.run(search + ["--json"])
        #expect(result.lines.count == 1)
        #expect(result.output.contains(#""on":[2]}"#), "node 1 runs an old release, and ignores the contact")
        #expect(try await Tool.run(search).lines.first?.hasSuffix("seen on") == true)
    }

    @Test func `a user is found with and without domain`() async throws {
        let capture = "\(Tool.captures)/4.0.1/usrloc.pcap"
        for name in ["alice", "alice@lab.test"] {
            #expect(try await Tool.run(["timeline", "--aor", name, capture]).output.contains("contact inserted"))
        }
    }

    @Test(arguments: [
        ("alcie", "none of 16 contacts matches; similar names: alice"), ("nobody", "none of 16 contacts matches"),
    ])
    func `an empty answer is explained`(name: String, sentence: String) async throws {
        let result = try await Tool.run([
            "contacts", "\(Tool.captures)/4.0.1/usrloc.pcap", "--at", "11:12:04", "--aor", name,
        ])
        #expect(result.status == 0 && result.output.isEmpty)
        #expect(result.errors == "opensips-bin: \(sentence)\n")
    }

    @Test func `contacts tells that a sync broke off`() async throws {
        let capture = "\(Tool.captures)/../faults/sync-overrun/cluster.pcap"
        let sentence = "Node 2 may lack some of the data that are listed here"
        #expect(try await Tool.run(["contacts", capture]).errors.contains(sentence))
        #expect(!(try await Tool.run(["contacts", capture, "--node", "1"]).errors.contains(sentence)))
        #expect(!(try await Tool.run(["contacts", capture, "--at", "+1"]).errors.contains(sentence)))
        #expect(!(try await Tool.run(["dialogs", capture]).errors.contains(sentence)))
    }

    @Test func `a timeline does not claim what happened before the capture`() async throws {
        // Node 3 was cut off when the phone registered.
        let capture = "\(Tool.captures)/../faults/lost-updates/cluster.pcap"
        let result = try await Tool.run(["timeline", capture, "--aor", "phone005"])
        #expect(result.lines.last == "node 3 was sent no packet about it in this capture", "\(result.output)")
    }

    @Test(arguments: ["2030-01-01 00:00:00", "+99999", "03:00"])
    func `a time outside of the capture is an error`(time: String) async throws {
        let result = try await Tool.run(["contacts", "\(Tool.captures)/4.0.1/usrloc.pcap", "--at", time])
        #expect(result.status == 1 && result.errors.contains("is outside of the capture"), "\(result.errors)")
    }

    @Test func `a timeline is in the order of time, and knows who made a contact`() async throws {
        for name in ["usrloc", "mixed-3.4.18-and-4.0.1", "fast-restart-nosync"] {
            let capture = "\(Tool.captures)/4.0.1/\(name).pcap"
            let user = name == "mixed-3.4.18-and-4.0.1" ? "new1" : "alice"
            let times = try await Tool.run(["timeline", "--json", "--aor", user, capture]).lines.compactMap {
                try JSONParser.parse(Array($0.utf8))["time"]?.text
            }.compactMap { Double($0) }
            #expect(!times.isEmpty && times == times.sorted(), "\(name)")
            #expect(!(try await Tool.run(["timeline", "--aor", user, capture]).output.contains("was sent no packet")))
        }
    }

    @Test func `a time can be given in four forms`() async throws {
        let capture = "\(Tool.captures)/4.0.1/usrloc.pcap"
        func contacts(_ moment: String) async throws -> String {
            try await Tool.run(["contacts", capture, "--node", "2", "--at", moment]).output
        }
        let expected = try await contacts("2026-11-22 11:12:04")
        #expect(try await contacts("1795345924") == expected)
        #expect(try await contacts("11:12:04") == expected)
        #expect(try await contacts("2026-11-22T11:12:04.000Z") == expected)
        #expect(try await contacts("+1") != expected)
        #expect(!expected.isEmpty)
    }
}
