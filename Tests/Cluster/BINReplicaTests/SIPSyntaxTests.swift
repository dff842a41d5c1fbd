import BINReplica
import BINWire
import Testing

@Suite struct SIPSyntaxTests {
    @Test(arguments: [(260, true), (999, true), (1000, false)])
    func `the length of a user counts the bytes on the wire`(length: Int, isValid: Bool) {
        let uri = "sip:\(String(wire: Array(repeating: 0xFF, count: length)))@example.org"
        #expect(SIPSyntax.isURI(uri) == isValid)
        #expect(SIPSyntax.isPath("<\(uri)>") == isValid)
        #expect(SIPSyntax.userAndHost(of: uri)?.user.wireBytes.count == (isValid ? length : nil))
    }

    @Test(arguments: ["sip:a>b@example.org", "sip:a@example.org;x>,<tel", "sip:a@example.org?x=>"])
    func `a URI cannot end its brackets in a header`(uri: String) {
        #expect(!SIPSyntax.isURI(uri))
        #expect(SIPSyntax.isURI(uri.filter { $0 != ">" }))
    }
}
