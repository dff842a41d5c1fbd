import BINFormats
import BINStore
import Testing

@Suite struct StoredObjectTests {
    @Test(arguments: [
        #"{"aor":"a b","contactId":7}"#, #"{"aor":"a b","contactId":7}"# + "\n",
        " {\n  \"aor\": \"a b\",\r\n  \"contactId\": 7\n} ",
    ])
    func `a stored object is listed as one line of JSON, whatever its white space`(text: String) {
        #expect(ListedRecord(json: text)?.object.text == #"{"aor":"a b","contactId":7,"contactIdText":"7"}"#)
    }

    @Test func `an empty object is not a record`() { #expect(ListedRecord(json: "{ }") == nil) }
}
