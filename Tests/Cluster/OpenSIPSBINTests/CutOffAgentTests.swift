import BINMessages
import BINReplica
import OpenSIPSBIN
import Testing

@Suite(.timeLimit(.minutes(3))) struct CutOffAgentTests {
    @Test func `a stand-in that was cut off gives the calls of that time`() async throws {
        try await TestCluster.run { servers in
            try await servers.withAgent { agent in
                try await Cluster.connect(agent) { cluster in
                    var changes = cluster.changes(of: .dialog).detailed.makeAsyncIterator()
                    while try await changes.next()?.change != .current {}
                    try servers.setReachable(false, agent: agent)
                    try await servers.endCall(servers.beginCall(from: "sip:a@example.org", to: "sip:b@example.org"))
                    #expect(try await changes.next()?.change.name == .stale)
                    try servers.setReachable(true, agent: agent)
                    var events: [DetailedChange] = []
                    while events.count < 2, let next = try await changes.next() {
                        if next.record != nil { events.append(next) }
                    }
                    #expect(
                        events.map(\.change.name) == [.added, .removed] && Set(events.compactMap(\.eventID)).count == 2)
                }
            }
            #expect(throws: ClusterError.self) { try servers.setReachable(false, agent: "127.0.0.1:1") }
        }
    }

    @Test func `a program leaves a stand-in that is cut off`() async throws {
        try await TestCluster.run { servers in
            try await servers.withAgent { first in
                try await servers.withAgent { second in
                    try servers.setReachable(false, agent: first)
                    try await Cluster.connect("\(first),\(second)") { cluster in
                        let fence = try await cluster.withLease("billing") { $0 }
                        #expect(fence == 1)
                    }
                    try await Cluster.connect("\(first),\(second)") { cluster in
                        try await cluster.publish(
                            Contact(aor: "web", uri: "sip:web@192.0.2.7", expiresIn: .seconds(60)))
                    }
                    #expect(servers.contacts(of: "web").count == 1)
                }
            }
        }
    }
}
