import BINReplica
import OpenSIPSBIN
import Scheduling
import SimulatedHosts
import TestSupport
import Testing

/// Programs that use the library beside complete agents.
@Suite(.timeLimit(.minutes(10))) struct ProgramTests {
    private actor Log {
        private(set) var all: [DetailedChange] = []

        var ends: [String] {
            all.compactMap { if case .removed(.dialog(let call)) = $0.change { call.callID } else { nil } }
        }
        var isCurrent: Bool { all.last { $0.record == nil }?.change == .current }
        var hadGap: Bool { all.drop { $0.change != .current }.contains { $0.change.name == .stale } }

        func follow(_ changes: DetailedChanges) async throws { for try await change in changes { all.append(change) } }
    }

    @Test(arguments: [false, true])
    func `a stream goes on with another agent, and has each call once`(isKilled: Bool) async throws {
        try await AgentSite.run(SiteOptions(nodes: 1...2)) { site in
            for id in site.options.nodes { try await site.startAgent(id) }
            try await site.expectAgreement()
            let agents = site.options.nodes.map { "\(SimulatedSite.address(of: $0))" }.joined(separator: ", ")
            let names = (0..<40).map { "call\($0)" }
            let log = Log()
            try await Cluster.connect(agents) { cluster in
                async let _ = log.follow(cluster.changes(of: .dialog).detailed)
                try await Task.wait(for: .seconds(2))
                try #require(await log.isCurrent)
                for name in names {
                    if name == names[20] { await site.endAgent(1, isKilled: isKilled) }
                    try await site.call(name, at: 2)
                    try await Task.wait(for: .milliseconds(20))
                    try await site.hangUp(name, at: 2)
                }
                try await Task.wait(for: .seconds(10))
                #expect(await [log.hadGap, log.isCurrent] == [true, true])
                #expect(try await cluster.records(of: .dialog).isEmpty)
            }
            #expect(await log.ends.sorted() == names.sorted())
            // The start of a call that only its end has shown must not pass for a reported one.
            let ends = await log.all.filter { $0.change.name == .removed }
            for start in await log.all where start.change.name == .added && !start.wasFound {
                #expect(ends.contains { $0.record?.id == start.record?.id && $0.cursor != start.cursor })
            }
        }
    }
}
