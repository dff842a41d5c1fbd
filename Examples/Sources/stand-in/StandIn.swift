import Foundation
import OpenSIPSBIN

/// Stands in for two servers with a phone and some calls, and for an agent.
///
/// Prints their addresses, and then each change of their state.
@main struct StandIn {
    static func main() async throws {
        try await TestCluster.run(servers: 2) { cluster in
            try await cluster.register(Contact(aor: "carol", uri: "sip:carol@192.0.2.3", expiresIn: nil))
            try await cluster.setProfile("tenant", value: "acme", count: 2)
            try await cluster.setPipe("trunk", count: 5, limit: 100)
            try await cluster.withAgent { agent in
                var shown: [String] = []
                FileHandle.standardOutput.write(Data("\(cluster.servers)\n\(agent)\n".utf8))
                while true {
                    let lines = ClusterRecord.Kind.allCases.flatMap { cluster.records(of: $0, on: 2) }.map { "\($0)\n" }
                    FileHandle.standardOutput.write(Data(Set(lines).subtracting(shown).sorted().joined().utf8))
                    shown = lines
                    try await Task.sleep(for: .milliseconds(100))
                }
            }
        }
    }
}
