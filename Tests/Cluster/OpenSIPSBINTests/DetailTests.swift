import OpenSIPSBIN
import TestSupport
import Testing

@Suite struct DetailTests {
    private actor Log {
        private(set) var all: [DetailedChange] = []

        func follow(_ changes: DetailedChanges) async throws { for try await change in changes { all.append(change) } }
    }

    @Test(arguments: ["usrloc", "dialog", "ratelimit"])
    func `each update of a capture has the value before it, its node and its time`(scenario: String) async throws {
        var (copy, latest, updates) = ([ClusterRecord.ID: ClusterRecord](), ReplicaTime(seconds: 1), 0)
        let path = Repository.path("Tests/Corpus/captures/4.0.1/\(scenario).pcap")
        for try await change in Cluster.changes(inCapture: path).detailed {
            defer { change.apply(to: &copy) }
            guard case .updated(let record) = change.change else { continue }
            #expect(change.previous == copy[record.id] && !change.wasFound && change.time >= latest)
            #expect(change.node != nil || record.kind == .profile || record.kind == .pipe)
            (latest, updates) = (change.time, updates + 1)
        }
        #expect(updates > 0)
    }

    @Test func `an end inside a gap has the bounds of its time, and a reboot is no absence`() async throws {
        try await TestCluster.run { servers in
            try await servers.register(phone("bob"))
            let call = try await servers.beginCall(from: "sip:a@x", to: "sip:b@x")
            #expect(call.stage == .acknowledged && call.profiles.isEmpty)
            try await servers.join(options: patient) { try await cut(servers, from: $0, andEnd: call) }
        }
    }

    private func cut(_ servers: TestCluster, from cluster: Cluster, andEnd call: Dialog) async throws {
        let log = Log()
        async let _ = log.follow(cluster.changes(of: .contact, .dialog).detailed)
        try #require(await happens { await log.all.last?.change == .current })
        let known = await log.all.count
        await servers.setReachable(false)
        var bob = phone("bob")
        bob.callID = "rebooted"
        try await servers.register(bob)
        try await servers.endCall(call)
        let later = try await servers.beginCall(from: "sip:a@x", to: "sip:c@x")
        try #require(await happens { await log.all.last?.change != .current })
        await servers.setReachable(true)
        try #require(await happens { await log.all[known...].count { $0.record != nil } == 4 })
        let found = await log.all[known...]
        let end = try #require(found.first { $0.record?.id == ClusterRecord.dialog(call).id })
        let earliest = try #require(end.notBefore)
        #expect(end.wasFound && end.node == nil)
        #expect(call.start <= earliest && earliest.seconds <= later.start.seconds && later.start <= end.time)
        let contacts = found.filter { $0.record?.kind == .contact }
        #expect(contacts.map(\.isReplaced) == [true, false] && contacts[1].previous == contacts[0].record)
    }

    @Test func `a stream is limited to some phones and calls`() async throws {
        try await TestCluster.run { servers in
            for name in ["alice", "bob", "carol@example.org"] { try await servers.register(phone(name)) }
            let calls = try await [servers.beginCall(from: "a", to: "b"), servers.beginCall(from: "c", to: "d")]
            try await servers.join(options: patient) { cluster in
                let copy = Copy()
                let aors = ["alice", "sip:carol@example.org", "dave"]
                async let _ = copy.follow(cluster.changes().only(aors: aors, callIDs: [calls[1].callID]))
                try #require(await copy.gets("current"))
                for name in ["eve", "dave"] { try await servers.register(phone(name)) }
                try #require(await copy.gets("added contact dave"))
                let names = await copy.records.keys.map { $0.parts[$0.kind == .contact ? 1 : 0] }
                #expect(Set(names) == ["alice", "carol@example.org", "dave", calls[1].callID])
            }
        }
    }
}
