import BINFormats
import BINMessages
import BINReplica
import BINWeb
import BINWire
import NIOCore
import NIOEmbedded
import NIOHTTP1
import OpenSIPSBIN

extension FuzzProperty {
    /// A connection yields at most one request, and its body stays within the limit. The size of reads changes nothing.
    static let httpRequest = FuzzProperty(
        "http-request", largestInput: 400, inputs: PlainInputs(examples: requestExamples.map { Array($0.utf8) })
    ) { input throws(Violation) in
        let bytes = input.array
        let results = [bytes.count, 1 + bytes.count % 7].map { requests(in: bytes, readSize: $0) }
        try require(results[0].count <= 1, "a second request is passed on")
        try require(results[0].allSatisfy { $0.body.count <= 32 }, "a body exceeds its limit")
        try require(
            results[0].map(\.body) == results[1].map(\.body) && results[0].map(\.path) == results[1].map(\.path),
            "small reads give another request")
    }

    /// An agent refuses the body of a request, or passes its records on to other agents unchanged. The packet for each
    /// accepted contact can be decoded.
    static let httpBody = FuzzProperty(
        "http-body", largestInput: 1500,
        inputs: JSONInputs(examples: bodyExamples.map { Array($0.utf8) } + StreamModel.exampleFrames)
    ) { input throws(Violation) in
        for hasFrames in [false, true] {
            let contacts = (try? body(input.array, hasFrames: hasFrames)?.contacts(isRemoval: !hasFrames)) ?? []
            for contact in contacts.flatMap({ $0.spellings(usesDomains: nil) }) { try passOn(contact) }
        }
        guard let counts = try? body(input.array)?.counts() else { return }
        let passed = Array(JSONValue.array(counts.map(\.json)).text.utf8)
        try require((try? body(passed)?.counts()) == counts, "counts change when they are passed on")
        _ = try? OwnCounts.packets(of: counts, .newest, bodyRouting)
    }

    private static let bodyRouting = Routing(cluster: 1, source: 9, destination: 1)

    private static func passOn(_ contact: Contact) throws(Violation) {
        guard contact.flaw(at: 1_800_000_000) == nil, let frames = try? [contact].pieces().first else { return }
        let passed = try? body(frames, hasFrames: true)?.contacts(isRemoval: false)
        try require(passed == [contact], "\(contact) is passed on as \(passed ?? [])")
        for release in [Release(3, 4, 18), .newest] {
            var producer = try? ReplicationProducer(for: release, routing: bodyRouting)
            guard let packet = try? producer?.insert(contact) else { continue }
            var consumer = ReplicationConsumer(release: release)
            consumer.keepsAllBytes = true
            try require((try? consumer.events(of: packet))?.count == 1, "the packet of \(contact) cannot be read")
        }
    }

    private static func body(_ bytes: [UInt8], hasFrames: Bool = false) -> ProgramBody? {
        var request = HTTPRequest(.PUT, target: "/", body: bytes)
        request?.headers["content-type"] = hasFrames ? ProgramRoute.frames : "application/json"
        return request.map(ProgramBody.init)
    }

    private static func requests(in bytes: [UInt8], readSize: Int) -> [HTTPRequest] {
        var requests: [HTTPRequest?] = []
        let channel = EmbeddedChannel()
        try? channel.readHTTPRequest(bodyBytes: 32) { requests.append($0.request) }
        for start in stride(from: 0, to: bytes.count, by: max(1, readSize)) {
            _ = try? channel.writeInbound(ByteBuffer(bytes: bytes[start...].prefix(readSize)))
        }
        _ = try? channel.finish(acceptAlreadyClosed: true)
        return requests.compactMap(\.self)
    }

    private static let requestExamples = [
        "HEAD /a%20b?c=d HTTP/1.0\r\n\r\n", "GET / HTTP/1.1\r\nHost: a\r\n\r\nGET /b HTTP/1.1\r\nHost: a\r\n\r\n",
        "PUT /state/a HTTP/1.1\r\nHost: a\r\nContent-Length: 30\r\n\r\n012345678901234567890123456789",
        "PUT /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n10\r\n0123456789012345\r\n1\r\na\r\n0\r\nA: b\r\n\r\n",
        "GET / HTTP/1.1\r\nConnection: upgrade\r\nUpgrade: h2c\r\nExpect: 100-continue\r\n\r\n",
        "OPTIONS http://a:1/healthz?b HTTP/1.0\r\n\r\n",
    ]

    private static let bodyExamples = [
        #"{"aor":"sip:alice@example.org","contact":"sip:alice@192.0.2.1","lifetime":60,"cflags":["NAT"],"kv":{"a":1,"b":"c"}}"#,
        #"[{"domain":"location","aor":"bob","contact":"sip:b@[::1]:5060;lr","expires":0,"contactId":7,"q":500,"cseq":2,"#
            + #""flags":0,"cflags":5,"methods":["INVITE"],"lastModified":1,"callid":"c","userAgent":"u","path":"<sip:p;lr>","#
            + #""attr":"a","received":"sip:192.0.2.2","instance":"i","sock":"udp:192.0.2.3:5060"}]"#,
        #"[{"profile":"calls/b","value":"v","count":3},{"pipe":"gw1","count":1,"limit":9,"algorithm":"red"}]"#,
    ]
}
