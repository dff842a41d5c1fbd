import BINCapture
import BINMessages
import BINReplica
import Testing

@testable import BINAnalysis

@Suite struct UnusualRecordTests {
    private func findings(beside backup: Release, _ trait: UnusualRecords.Trait?) -> [Finding] {
        var pair = Pair()
        pair.hosts[1]?.release = Release(4, 0, 4)
        pair.hosts[2]?.release = backup
        var records = UnusualRecords()
        if let trait { for name in ["d", "c", "b", "a"] { records.add(trait, named: name) } }
        pair.observer.note(records)
        return pair.look().filter { !$0.isOf(.knownBugs) }
    }

    @Test(arguments: [Release(4, 0, 1), Release(3, 6, 40)])
    func `an older server is a fault only while a call has a Boolean`(backup: Release) {
        #expect(findings(beside: backup, nil).names == [])
        let found = findings(beside: backup, .booleanVariable)
        #expect(found.names == ["warning lost-variables"])
        #expect(found.first?.place.node == 2 && found.first?.summary.contains("runs \(backup),") == true)
    }

    @Test(arguments: [Release(4, 0, 4), Release(4, 0, 9)])
    func `Booleans are no fault if all servers read them`(backup: Release) {
        #expect(findings(beside: backup, .booleanVariable).names == [])
    }

    @Test(arguments: [UnusualRecords.Trait.unreadableCall, .unreadableContact])
    func `unreadable records are counted and named`(trait: UnusualRecords.Trait) {
        let found = findings(beside: Release(4, 0, 4), trait)
        #expect(found.names == ["warning unreadable-records"])
        #expect(found.first?.summary.contains(/of 4 \w+ cannot be read: a, b, c, …/) == true)
    }

    @Test func `the packets of a capture show which calls have Booleans`() throws {
        var observer = ClusterObserver()
        try PacketAssembler.read("\(Corpus.captures)/4.0.4/dialog-booleans.pcap", into: &observer)
        #expect(observer.cluster()?.unusualRecords[.booleanVariable]?.names == ["prepaid"])
    }
}
