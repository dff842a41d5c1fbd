import BINMessages
import BINWire
import TestSupport
import Testing

@Suite struct KeyValuesTextTests {
    @Test func `maps are written as OpenSIPS writes them`() {
        #expect(KeyValues().text == "")
        #expect((["_st": "vip1", "n": -5] as KeyValues).text == #"{"_st":"vip1","n":-5}"#)
        #expect(
            (["k": "a\"\\/\u{8}\t\n\u{c}\r\u{1}\u{1f}é"] as KeyValues).text
                == "{\"k\":\"a\\\"\\\\/\\b\\t\\n\\f\\r\\u0001\\u001fé\"}")
    }

    @Test func `random maps are read back as written`() {
        var random = SeededRandom.printed()
        for _ in 0..<200 {
            let map = RandomContact.map(&random)
            #expect(KeyValues(Array(map.text.utf8).span.bytes) == map, "\(map.text)")
        }
    }

    /// Rules UL-10 and UL-12.
    @Test(arguments: [
        ("", ""), ("{}", ""), (#"{"a":1} and more"#, #"{"a":1}"#), (#" { "a" : 1 , "b" : "c" } "#, #"{"a":1,"b":"c"}"#),
        (#"{"a":[1,{"x":"y"}],"b":2}"#, #"{"b":2}"#), (#"{"a":1.5,"b":true,"c":null,"d":{}}"#, ""),
        (#"{"a":1"#, ""), (#"{"a"}"#, ""), ("[]", ""), ("x", ""), (#"{"a":99999999999,"b":1}"#, #"{"b":1}"#),
    ])
    func `a receiver ignores texts and values that it cannot use`(text: String, map: String) {
        var usable = KeyValues()
        for (key, value) in KeyValues(received: Array(text.utf8).span.bytes).entries { usable[key] = value }
        #expect(usable.text == map)
    }

    /// Rule UL-53.
    @Test(arguments: [#"{"a":[1],"_st":"vip"}"#, #"{"b":true}"#, #"{"a":1"#, "x"])
    func `a text that cannot be read is kept, also in a contact and in its packet`(text: String) throws {
        let map = KeyValues(received: Array(text.utf8).span.bytes)
        #expect(!map.isReadable && !map.isEmpty && map.text == text)
        #expect(map != KeyValues() && map != KeyValues(received: Array("y".utf8).span.bytes))
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 0)
        contact.keyValues = map
        var producer = try ReplicationProducer(for: .newest, routing: Routing(cluster: 1, source: 1, destination: 2))
        let packet = try producer.insert(contact)
        var consumer = ReplicationConsumer(release: .newest)
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        guard case .contactInserted(let read)? = try consumer.events(of: packet.span.bytes, header).first?.change else {
            Issue.record("the packet has no contact")
            return
        }
        #expect(read.hasUnreadableKeyValues && read.keyValues.text == text)
    }

    /// Rule UL-49.
    @Test func `a kept text that would crash a server is not sent`() throws {
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 0)
        contact.keyValues = KeyValues(received: Array(#"{"_st":1.5}"}"#.utf8).span.bytes)
        var producer = try ReplicationProducer(for: .newest, routing: Routing(cluster: 1, source: 1, destination: 2))
        let packet = try? producer.insert(contact)
        #expect(packet == nil)
    }

    @Test func `a deeply nested text yields no entries`() {
        let text = #"{"a":"# + String(repeating: "[", count: 60000)
        #expect(KeyValues(received: Array(text.utf8).span.bytes).entries.isEmpty)
    }
}
