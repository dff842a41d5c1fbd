public import BINWire

/// A release of OpenSIPS, such as 3.4.18. The layout of a packet depends on the sender's release (Spec/releases.md).
@frozen
public struct Release: Hashable, Comparable, Sendable {
    public let major: UInt8
    public let minor: UInt8
    public let patch: UInt8

    public init(_ major: UInt8, _ minor: UInt8, _ patch: UInt8) {
        self.major = major
        self.minor = minor
        self.patch = patch
    }

    /// Parses a release such as `3.4.18`. `3.4` means its newest known release, `master` the development branch.
    public init?(_ text: some StringProtocol) {
        if text == "master" || text == "devel" {
            self = Release.known[Release.known.count - 1]
            return
        }
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 2 || parts.count == 3 else { return nil }
        guard let major = UInt8(parts[0]), let minor = UInt8(parts[1]) else { return nil }
        guard let series = Release.series.first(where: { $0.major == major && $0.minor == minor }) else { return nil }
        guard parts.count == 3 else {
            self.init(major, minor, series.lastPatch)
            return
        }
        guard let patch = UInt8(parts[2]) else { return nil }
        self.init(major, minor, patch)
    }

    /// Whether OpenSIPS may publish the release. Series before 3.6 have ended with at most 20 releases, so a far later one is a typo.
    package var isPossible: Bool { self >= Release(3, 6, 0) || patch < 30 }

    /// Whether this library lists the release. For later ones of the same series, see ``treatedAs``.
    package var isKnown: Bool { treatedAs == self }

    /// The known release whose rules apply: this one, or the latest of its series; nil if the series is unknown.
    package var treatedAs: Release? { index.map { Release.known[$0] } }

    /// Whether the release is later than all stable series. A later patch of a stable series is not.
    package var isInDevelopment: Bool { self >= Release(4, 1, 0) }

    /// The parts in one number, which orders the releases.
    var number: Int { Int(major) << 16 | Int(minor) << 8 | Int(patch) }

    public static func < (left: Release, right: Release) -> Bool { left.number < right.number }

    /// A release series, such as 3.4, with the newest point release that this library knows.
    struct Series: Sendable {
        let major: UInt8
        let minor: UInt8
        let lastPatch: UInt8
    }

    /// All series that have BIN. 4.1 stands for the development branch, whose packets may still change.
    static let series: [Series] = [
        Series(major: 2, minor: 1, lastPatch: 5), Series(major: 2, minor: 2, lastPatch: 8),
        Series(major: 2, minor: 3, lastPatch: 6), Series(major: 2, minor: 4, lastPatch: 11),
        Series(major: 3, minor: 0, lastPatch: 5), Series(major: 3, minor: 1, lastPatch: 17),
        Series(major: 3, minor: 2, lastPatch: 19), Series(major: 3, minor: 3, lastPatch: 10),
        Series(major: 3, minor: 4, lastPatch: 18), Series(major: 3, minor: 5, lastPatch: 9),
        Series(major: 3, minor: 6, lastPatch: 11), Series(major: 4, minor: 0, lastPatch: 4),
        Series(major: 4, minor: 1, lastPatch: 0),
    ]

    /// All known releases, oldest first.
    public static let known: [Release] = series.flatMap { series in
        (0...series.lastPatch).map { Release(series.major, series.minor, $0) }
    }

    /// The newest known stable release. The development branch does not count.
    public static let newest = known.last { !$0.isInDevelopment } ?? known[0]

    /// The index of the release in ``known``. Point releases newer than the last known one count as that one.
    var index: Int? {
        let index = Release.knownCount(below: number + 1) - 1
        guard index >= 0, Release.known[index].number >> 8 == number >> 8 else { return nil }
        return index
    }

    /// Returns how many known releases have a smaller number.
    static func knownCount(below number: Int) -> Int {
        var (first, end) = (0, known.count)
        while first < end {
            let middle = (first + end) / 2
            if known[middle].number < number { first = middle + 1 } else { end = middle }
        }
        return first
    }
}

extension Release {
    /// The framing that the release uses (Spec/framing.md, generations).
    public var framing: Framing {
        if self < Release(2, 2, 0) { return .v2_1 }
        return self < Release(2, 3, 0) ? .v2_2 : .v2_3
    }
}

extension Release: CustomStringConvertible {
    /// The release as text, such as `3.4.18`; `4.1` for the development branch, which is 4.1.0.
    public var description: String { self == Release(4, 1, 0) ? "4.1" : "\(major).\(minor).\(patch)" }
}
