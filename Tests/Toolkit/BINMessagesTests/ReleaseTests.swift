import BINMessages
import Testing

@Suite struct ReleaseTests {
    @Test(arguments: [
        ("3.4.18", "3.4.18"), ("2.1", "2.1.5"), ("4.0", "4.0.4"), ("master", "4.1"), ("4.1", "4.1"),
        ("3.4.99", "3.4.99"),
    ])
    func `a release is parsed, and a series means its newest release`(text: String, expected: String) {
        #expect(Release(text)?.description == expected)
    }

    @Test func `the text of a release is parsed as the same release`() {
        let later = Release.known.map { Release($0.major, $0.minor, $0.patch + 20) }
        for release in Release.known + later { #expect(Release(release.description) == release) }
    }

    @Test(arguments: ["", "3", "3.", "3.4.", "3.4.x", "1.11", "9.9", "3.4.18.1", "-3.4", "3.4.300", "٣.٤"])
    func `an invalid or unsupported release is refused`(text: String) {
        #expect(Release(text) == nil)
    }

    @Test(arguments: [
        (ReleaseSet(), "none"), (ReleaseSet(.series(2, 1)), "2.1"), (ReleaseSet(.series(3, 1, 7...)), "3.1.7–3.1.17"),
        (ReleaseSet(.series(2, 4, 2...2)), "2.4.2"), (ReleaseSet(.from((3, 3), through: (3, 5))), "3.3–3.5"),
        (ReleaseSet(.series(3, 0, 1...), .series(3, 1, 0...2)), "3.0.1–3.1.2"),
        (ReleaseSet(.series(2, 4, 7...), .series(3, 5)), "2.4.7–2.4.11, 3.5"), (ReleaseSet.all, "2.1–4.1"),
        (ReleaseSet(.series(4, 1)), "4.1"), (ReleaseSet(.series(3, 2, 0...0)), "3.2.0"),
    ])
    func `a set of releases is described as ranges`(set: ReleaseSet, words: String) {
        #expect(set.description == words)
    }

    @Test func `sets of releases can be intersected and joined`() {
        let left = ReleaseSet(.from((3, 0), through: (3, 3)))
        let right = ReleaseSet(.from((3, 2), through: (4, 1)))
        #expect(left.intersection(right).description == "3.2–3.3")
        #expect(left.union(right).description == "3.0–4.1")
        #expect(left.overlaps(right))
        #expect(!left.isSubset(of: right))
        #expect(ReleaseSet(Release(3, 2, 7)).isSubset(of: left))
        #expect(ReleaseSet.all.count == Release.known.count)
        #expect(ReleaseSet.all.releases == Release.known)
    }

    @Test func `an unknown point release counts as the newest known one of its series`() {
        #expect(ReleaseSet(Release(3, 4, 99)) == ReleaseSet(Release(3, 4, 18)))
    }

    @Test(arguments: [("4.0.9", "4.0"), ("3.6.40", "3.6"), ("3.6.255", "3.6"), ("3.4.19", "3.4")])
    func `a later patch release keeps its name, and has the rules of its series`(name: String, series: String) throws {
        let release = try #require(Release(name))
        #expect(release.isPossible && !release.isKnown && !release.isInDevelopment)
        #expect(release.treatedAs == Release(series))
        #expect(ReleaseSet(release).description == name)
        #expect(ReleaseSet(release).intersection(.all).description == name)
        #expect(ReleaseSet(release).union(.all).description == "2.1–4.1")
        #expect(ReleaseSet(release).intersection(ReleaseSet()).description == "none")
    }

    @Test func `the layouts of a capability cover each release exactly once`() {
        check(ContactLayout.self, from: Release(2, 1, 0))
        check(DialogLayout.self, from: Release(2, 1, 0))
        check(PipeLayout.self, from: Release(2, 2, 0))
        check(ClustererLayout.self, from: Release(2, 3, 0))
    }

    private func check<Layout: WireLayout>(_ layouts: Layout.Type, from first: Release) {
        var seen = ReleaseSet()
        for layout in Layout.allCases {
            #expect(!seen.overlaps(layout.releases), "\(layout.name)")
            #expect(!layout.releases.isEmpty, "\(layout.name)")
            seen = seen.union(layout.releases)
        }
        #expect(seen.releases == Release.known.filter { $0 >= first })
    }
}
