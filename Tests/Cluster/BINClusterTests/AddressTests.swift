import BINCluster
import BINWire
import Testing

@Suite struct AddressTests {
    @Test(arguments: [
        ("bin:10.0.0.7:5555", "bin:10.0.0.7:5555"), ("bin:10.0.0.7", "bin:10.0.0.7:5555"),
        ("bins:[2001:db8::7]:5556", "bins:[2001:db8::7]:5556"), ("bins:sip.example.org", "bins:sip.example.org:5556"),
        ("BIN:10.0.0.7", "bin:10.0.0.7:5555"), ("Bins:10.0.0.7:1", "bins:10.0.0.7:1"),
    ])
    func `a node URL is parsed with and without a port`(text: String, whole: String) throws {
        #expect(try #require(BINEndpoint(nodeURL: text)).description == whole)
    }

    @Test(arguments: [
        "", "10.0.0.7:5555", "udp:10.0.0.7:5555", "UDP:10.0.0.7:5555", "bin:", "bin::5555", "bin:10.0.0.7:",
        "bin:10.0.0.7:0",
        "bin:10.0.0.7:65536",
        "bin:10.0.0.7:+80", "bin:10.0.0.7:5555:1", "bin:[::1", "bin:[10.0.0.7]:5555", "bin:a b:5555", "bin:é:5555",
        "bin:" + String(repeating: "a", count: 200),
    ])
    func `an invalid node URL is refused`(text: String) {
        #expect(BINEndpoint(nodeURL: text) == nil)
    }

    @Test(arguments: [
        ("127.0.0.1", UInt64(0), UInt64(0x7F00_0001)), ("::1", 0, 1), ("::", 0, 0),
        ("::ffff:10.0.0.7", 0, 0xFFFF_0A00_0007),
        ("2001:db8::7", 0x2001_0DB8_0000_0000, 7), ("1:2:3:4:5:6:7:8", 0x0001_0002_0003_0004, 0x0005_0006_0007_0008),
        ("fe80::", 0xFE80_0000_0000_0000, 0),
    ])
    func `an address is parsed to its numeric value`(text: String, high: UInt64, low: UInt64) throws {
        let address = try #require(IPAddress(text))
        #expect((address.high, address.low) == (high, low))
    }

    @Test(arguments: [
        "", "1.2.3", "1.2.3.4.5", "1.2.3.256", "01.2.3.4", "1.2.3.-4", ":", ":::", "1::2::3", "1:2:3:4:5:6:7",
        "12345::", "g::",
        "1:2:3:4:5:6:7:8:9", "+1::2", "localhost",
    ])
    func `an invalid address is refused`(text: String) {
        #expect(IPAddress(text) == nil)
    }

    @Test func `an IPv4-mapped IPv6 address is its IPv4 address when it is unmapped`() {
        #expect(IPAddress("::ffff:127.0.0.1")?.unmapped == IPAddress(ipv4: 0x7F00_0001))
    }
}
