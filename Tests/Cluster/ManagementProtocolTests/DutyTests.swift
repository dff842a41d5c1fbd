import BINFormats
import BINMessages
import Foundation
import ManagementProtocol
import Testing

private func moment(_ seconds: Int64) -> Instant { Instant(nanoseconds: seconds * 1_000_000_000, unixSeconds: 0) }

@Suite struct TrunkWatchTests {
    private func trunk(_ user: String, _ state: String, isEnabled: Bool = true, sent: String = "") throws -> Trunk {
        try #require(
            Trunk([
                "AOR": .string("sip:\(user)@example.com"), "shtag": "trunks", "cluster_id": 1, "expires": 60,
                "state": .string(state + "_STATE"), "enabled": .string(isEnabled ? "yes" : "no"),
                "last_register_sent": .string(sent),
            ]))
    }

    @Test func `a new owner starts idle and failed trunks, but none that an operator has switched off`() throws {
        var watch = TrunkWatch()
        let (idle, failed) = (try trunk("a", "NOT_REGISTERED"), try trunk("b", "REGISTER_TIMEOUT"))
        let all = [idle, failed, try trunk("c", "NOT_REGISTERED", isEnabled: false), try trunk("d", "REGISTERED")]
        #expect(watch.read(all, ignoresTags: false, at: moment(0)) == [.register(idle.name), .reload(failed.name)])
        #expect(watch.faults == nil && watch.hasFailed == false)
        #expect(
            watch.read([try trunk("b", "NOT_REGISTERED")], ignoresTags: false, at: moment(1)) == [
                .register(failed.name)
            ])
        let failedAgain = try trunk("b", "REGISTER_TIMEOUT", sent: "later")
        #expect(watch.read([failedAgain], ignoresTags: false, at: moment(40)) == [], "the server repeats it")
        #expect(watch.faults == "1 of 1 trunks: sip:b@example.com (no answer)" && watch.hasFailed == true)
    }

    @Test(arguments: ["NOT_REGISTERED", "REGISTERED"])
    func `the timeout of an earlier request is no failure of this owner`(state: String) throws {
        var watch = TrunkWatch()
        let (idle, late) = (try trunk("a", "NOT_REGISTERED"), try trunk("a", "REGISTER_TIMEOUT"))
        _ = watch.read([try trunk("a", state)], ignoresTags: false, at: moment(0))
        #expect(watch.read([late], ignoresTags: false, at: moment(1)) == [.reload(late.name)])
        #expect(watch.faults == nil)
        #expect(watch.read([idle], ignoresTags: false, at: moment(2)) == [.register(idle.name)])
    }

    @Test(arguments: [("REGISTERING", 15), ("REGISTERED", 75)] as [(String, Int64)])
    func `a state that lasts too long is a fault`(state: String, seconds: Int64) throws {
        var watch = TrunkWatch()
        for time in [0, seconds - 1, seconds] {
            #expect(watch.read([try trunk("a", state)], ignoresTags: false, at: moment(time)) == [])
            #expect((watch.hasFailed == true) == (time == seconds))
        }
    }

    /// Lists records with one registrar. The user `untagged` has no tag.
    private func list(_ rows: [(user: String, contact: String)], _ state: String, sent: String = "") -> [Trunk] {
        var list = TrunkList()
        for (user, contact) in rows {
            let tag: JSONValue = user == "untagged" ? .null : .string("trunks")
            list.append([
                "AOR": .string(user), "binding": .string(contact), "shtag": tag, "cluster_id": 1,
                "state": .string(state + "_STATE"), "last_register_sent": .string(sent),
            ])
        }
        return list.trunks
    }

    @Test(arguments: ["NOT_REGISTERED", "REGISTER_TIMEOUT"])
    func `a trunk gets no command that can hit another record`(state: String) {
        var watch = TrunkWatch()
        let trunks = list(
            [("own", "1"), ("a", "2"), ("b", "2"), ("c", "3"), ("C", "4"), ("d", "5"), ("untagged", "5")], state)
        let action: TrunkWatch.Action = state == "NOT_REGISTERED" ? .register(trunks[0].name) : .reload(trunks[0].name)
        #expect(watch.read(trunks, ignoresTags: false, at: moment(0)) == [action])
    }

    @Test(arguments: ["NOT_REGISTERED", "REGISTER_TIMEOUT"])
    func `the owner keeps its tag while trunks wait for the timer`(state: String) {
        var watch = TrunkWatch()
        let trunks = list([("a", "pbx"), ("b", "pbx")], state)
        for second: Int64 in [0, 114] {
            #expect(watch.read(trunks, ignoresTags: false, at: moment(second)) == [])
            #expect(watch.faults == nil && watch.hasFailed == nil)
        }
        _ = watch.read(trunks, ignoresTags: false, at: moment(115))
        #expect(watch.faults != nil)
        #expect((watch.hasFailed == true) == (state == "REGISTER_TIMEOUT"))
    }

    @Test func `a failed attempt of the timer counts at once`() {
        var watch = TrunkWatch()
        let rows = [("a", "pbx"), ("b", "pbx")]
        _ = watch.read(list(rows, "NOT_REGISTERED"), ignoresTags: false, at: moment(0))
        _ = watch.read(list(rows, "WRONG_CREDENTIALS", sent: "later"), ignoresTags: false, at: moment(30))
        #expect(watch.hasFailed == true)
    }

    @Test func `the specimen of the file of trunks opens, and a later version does not`() throws {
        let path = #filePath.split(separator: "/Cluster/")[0] + "/Released/stored/failover.trunks"
        let bytes = try Array(Data(contentsOf: URL(fileURLWithPath: String(path))))
        let names = try #require(Trunk.Name.list(in: bytes))
        #expect(names.map(\.contact) == ["sip:t4@127.0.34.1"] && Trunk.Name.text(of: names) == bytes)
        #expect(Trunk.Name.list(in: Array("opensips-bin failover trunks 2\n".utf8)) == nil)
    }

    @Test func `a server that would never renew a registration is not made to begin one`() throws {
        var watch = TrunkWatch()
        #expect(watch.read([try trunk("a", "NOT_REGISTERED")], ignoresTags: true, at: moment(0)) == [])
        #expect(watch.faults?.contains("not tried") == true)
    }
}

@Suite struct ScriptStateTests {
    private func write(_ parameters: String) throws(ScriptWrite.Refusal) -> ScriptWrite {
        try ScriptWrite(datagram: Array(#"{"jsonrpc":"2.0","method":"E_SHARED_STATE","params":{\#(parameters)}}"#.utf8))
    }

    @Test func `an event sets or deletes a key, with numbers or texts`() throws {
        let set = try write(#""key":"a\"b","value":7,"lifetime":"60""#)
        #expect(set.key == "a\"b" && set.value == "7" && set.lifetime == .seconds(60))
        #expect(try write(#""key":"a","value":"","lifetime":0"#).value == nil)
        #expect(throws: ScriptWrite.Refusal.malformed) { try write(#""key":"a","lifetime":-1"#) }
        #expect(throws: ScriptWrite.Refusal.tooLong) {
            try write(#""key":"a","value":"\#(String(repeating: "x", count: 513))""#)
        }
    }

    @Test func `a value is stored again before it expires, but never beyond its own lifetime`() {
        var feed = CacheFeed(lifetime: 15)
        feed.set([1], to: CacheFeed.Value([2], until: moment(12)))
        #expect(feed.nextChange(at: moment(0)) == .store(key: [1], value: [2], seconds: 13))
        #expect(feed.nextRepetition(at: moment(4)) == nil)
        #expect(feed.nextRepetition(at: moment(5)) == .store(key: [1], value: [2], seconds: 8))
        #expect(feed.nextRepetition(at: moment(12)) == .remove(key: [1]) && feed.count == 0)
    }

    @Test func `many keys live longer, so that the server gets at most 200 of them per second`() {
        var feed = CacheFeed(lifetime: 15)
        for number in 0..<10_000 { feed.set(Array("\(number)".utf8), to: CacheFeed.Value([1])) }
        while feed.nextChange(at: moment(0)) != nil {}
        #expect(feed.lifetime == 150 && feed.nextRepetition(at: moment(49)) == nil)
        #expect(feed.nextRepetition(at: moment(50)) != nil)
        for _ in 0..<1000 { feed.performed(in: .milliseconds(10)) }
        #expect((1190...1200).contains(feed.lifetime), "a slow server gets fewer")
    }
}
