import BINFormats
import BINMessages
import BINWire
import ManagementProtocol
import Testing

@Suite struct ManagementProtocolTests {
    @Test(arguments: [
        ("/run/x", "fifo:/run/x"), ("fifo:x?reply-dir=/a", "fifo:x"), ("udp:[::1]:80", "udp:[::1]:80"),
        ("unix:/s", "unix:/s"), ("HTTP://h:8", "http://h:8/mi"),
        ("https://u:secret@h/a?token=secret", "https://h:443/a"),
    ])
    func `an address is described without secrets`(text: String, description: String) throws {
        #expect(try ManagementAddress(parsing: text).description == description)
    }

    @Test(arguments: [("a/b@c?d:e", "a/b@c?d:e"), ("a%40b", "a@b"), ("100%", "100%")])
    func `a password may be escaped or not`(typed: String, password: String) throws {
        var web = ManagementAddress.Web(HostAndPort("h", 1), path: "/mi")
        (web.user, web.password) = ("u", password)
        #expect(try ManagementAddress(parsing: "http://u:\(typed)@h:1/mi") == .http(web))
    }

    @Test(arguments: ["htp://u:secret@h", "http://u:secret", "http://u:secret@", "udp:u:secret@h", "fifo:", ""])
    func `a wrong address is not repeated`(text: String) {
        let error = #expect(throws: ManagementAddress.ParsingError.self) { try ManagementAddress(parsing: text) }
        #expect(error?.description.contains("secret") == false)
    }

    @Test(arguments: [1, 7, 1000])
    func `contacts are read from parts of any size`(size: Int) throws {
        let text = #"""
            {"result": {"Domains": [{"name": "AORs", "AORs": []}, {"name": "second", "AORs": [
              {"AOR": "a", "Contacts": [{"Contact": "sip:a", "Expires": 60, "Q": "0.29", "Methods": 4294967295,
                                         "User-agent": "]}\"\\~", "Cflags": "NAT X", "KV-Store": "{\"_st\":\"vip\"}"}]},
              {"AOR": "b", "Contacts": [{"Contact": "sip:b", "Expires": "permanent"}, {"Expires": "expired"}]}]}]}, "id": 3}
            """#
        let bytes = text.utf8.map { $0 == UInt8(ascii: "~") ? 0xFF : $0 }
        var reader = AnswerReader(list: "AORs")
        let contacts = try stride(from: 0, to: bytes.count, by: size)
            .flatMap { try reader.read(Array(bytes[$0...].prefix(size))) }
            .flatMap { Contact.listed(in: $0.value, table: $0.group, at: 1000) }
        #expect(try reader.finish()["id"] == 3)
        try #require(contacts.map(\.expires) == [1060, Contact.permanent, Contact.listedAsExpired])
        #expect(contacts[0].aor == AddressOfRecord("a", domain: "second") && contacts.map(\.q) == [290, -1, -1])
        #expect(contacts[0].userAgent.wireBytes == Array("]}\"\\".utf8) + [0xFF])
        #expect(contacts[0].methods == .notStated && contacts[0].sharingTag == "vip")
        #expect(contacts.map { $0.unlistedFields.contains("kv") } == [false, true, true])
        #expect(contacts[0].branchFlags.names == ["NAT", "X"] && contacts[2].unlistedFields.contains("expires"))
    }

    @Test(arguments: [#"{"L":[{"a":1}"#, #"{"L":[{"a":1},failed"#, #"{"L":[]"#, "", "<html>"])
    func `a damaged answer is an error`(text: String) {
        var reader = AnswerReader(list: "L")
        #expect(throws: AnswerReader.Failure.self) { _ = try (reader.read(Array(text.utf8)), reader.finish()) }
    }

    @Test func `an endless element is refused`() {
        var reader = AnswerReader(list: "L")
        let bytes = Array(#"{"L":[{"a":""#.utf8) + [UInt8](repeating: 65, count: AnswerReader.limit)
        #expect(throws: AnswerReader.Failure.self) { try reader.read(bytes) }
    }

    @Test func `a list is refused while it arrives`() {
        let part = [UInt8](repeating: 65, count: 1 << 16)[...]
        var limits = AnswerLimits(isList: true)
        let firstRefused = (1...100).first { _ in limits.add(part) != nil }
        #expect(firstRefused == 65)
        limits = AnswerLimits(isList: true)
        let record = part.dropLast() + [UInt8(ascii: "}")]
        let lastTaken = (1...65536).prefix { _ in limits.add(record) == nil }.last
        #expect(lastTaken == AnswerLimits.list >> 16)
        #expect(limits.fits(besideFree: 3e9) && !limits.fits(besideFree: 2e9))
    }

    @Test(arguments: [
        ("", ["fifo:/run/opensips/opensips_fifo", "fifo:/tmp/opensips_fifo"]),
        ("\u{FEFF}[default]\r\n#fifo_file: /c\r\nFifo_File = /a \r\n[other]\r\nfifo_file: /b\r\n", ["fifo:/a"]),
        ("[default]\ncommunication_type: http\nurl: http://u:p@h:1/x", ["http://h:1/x"]),
        ("[default]\ncommunication_type: datagram\ndatagram_port: 9", ["udp:127.0.0.1:9"]),
    ])
    func `the settings of opensips-cli name the server`(text: String, addresses: [String]) throws {
        #expect(try CLISettings(Array(text.utf8)).addresses().map(\.description) == addresses)
    }
}
