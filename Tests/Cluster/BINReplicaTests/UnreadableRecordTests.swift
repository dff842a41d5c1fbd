import BINMessages
import BINWire
import Foundation
import TestSupport
import Testing

@testable import BINReplica

/// Rules DL-47, DL-48 and UL-53.
@Suite struct UnreadableRecordTests {
    private static let texts = [
        ("a#1#x|b#4#y|dlgX_shtag#1#vip|", "p#1#v|"), ("a#1#x|dlgX_shtag#1#cut", ""), ("a#1#x|", "p#1#v|q#4#w|"),
        ("", "p#1#v|damaged"),
    ]

    private func replica(variables: String, profiles: String = "") throws -> Replica {
        var replica = BINReplicaTests.replica(.newest)
        replica.apply(try DialogTests.Call(variables: variables, profiles: profiles).created())
        return replica
    }

    private func call(in replica: Replica) throws -> Dialog {
        try #require(replica.dialogs.handles.first.flatMap(replica.dialogs.dialog))
    }

    private func text(_ records: [DialogText.Record]) -> String { String(wire: DialogText.write(records, .typed)) }

    private func value(_ name: String, type: Int32) throws -> TestPacket {
        var arena = Arena()
        var message = DialogValue()
        (message.callID, message.hashID) = (arena.text("call-1"), 7)
        (message.variable, message.valueType, message.integer) = (arena.text(name), type, 1)
        return try TestPacket(message, arena, from: 2, release: .newest)
    }

    private func served(_ replica: Replica, to release: Release) throws -> [String] {
        var chunks = try ReplicaChunks(of: .dialogs, in: replica, for: release, at: ReplicaTime(seconds: 0))
        let next = chunks.next()
        let bytes = try #require(next)
        let state = try DialogSyncChunk(decoding: bytes.span.bytes, range: bytes.indices, in: .l).content
        return [state.variables, state.profiles].map { String(wire: Array(bytes[$0.range])) }
    }

    @Test(arguments: texts)
    func `unreadable texts are counted, and served unchanged`(variables: String, profiles: String) throws {
        let replica = try replica(variables: variables, profiles: profiles)
        #expect(try served(replica, to: .newest) == [variables, profiles])
        let tally = ReplicaSurvey.of(replica.contacts, replica.dialogs, at: 0).unusual[.unreadableCall]
        #expect(tally?.count == 1 && tally?.names == ["call-1"])
    }

    @Test(arguments: texts + [("a#3#1|", "")])
    func `programs get the texts unchanged`(variables: String, profiles: String) throws {
        let dialog = try call(in: replica(variables: variables, profiles: profiles))
        #expect(ChangeFrame.records(in: ChangeFrame.bytes(of: [.dialog(dialog)])) == [.dialog(dialog)])
        let decoded = try JSONDecoder().decode(Dialog.self, from: JSONEncoder().encode(dialog))
        #expect(text(decoded.variables) == variables && text(decoded.profileRecords) == profiles)
        #expect(try dialog != call(in: replica(variables: "a#1#x|", profiles: "p#1#v|")))
    }

    @Test func `a Boolean is kept, and an older server gets it as an integer`() throws {
        var replica = try replica(variables: "a#3#0|dlgX_shtag#1#vip|")
        replica.apply(try value("b", type: 3))
        #expect(try served(replica, to: Release(4, 0, 4))[0] == "a#3#0|dlgX_shtag#1#vip|b#3#1|")
        #expect(try served(replica, to: Release(4, 0, 3))[0] == "a#2#0|dlgX_shtag#1#vip|b#2#1|")
        let unusual = ReplicaSurvey.of(replica.contacts, replica.dialogs, at: 0).unusual
        #expect(unusual[.booleanVariable]?.count == 1 && unusual[.unreadableCall] == nil)
    }

    @Test func `a value of an unknown type is a lost packet, and no deletion`() throws {
        var replica = try replica(variables: "a#1#x|")
        #expect(replica.apply(try value("a", type: 4)).map(\.action.isLoss) == [true])
        #expect(try text(call(in: replica).variables) == "a#1#x|")
    }

    @Test func `the rest of a damaged text stays last, until a whole text replaces it`() throws {
        var replica = try replica(variables: "a#1#x|b#1#cut")
        replica.apply(try value("c", type: 2))
        #expect(try text(call(in: replica).variables) == "a#1#x|c#2#1|b#1#cut")
        replica.apply(try DialogTests.Call(variables: "b#1#whole|").updated())
        #expect(try text(call(in: replica).variables) == "a#1#x|c#2#1|b#1#whole|")
    }

    @Test(arguments: [("a#1#x|dlgX_shtag#1#cut", 1), ("b#4#y|dlgX_shtag#1#other|", 1), ("a#1#x|", 0)])
    func `a sync of one tag leaves a call that may have another`(variables: String, count: Int) throws {
        var dialogs = try replica(variables: variables).dialogs
        var changes = ReplicaChanges()
        dialogs.beginSync(awaiting: ["vip"])
        dialogs.endSync(into: &changes)
        #expect(dialogs.count == count)
    }

    @Test func `unreadable key-values are counted, and kept in copies`() throws {
        var replica = BINReplicaTests.replica()
        replica.apply(try TestContact(keyValues: #"{"a":true}"#).insert(newest))
        replica.apply(try TestContact(aor: "bob", keyValues: #"{ "a" : 1 }"#).insert(newest))
        let tally = ReplicaSurvey.of(replica.contacts, replica.dialogs, at: 0).unusual[.unreadableContact]
        #expect(tally?.names == ["alice"])
        let contacts = replica.contacts.registered(at: 0).compactMap(replica.contacts.exactCopy)
        #expect(Set(contacts.map(\.keyValues.text)) == [#"{"a":true}"#, #"{"a":1}"#])
        #expect(try JSONDecoder().decode([Contact].self, from: JSONEncoder().encode(contacts)) == contacts)
    }
}
