import BINMessages
import BINWire
import TestSupport
import Testing

@Suite struct DialogTextTests {
    private func records(_ text: String, _ form: DialogText.Form) -> [[String]]? {
        DialogText.records(Array(text.utf8).span.bytes, form)?.map {
            [String(decoding: $0.name, as: UTF8.self), "\($0.type)", String(decoding: $0.value, as: UTF8.self)]
        }
    }

    @Test func `both forms of dialog texts are read`() {
        #expect(
            records("second#a\\|b\\#c\\\\d|myvar#hello world|", .untyped) == [
                ["second", "1", "a|b#c\\d"], ["myvar", "1", "hello world"],
            ])
        #expect(records("k#1#v\\|1|n#2#-5|", .typed) == [["k", "1", "v|1"], ["n", "2", "-5"]])
        #expect(records("", .typed) == [])
        #expect(records("name#|", .untyped) == [["name", "1", ""]])
    }

    @Test(arguments: [
        ("k#v", DialogText.Form.untyped), ("k|", .untyped), ("k#v#w|", .untyped), ("k#v\\", .untyped),
        ("k#v\\x|", .untyped),
        ("k#1#v|", .untyped), ("k#v|", .typed), ("k#3#v|", .typed), ("n#2#x|", .typed), ("n#2#05|", .typed),
        ("k#1#v", .typed),
        ("k#1|", .typed), ("#", .typed), ("|", .untyped),
    ])
    func `a text in another form is refused`(text: String, form: DialogText.Form) {
        #expect(records(text, form) == nil)
    }

    @Test(arguments: [
        ("4.0.4", "a#1#x|b#3#1|"), ("4.0.9", "a#1#x|b#3#1|"), ("4.1", "a#1#x|b#3#1|"), ("4.0.3", "a#1#x|b#2#1|"),
        ("3.6.40", "a#1#x|b#2#1|"), ("3.4.0", "a#1#x|b#2#1|"), ("3.3.10", "a#x|b#1|"),
    ])
    func `a Boolean is written as its receiver reads it`(name: String, expected: String) throws {
        let records = try #require(DialogText.records(inAnyForm: Array("a#1#x|b#3#1|".utf8)))
        #expect(DialogText.write(records, for: try #require(Release(name))) == Array(expected.utf8))
    }

    @Test(arguments: ["a#1#x|b#4#y\\|z|c#2#5|", "a#1#x|b#2#05|", "a#1#x|b#3#yes|", "a#1#x|b#1#cut", "|", "a#x|b"])
    func `a text that cannot be read is refused, or kept with all its bytes`(text: String) {
        let bytes = Array(text.utf8)
        #expect(DialogText.records(inAnyForm: bytes) == nil)
        let kept = DialogText.records(keepingUnreadable: bytes.span.bytes, .typed)
        #expect(DialogText.write(kept, for: Release(4, 0, 1)) == bytes)
    }

    @Test func `a deleted variable is not an unreadable one`() {
        #expect(DialogText.records(inAnyForm: Array("a#0#-7|b#1#x|".utf8)) == [.init(name: [98], value: [120])])
    }

    @Test(arguments: [
        ("4.0.4", "4.0.1", true), ("4.0.9", "3.6", true), ("4.0.1", "4.0.4", false), ("4.0.9", "4.0.4", false),
    ])
    func `the comparison of releases names the loss of Booleans`(sender: String, receiver: String, loses: Bool) throws {
        let entries = Compatibility(from: try #require(Release(sender)), to: try #require(Release(receiver))).entries
        let losses = entries.filter { $0.verdict == .loses && $0.detail.contains("Boolean") }
        #expect(Set(losses.map(\.message)) == (loses ? ["created", "updated", "value", "sync-chunk"] : []))
    }

    @Test func `arbitrary names and values are read back as written`() {
        var random = SeededRandom.printed()
        for _ in 0..<2000 {
            let some: [DialogText.Record] = (0..<Int.random(in: 0...4, using: &random)).map { _ in
                let name = (0..<Int.random(in: 0...6, using: &random)).map { _ in
                    [35, 92, 124, 0, 255, 97].randomElement() ?? 97 as UInt8
                }
                let value = (0..<Int.random(in: 0...6, using: &random)).map { _ in
                    [35, 92, 124, 0, 255, 97].randomElement() ?? 97 as UInt8
                }
                return DialogText.Record(name: name, value: value)
            }
            for form in [DialogText.Form.typed, .untyped] {
                let text = DialogText.write(some, form)
                let back = DialogText.records(text.span.bytes, form)
                #expect(back == some, "\(text)")
            }
        }
    }

    @Test func `the suffix of a profile name says how the profile is shared`() {
        #expect(DialogProfile.split(Array("caller/b".utf8)).suffix == "/b")
        #expect(DialogProfile.split(Array("caller/s".utf8)).name == Array("caller".utf8))
        #expect(DialogProfile.split(Array("a/x".utf8)).suffix == "")
        #expect(DialogProfile.split(Array("b".utf8)).name == Array("b".utf8))
    }
}
