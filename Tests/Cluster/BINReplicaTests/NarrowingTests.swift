import BINMessages
import BINReplica
import Testing

@Suite struct NarrowingTests {
    private func isNarrowed(_ matching: ContactMatching, beside uri: String, sparesEquivalents: Bool = false) -> Bool {
        var copy = ExactCopy(release: .newest)
        copy.insert(.contact(Contact(AddressOfRecord("alice"), uri: uri, expires: 0)))
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:a@host;p=1;q=1", expires: 0)
        contact.matching = matching
        return copy.replica.contacts.narrowing([contact], sparesEquivalents: sparesEquivalents)[0].matching != matching
    }

    @Test(arguments: [("", true), (";p=1", true), (";p=2", false), (";p=1;q=1", false)])
    func `parameters are not used if they match because one is missing`(parameters: String, expected: Bool) {
        #expect(isNarrowed(.parameters(["p", "q", "unused"]), beside: "sip:b@other" + parameters) == expected)
    }

    @Test func `a restore spares a contact with an equivalent URI`() {
        #expect(isNarrowed(.receiverDefault, beside: "sip:a@host", sparesEquivalents: true))
        #expect(!isNarrowed(.receiverDefault, beside: "sip:b@host", sparesEquivalents: true))
        #expect(!isNarrowed(.receiverDefault, beside: "sip:a@host"))
    }
}
