import BINMessages
import BINSimulation
import BINWire
import Testing

@testable import BINHealing

/// The guard inside whole healers. guard-verdicts.txt has its single verdicts.
@Suite struct WriteGuardTests {
    /// Returns a pair whose servers have these sharing tags.
    private func pair(_ tags: [Set<String>] = [["vip"], []]) -> Pair {
        var pair = Pair { $0.kinds.append(.cache) }
        for index in 0...1 { pair.servers[index].tags = tags[index] }
        pair.run(3)
        return pair
    }

    // MARK: Taking away

    @Test(arguments: [true, false])
    func `the server with the tag or the address keeps a phone, a call and a gateway`(hasTag: Bool) {
        var pair = pair([hasTag ? ["vip"] : [], []])
        pair.traits[1].hasAddresses = hasTag
        pair.register(Pair.contact("alice"), at: 0)
        pair.change(at: 0) { $0.invite(ModelCall("call", tag: hasTag ? "vip" : nil)) }
        pair.partition {
            $0.remove("alice", at: 1)
            $0.change(at: 1) { $0.end($0.dialogs[0]) + $0.set(gateway: "a", flags: 12) }
        }
        #expect(pair.phones[0] + pair.calls[0] == ["alice c 1", "call"] && pair.servers[0].gateways["a"] == 0)
        #expect(pair.restraints[0] == [.serving])
    }

    @Test func `a backup keeps its calls while no server serves them`() {
        var pair = pair()
        pair.change(at: 0) { $0.invite(ModelCall("call", tag: "vip")) }
        pair.link(false)
        pair.run(5)
        pair.change(at: 0) { $0.end($0.dialogs[0]) }
        pair.run(1)
        pair.deaf = [0]
        pair.agentsAreLinked = true
        pair.run(20)
        #expect(pair.calls[1] == ["call"])
    }

    @Test func `active servers keep an ended call without a tag, and a phone whose latest refresh its origin missed`() {
        var pair = pair([[], []])
        pair.register(Pair.contact("alice"), at: 0)
        pair.change(at: 0) { $0.invite(ModelCall("call")) }
        pair.partition {
            $0.register(Pair.contact("alice", cseq: 2), at: 0)
            $0.run(3)
            $0.remove("alice", at: 1)
            $0.change(at: 1) { $0.end($0.dialogs[0]) }
        }
        #expect(pair.phones[0] + pair.calls[0] == ["alice c 2", "call"])
        #expect(pair.restraints[0] == [.untagged, .laterRefresh] && pair.agents[0]?.leftovers(limit: 10).count == 2)
    }

    @Test(arguments: [0, 10, 12, 14, 16])
    func `an ended call leaves a server soon after its tag, also after many syncs`(secondsOfSyncs: Int) {
        var pair = pair([["vip"], ["other"]])
        pair.change(at: 0) { $0.invite(ModelCall("call", tag: "vip")) }
        pair.partition { $0.change(at: 1) { $0.end($0.dialogs[0]) } }
        for _ in 0..<secondsOfSyncs {
            pair.agents[0]?.noteDifference()
            pair.run(1)
        }
        #expect(pair.calls == [["call"], []])
        (pair.servers[0].tags, pair.servers[1].tags) = ([], ["other", "vip"])
        pair.run(3)
        #expect(pair.calls == [[], []])
    }

    @Test(arguments: [true, false])
    func `a server with the floating address loses nothing to a tag on a host without it`(addressMoves: Bool) {
        var pair = pair()
        pair.traits[1].hasAddresses = false
        pair.register(Pair.contact("alice"), at: 0)
        pair.change(at: 0) { $0.invite(ModelCall("call", tag: "vip")) }
        pair.partition {
            ($0.servers[0].tags, $0.servers[1].tags) = ([], ["vip"])
            if addressMoves { ($0.traits[0].hasAddresses, $0.traits[1].hasAddresses) = (false, true) }
            $0.run(3)
            $0.remove("alice", at: 1)
            $0.change(at: 1) { $0.end($0.dialogs[0]) }
        }
        #expect(pair.phones[0] + pair.calls[0] == (addressMoves ? [] : ["alice c 1", "call"]))
    }

    /// The first server owns the tag in the end. The tags of both servers change twice before the second one ends the records.
    @Test(arguments: [
        ([true, false], [true, false], false), ([true, false], [true, true], true),
        ([false, true], [true, true], false), ([false, true], [false, true], true),
    ])
    func `a kept record has certainly ended only if its origin had last taken the tag`(
        first: [Bool], second: [Bool], isLeftover: Bool
    ) {
        var pair = pair(first.map { $0 ? ["vip"] : [] })
        pair.register(Pair.contact("alice"), at: 0)
        pair.change(at: 0) { $0.invite(ModelCall("call", tag: "vip")) }
        pair.partition {
            for index in 0...1 { $0.servers[index].tags = second[index] ? ["vip"] : [] }
            $0.run(3)
            $0.remove("alice", at: 1)
            $0.change(at: 1) { $0.end($0.dialogs[0]) }
            $0.run(3)
            ($0.servers[0].tags, $0.servers[1].tags) = (["vip"], [])
        }
        #expect(pair.phones[0] + pair.calls[0] == ["alice c 1", "call"])
        #expect(pair.agents[0]?.leftovers(limit: 10).count == (isLeftover ? 2 : 0))
    }

    @Test(arguments: [true, false])
    func `with a tag each, only the owner's end of a call travels, and phones have no owner`(areAgentsLinked: Bool) {
        var pair = pair([["a"], ["b"]])
        pair.register(Pair.contact("alice"), at: 0)
        for (index, tag) in ["a", "b"].enumerated() { pair.change(at: index) { $0.invite(ModelCall(tag, tag: tag)) } }
        pair.partition {
            $0.agentsAreLinked = areAgentsLinked
            $0.run(4)
            $0.remove("alice", at: 1)
            $0.change(at: 1) { server in server.dialogs.flatMap { server.end($0) } }
        }
        #expect(pair.calls == [["a"], []] && pair.phones == [[], []])
    }

    @Test func `a later registration of a phone replaces its contact on the owner, and the delete is a repair`() {
        var pair = pair()
        pair.register(Pair.contact("alice"), at: 0)
        pair.partition { $0.register(Pair.contact("alice", callID: "rebooted"), at: 1) }
        #expect(pair.phones == [["alice rebooted 1"], ["alice rebooted 1"]])
        #expect(pair.repairs.allSatisfy { $0.packets.count == 1 })
        #expect(Set(pair.repairs.map { "\($0.action) \($0.subject.callID ?? "")" }) == ["store rebooted", "remove c"])
    }

    @Test(arguments: [true, false])
    func `without the matching mode, a twin goes only if its origin has replaced it`(isKnownToOrigin: Bool) {
        var pair = pair()
        for index in 0...1 { pair.traits[index].keepsTwins = nil }
        if isKnownToOrigin { pair.register(Pair.contact("alice"), at: 0) }
        pair.partition {
            if !isKnownToOrigin { $0.register(Pair.contact("alice"), at: 0) }
            $0.run(3)
            $0.register(Pair.contact("alice", callID: "rebooted"), at: 1)
        }
        #expect(pair.phones == [[isKnownToOrigin ? "alice rebooted 1" : "alice c 1"], ["alice rebooted 1"]])
    }

    // MARK: No write contradicts the present

    @Test func `a key that its origin has flushed is not copied`() {
        var pair = pair()
        pair.partition {
            $0.change(at: 0) { $0.set(key: "ban", to: "yes") }
            $0.run(2)
            $0.servers[0].cache = [:]
        }
        #expect(pair.servers[1].cache.isEmpty)
    }

    private func registration() throws -> (RecordVersion, RecordID, RecordIDs) {
        var server = ModelServer(1)
        let version = try #require(server.register(Pair.contact("alice")).compactMap(Pair.packets.version).first)
        let ids = RecordIDs(seed: 1)
        return (version, ids.id(of: version.key), ids)
    }

    @Test func `a claim is confirmed by a recent packet, and refuted only by a later snapshot`() throws {
        let (version, id, ids) = try registration()
        var clock = ClusterClock(at: Instant(nanoseconds: 0, unixSeconds: 0))
        var holdings = Holdings()
        holdings.expectQuestions(at: clock.uptime)
        holdings.noteChange(of: id, to: version, at: clock.uptime)
        _ = clock.advance(to: Instant(nanoseconds: 500_000_000, unixSeconds: 0))
        let claims = [version.stamp, nil].map {
            AskedClaim(number: 1, claim: Claim(version.key, stamp: $0), since: clock.now)
        }
        #expect(AskedClaim.list(in: AskedClaim.bytes(of: claims)) == claims)
        #expect(claims.map { holdings.check($0, as: id, clock) } == [true, nil])
        #expect(holdings.needed == [.contact])
        holdings.beginReading(of: [.contact], at: clock.uptime)
        holdings.endReading(ServerRecords([], Pair.packets, ids), at: clock.uptime)
        #expect(claims.map { holdings.check($0, as: id, clock) } == [false, true])
    }

    @Test func `a change during a long reading overrules its snapshot`() throws {
        let (version, id, ids) = try registration()
        var clock = ClusterClock(at: Instant(nanoseconds: 0, unixSeconds: 0))
        var holdings = Holdings()
        holdings.beginReading(of: [.contact], at: clock.uptime)
        holdings.noteChange(of: id, to: version, at: clock.uptime)
        for second in 1...Int64(20) {
            _ = clock.advance(to: Instant(nanoseconds: second * 1_000_000_000, unixSeconds: second))
            if second == 10 { holdings.endReading(ServerRecords([], Pair.packets, ids), at: clock.uptime) }
            holdings.sweep(at: clock.uptime)
        }
        let claim = AskedClaim(number: 1, claim: Claim(version.key, stamp: version.stamp), since: clock.now)
        #expect(holdings.check(claim, as: id, clock) == true)
    }

    @Test func `changes of an earlier generation do not displace the present ones`() throws {
        let (version, id, _) = try registration()
        let clock = ClusterClock(at: Instant(nanoseconds: 0, unixSeconds: 0))
        var holdings = Holdings()
        func flood() {
            for number in 0..<UInt64(220_000) {
                holdings.noteChange(of: RecordID(group: 0, record: number), to: nil, at: clock.uptime)
            }
        }
        holdings.expectQuestions(at: clock.uptime)
        flood()
        holdings.sweep(at: clock.uptime)
        holdings.noteChange(of: id, to: version, at: clock.uptime)
        flood()
        let claim = AskedClaim(number: 1, claim: Claim(version.key, stamp: version.stamp), since: clock.now)
        #expect(holdings.check(claim, as: id, clock) == true)
    }

    @Test func `more differences than fit into the open questions heal in both directions`() {
        var pair = pair([[], []])
        pair.partition {
            for number in 0..<9000 { $0.register(Pair.contact("user\(number)"), at: number % 2) }
        }
        pair.run(15)
        #expect(pair.servers.map(\.contacts.count) == [9000, 9000] && Set(pair.repairs.map(\.subject)).count == 9000)
    }

    @Test func `of two calls with one number, the wrongly ended one is back within two seconds`() {
        var pair = pair([["a"], ["b"]])
        pair.partition {
            for (index, tag) in ["a", "b"].enumerated() { $0.change(at: index) { $0.invite(ModelCall(tag, tag: tag)) } }
        }
        #expect(pair.calls == [["a", "b"], ["a", "b"]])
        pair.change(at: 1) { $0.end($0.dialogs[0]) }
        #expect(pair.calls == [["b"], ["a"]])
        pair.run(2)
        #expect(pair.calls == [["a"], ["a"]])
    }

    // MARK: Only decisions travel

    @Test(arguments: [(Int32(4), Int32(0)), (12, 12)])
    func `a gateway that is switched off follows, and one that fails its probes does not`(flags: Int32, result: Int32) {
        var pair = pair()
        pair.partition { $0.change(at: 0) { $0.set(gateway: "a", flags: flags) } }
        pair.run(60)
        #expect(pair.servers.map { $0.gateways["a"] } == [flags, result])
    }

    @Test(arguments: [0, 1], ["linked", "apart", "restarting"])
    func `nothing travels that happened behind a disabled link, also after that is enabled`(origin: Int, agents: String)
    {
        var pair = pair([[], []])
        pair.register(Pair.contact("bob"), at: 0)
        pair.run(5)
        (pair.isLinkDisabled, pair.serversAreLinked, pair.agentsAreLinked) = (true, false, agents != "apart")
        pair.run(3)
        pair.register(Pair.contact("alice"), at: origin)
        pair.remove("bob", at: origin)
        pair.run(15)
        pair.isLinkDisabled = false
        for index in 0...1 where agents == "restarting" {
            let isRestored = pair.restartAgent(index) { _ in }
            #expect(isRestored)
        }
        pair.link(true)
        pair.run(15)
        #expect(pair.phones[1 - origin] == ["bob c 1"] && pair.restraints[1 - origin] == [.disabledLink])
        pair.partition { $0.register(Pair.contact("carol"), at: origin) }
        #expect(pair.phones[1 - origin] == ["bob c 1", "carol c 1"])
    }

    @Test func `the saved periods of disabled links keep their meaning`() throws {
        let specimen = "2:1000:5000 2:9000:9000 3:0:70"
        let links = try #require(DisabledLinks(text: specimen))
        #expect(links.periods == [2: [1000...5000, 9000...9000], 3: [0...70]])
        #expect(links.text == specimen)
        #expect(["2:5:1", "2:1", "x:1:2"].allSatisfy { DisabledLinks(text: $0) == nil })
    }

    // MARK: A copy displaces no phone

    @Test(arguments: [ServerTraits.Registrar.plain, .limited, .unknown], [true, false])
    func `only a backup gets a further contact beside a possible limit`(registrar: ServerTraits.Registrar, hasTag: Bool)
    {
        var pair = pair([hasTag ? ["vip"] : [], []])
        for index in 0...1 { pair.traits[index].registrar = registrar }
        pair.partition { pair in
            for (index, name) in [(0, "first"), (0, "second")] {
                var contact = Pair.contact("alice", callID: name)
                contact.uri = "sip:\(name)@192.0.2.1"
                pair.register(contact, at: index)
            }
        }
        #expect(pair.phones[1].count == (hasTag || registrar == .plain ? 2 : 1))
    }

    // MARK: Unknown is not empty

    @Test func `a call that cannot be read is named, and is not copied`() {
        var pair = pair([["a"], ["b"]])
        pair.partition { $0.change(at: 0) { $0.invite(ModelCall("call", tag: "a")).map(Pair.withUnknownType) } }
        #expect(pair.calls[1] == [] && pair.restraints[1] == [.unreadable])
    }
}
