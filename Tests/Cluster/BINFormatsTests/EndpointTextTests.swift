import BINCapture
import BINFormats
import BINWire
import Testing

/// Addresses in JSON.
@Suite struct EndpointTextTests {
    @Test(arguments: [
        "[2001:db8::7]:0", "[1:2:3:4:5:6:7:8]:65535", "0.0.0.0:1",
        "127.0.0.1:5555", "[::1]:5555", "[2001:db8::8:800:200c:417a]:1", "[::ffff:192.0.2.1]:65535", "[fe80::]:0",
    ])
    func `an address is read and written the same`(text: String) {
        #expect(IPEndpoint(text)?.description == text)
    }

    @Test(arguments: [
        ("[::ffff:192.0.2.1]:5", "[::ffff:c000:201]:5"), ("[64:ff9b::192.0.2.1]:5", "[64:ff9b::c000:201]:5"),
    ])
    func `an IPv6 address may end with an IPv4 address`(text: String, hexadecimal: String) {
        #expect(IPEndpoint(text) != nil)
        #expect(IPEndpoint(text) == IPEndpoint(hexadecimal))
    }

    @Test(arguments: [
        "", ":", "1.2.3.4", "1.2.3:5", "1.2.3.4.5:6", "1.2.3.256:5", "+1.2.3.4:5", "1.2.3.4:+5", "1.2.3.4:65536",
        "[::1]",
        "[::1:5", "[1::2::3]:5", "[1:2:3:4:5:6:7]:5", "[1:2:3:4:5:6:7:8:9]:5", "[+1::]:5", "[00001::]:5",
        "[1.2.3.4::]:5",
        "[::1.2.x.3.4]:5", "[::1.2.3.4.5]:5", "[g::]:5",
    ])
    func `an invalid address or port is refused`(text: String) {
        #expect(IPEndpoint(text) == nil)
    }
}
