import BINFormats
import BINMessages
import BINReplica
import BINWire
import ManagementProtocol
import TestSupport
import Testing

@Suite struct ListedDialogTests {
    private func dialog(_ members: String, names: DialogNames = DialogNames()) throws -> Dialog {
        var reader = AnswerReader(list: "Dialogs")
        let element = try reader.read(Array(#"{"Dialogs":[{"state":4,\#(members)}]}"#.utf8)).first
        return try #require(element.flatMap { Dialog(listed: $0.value, names: names) })
    }

    @Test func `variables and profiles are read, also beside repeated names`() throws {
        let dialog = try dialog(
            #""context":{"values":[{"a":"x\\x00\\r"},{"n":-5}],"profiles":[{"t":"acme"},{"l":""}],"q":{"a":1,"a":2}}"#,
            names: DialogNames(suffixes: ["t": "/b"]))
        #expect(
            dialog.variables == [
                .init(name: [97], value: [120, 0, 13]), .init(name: [110], type: 2, value: [45, 53]),
            ])
        #expect(
            dialog.links == [
                .init(profile: "t", suffix: "/b", value: "acme"), .init(profile: "l", suffix: "", value: ""),
            ])
        #expect(dialog.unlistedFields.isDisjoint(with: ["vars", "profiles"]))
        #expect(try self.dialog(#""callid":"c""#).unlistedFields.isSuperset(of: ["vars", "profiles"]))
    }

    @Test func `a Boolean is read, and a value of an unknown kind is kept as the last one`() throws {
        let dialog = try dialog(#""context":{"values":[{"x":[1]},{"yes":true},{"no":false}]}"#)
        #expect(DialogText.write(dialog.variables, .typed) == Array("yes#3#1|no#3#0|x#?#[1]|".utf8))
        #expect(!dialog.isReadable && ListedRecord(dialog, node: nil).hasUnreadableText)
    }

    @Test(arguments: [("6", 6), (#""""#, 0), (#""B A""#, 3), (#""B C""#, nil)] as [(String, Int32?)])
    func `script flags are known as a number, or by the order of their names`(text: String, bits: Int32?) throws {
        let dialog = try dialog(#""user_flags":\#(text)"#, names: DialogNames(flags: ["A", "B"]))
        #expect((dialog.unlistedFields.contains("userFlags") ? nil : dialog.state.userFlags) == bits)
    }

    @Test(arguments: [
        (#""callee_contact":"c""#, #""callee_contact":"""#, "first"),
        (#""callee_contact":"c","callee_sdp":"o=a 1 1""#, #""callee_contact":"d""#, "first"),
        (
            #""callee_contact":"c","callee_sdp":"v=0\r\no=b 2 1 IN""#, #""callee_contact":"d","callee_sdp":"o=a 1 1""#,
            "first"
        ),
        (#""callee_contact":"c""#, #""callee_contact":"d","callee_sdp":"o=a 1 1""#, "second"),
        (#""callee_contact":"c""#, #""callee_contact":"d""#, ""),
    ])
    func `the branch that answered is found, and never guessed`(first: String, second: String, tag: String) throws {
        let dialog = try dialog(
            #""caller_sent_sdp":"o=b 2 7 X","CALLEES":[{"callee_tag":"first",\#(first)},{"callee_tag":"second",\#(second)}]"#
        )
        #expect(dialog.toTag == tag && dialog.unlistedFields.contains("toTag") == tag.isEmpty)
    }

    @Test(arguments: [(5, 4096, 12), (3000, 4096, 12), (3000, 16, 128), (3000, 128, 12), (20_000, 1 << 16, 128)])
    func `a search finds each dialog of a Call-ID while other calls end`(count: Int, buckets: Int, pageSize: Int) throws
    {
        func bucket(_ callID: String) -> Int { Int(KeyHash.hash(callID.utf8.span.bytes)) & (buckets - 1) }
        var random = SeededRandom(seed: 1)
        let others = (0..<count).map { _ in String(UInt64.random(in: 0 ... .max, using: &random), radix: 36) }
        let wanted = (0..<min(20, count / 5)).map { "call\($0 * 7919)@example.com" }
        let all = (wanted + others + wanted).enumerated().map { (id: bucket($1) << 32 | $0, callID: $1) }
            .sorted { $0.id < $1.id }
        for callID in wanted + ["absent"] {
            var (search, list) = (CallSearch(callID: callID, pageSize: pageSize), all)
            var step = search.step
            while case .read(let range) = step {
                let page = list.dropFirst(range.lowerBound).prefix(range.count).map { item -> JSONValue in
                    ["db_id": .string("\(item.id)"), "callid": .string(item.callID)]
                }
                step = search.take(page, total: list.count)
                if let index = list.firstIndex(where: { $0.callID != callID }) { list.remove(at: index) }
            }
            guard case .found(let found) = step else { throw WireError(.valueOutOfRange, at: 0) }
            #expect(found.map { $0.text(of: "callid") } == (callID == "absent" ? [] : [callID, callID]))
        }
    }

    @Test func `a search gives up on a list in another order`() {
        var search = CallSearch(callID: "c", pageSize: 4)
        let page = (0..<4).map { number -> JSONValue in ["db_id": .string("\(number << 32)"), "callid": "same"] }
        #expect(search.take(page, total: 100) == .failed)
    }
}
