import BINMessages
import ServerFacts
import Testing

@testable import BINAnalysis

@Suite struct KnownBugTests {
    private func cluster(_ release: Release?, modules: [String] = []) -> ObservedCluster {
        let lines = (["proto_bin", "clusterer"] + modules).map { "loadmodule '\($0).so'\n" }.joined()
        return ObservedCluster(scripts: ["socket=bin:10.0.0.1:5555\n" + lines], release: release)
    }

    private func evidence(_ release: Release?, modules: [String] = []) -> [String] {
        cluster(release, modules: modules).findings(by: [.knownBugs]).flatMap(\.evidence).map(\.text)
    }

    @Test func `each line of the list is a bug with a commit and releases that exist`() {
        #expect(
            KnownBug.all.count == KnownBug.lines.count - 1 && KnownBug.date.wholeMatch(of: /\d{4}-\d\d-\d\d/) != nil)
        for bug in KnownBug.all {
            #expect(bug.references.last?.wholeMatch(of: /[0-9a-f]{10}/) != nil && bug.sentence.hasSuffix("."), "\(bug)")
            for branch in bug.branches {
                #expect(
                    branch.first.isPossible && branch.contains(branch.first) && branch.fixed?.isPossible != false,
                    "\(bug)")
            }
        }
    }

    @Test func `one notice has the bugs of the release and of the loaded modules`() {
        let deadlock = "A donor node can deadlock if it replicates live changes"
        #expect(evidence(Release(3, 4, 8)).contains { $0.contains(deadlock) && $0.contains("Fixed in 3.4.9") })
        #expect(!evidence(Release(3, 4, 9)).contains { $0.contains(deadlock) })
        #expect(evidence(Release(3, 4, 8), modules: ["dialog"]).count > evidence(Release(3, 4, 8)).count)
        #expect(cluster(Release(3, 4, 8)).findings(by: [.knownBugs]).map(\.severity) == [.notice])
    }

    @Test func `a bug without a fix in its branch names the next release that lacks it`() {
        #expect(evidence(Release(3, 4, 18)).contains { $0.contains("15 parameters. Fixed in 3.6.7") })
    }

    @Test func `the list alone can name a release that is later than all known ones`() throws {
        let bug = try #require(
            KnownBug("crash | dialog | 0123456789 | 3.5.0- 3.6.0-3.6.40 4.0.0-4.0.9 | A node crashes."))
        #expect(bug.fix(for: Release(3, 5, 9)) == Release(3, 6, 40))
        #expect(bug.fix(for: Release(4, 0, 7)) == Release(4, 0, 9))
    }

    @Test(arguments: [nil, Release(3, 1, 17), Release(3, 6, 11), Release(4, 0, 9)])
    func `no bug is claimed for an unknown, an unlisted or a fixed release`(release: Release?) {
        #expect(evidence(release) == [])
    }

    @Test func `the remedy of a crash names the known crashes of the release in the log`() throws {
        var cluster = cluster(nil)
        var log = LogReview(name: "log")
        let lines = """
            NOTICE:core:main: version: opensips 3.4.8 (x86_64/linux)
            INFO:clusterer:mod_init: Clusterer module - initializing
            CRITICAL:core:sig_usr: segfault in process pid: 41, id: 7
            """
        log.read(Array(lines.utf8))
        log.finish()
        cluster.logs = [log]
        let crash = try #require(cluster.findings().first { $0.isOf(.serverCrash) })
        #expect(crash.remedy.hasPrefix("Known bugs of 3.4.8 can cause this.") && crash.remedy.contains("issue 3473"))
        #expect(!crash.remedy.contains("deadlock"))
    }
}
