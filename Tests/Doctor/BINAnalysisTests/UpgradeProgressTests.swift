import BINAnalysis
import Testing

@Suite struct UpgradeProgressTests {
    @Test func `equal releases are no upgrade`() {
        #expect(UpgradeProgress(releases: [1: "3.6.8", 2: "3.6.8"], isHealed: true, isHealthy: true) == nil)
    }

    @Test(arguments: [
        ("3.4.18", true, true, true), ("3.4.18", true, false, false), ("3.4.18", false, true, false),
        ("3.6.8", false, true, true),
    ])
    func `the next server may stop if the cluster is healthy, and what needs translation gets it`(
        old: String, isHealed: Bool, isHealthy: Bool, mayStop: Bool
    ) throws {
        let progress = try #require(
            UpgradeProgress(releases: [1: old, 2: "4.0.1", 3: old], isHealed: isHealed, isHealthy: isHealthy))
        #expect(progress.remaining == [1, 3] && (progress.obstacle == nil) == mayStop)
        #expect(progress.sentence.hasPrefix("1 of 3 servers on 4.0.1; "))
    }

    @Test func `the series that packets suggest for a stopped server is no upgrade`() {
        #expect(UpgradeProgress(releases: [1: "3.5", 2: "3.6.8"], isHealed: true, isHealthy: false) == nil)
    }
}
