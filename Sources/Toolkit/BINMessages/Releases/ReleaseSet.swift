/// A set of releases, such as those that share a layout or those that a node may run.
public struct ReleaseSet: Hashable, Sendable {
    /// Three words of ``bits``, and then ``namedPatch``. Each described packet copies sets, so they fill one vector.
    private var words = SIMD4<UInt64>()

    /// One bit per release, in the order of ``Release/known``.
    private var bits: SIMD4<UInt64> { words & SIMD4(.max, .max, .max, 0) }

    /// The patch number of a set that was made of one release, which may be later than the known ones. Only texts show it.
    private var namedPatch: UInt8 { UInt8(truncatingIfNeeded: words[3]) }

    public init() {}

    package init(_ ranges: ReleaseRange...) {
        for range in ranges { insert(range.indexes) }
    }

    /// Creates a set of one release. A point release newer than the last known one counts as that one, but keeps its name.
    public init(_ release: Release) {
        if let index = release.index { insert(index..<index + 1) }
        words[3] = UInt64(release.patch)
    }

    public static func == (left: ReleaseSet, right: ReleaseSet) -> Bool { left.bits == right.bits }

    public func hash(into hasher: inout Hasher) { hasher.combine(bits) }

    public static let all: ReleaseSet = {
        var set = ReleaseSet()
        set.insert(Release.known.indices)
        return set
    }()

    private mutating func insert(_ indexes: Range<Int>) {
        for word in 0..<3 {
            let first = max(0, indexes.lowerBound - 64 * word)
            let end = max(0, indexes.upperBound - 64 * word)
            // Shifts by 64 or more yield 0.
            words[word] |= (UInt64.max << first) & ~(UInt64.max << end)
        }
    }

    private func contains(index: Int) -> Bool { words[index / 64] >> UInt64(index % 64) & 1 == 1 }

    public var isEmpty: Bool { bits == .zero }

    public var count: Int { bits.indices.reduce(0) { $0 + bits[$1].nonzeroBitCount } }

    public func contains(_ release: Release) -> Bool { release.index.map { contains(index: $0) } ?? false }

    package var newest: Release? { Release.known.indices.last { contains(index: $0) }.map { Release.known[$0] } }

    package func intersection(_ other: ReleaseSet) -> ReleaseSet {
        var result = self
        result.words &= other.words | SIMD4(0, 0, 0, .max)
        return result
    }

    package func union(_ other: ReleaseSet) -> ReleaseSet {
        var result = self
        result.words = bits | other.bits
        return result
    }

    package func overlaps(_ other: ReleaseSet) -> Bool { bits & other.bits != .zero }

    package func isSubset(of other: ReleaseSet) -> Bool { bits & other.bits == bits }

    /// The releases of this set, oldest first.
    package var releases: [Release] { Release.known.indices.filter { contains(index: $0) }.map { Release.known[$0] } }

    /// The releases as ranges of indexes in ``Release/known``. Adjacent releases share a range.
    package var ranges: [ClosedRange<Int>] {
        var ranges: [ClosedRange<Int>] = []
        for index in Release.known.indices where contains(index: index) {
            if let last = ranges.last, last.upperBound == index - 1 {
                ranges[ranges.count - 1] = last.lowerBound...index
            } else {
                ranges.append(index...index)
            }
        }
        return ranges
    }
}

extension ReleaseSet: CustomStringConvertible {
    /// The releases as ranges, such as `2.4.7–2.4.11, 3.0.1–3.1.2, 3.5`. `3.5` stands for the whole series.
    public var description: String {
        guard let newest else { return "none" }
        guard namedPatch <= newest.patch else { return "\(Release(newest.major, newest.minor, namedPatch))" }
        return ranges.map { describe($0.lowerBound, $0.upperBound) }.joined(separator: ", ")
    }

    private func describe(_ firstIndex: Int, _ lastIndex: Int) -> String {
        let first = Release.known[firstIndex]
        let last = Release.known[lastIndex]
        guard firstIndex < lastIndex else { return "\(first)" }
        let beginsSeries = first.patch == 0
        let endsSeries = lastIndex + 1 == Release.known.count || Release.known[lastIndex + 1].patch == 0
        if (first.major, first.minor) == (last.major, last.minor) {
            return beginsSeries && endsSeries ? series(first) : "\(first)–\(last)"
        }
        return "\(beginsSeries ? series(first) : "\(first)")–\(endsSeries ? series(last) : "\(last)")"
    }

    private func series(_ release: Release) -> String { "\(release.major).\(release.minor)" }
}

/// A range of releases, including both ends.
package struct ReleaseRange: Hashable, Sendable {
    private let first: Release
    private let last: Release

    /// Returns the point releases `patches` of a series.
    package static func series(_ major: UInt8, _ minor: UInt8, _ patches: ClosedRange<UInt8>) -> ReleaseRange {
        ReleaseRange(first: Release(major, minor, patches.lowerBound), last: Release(major, minor, patches.upperBound))
    }

    /// Returns the point releases of a series, beginning with the first of `patches`.
    package static func series(_ major: UInt8, _ minor: UInt8, _ patches: PartialRangeFrom<UInt8>) -> ReleaseRange {
        ReleaseRange(first: Release(major, minor, patches.lowerBound), last: Release(major, minor, .max))
    }

    /// Returns all point releases of a series.
    package static func series(_ major: UInt8, _ minor: UInt8) -> ReleaseRange { series(major, minor, 0...) }

    /// Returns all releases from the series `first` to the series `last`.
    package static func from(_ first: (UInt8, UInt8), through last: (UInt8, UInt8)) -> ReleaseRange {
        ReleaseRange(first: Release(first.0, first.1, 0), last: Release(last.0, last.1, .max))
    }

    /// The indexes of the releases in ``Release/known``.
    var indexes: Range<Int> {
        let start = Release.knownCount(below: first.number)
        return start..<max(start, Release.knownCount(below: last.number + 1))
    }
}
