package import BINMessages

/// A request of one agent for the log of another one (HE-9).
package struct LedgerRequest: Hashable, Sendable {
    package var reader: Int32
    /// Nil for an agent before 1.0.0, which gets no page.
    package var cluster: Int32?
    /// The reader's time on the common clock.
    package var now: Int64 = 0
    /// The values of the latest page; 0 at first.
    package var run: Int32 = 0
    package var next: Int64 = 0
    package var announcement: Int32 = 0
    package var nextCount: Int64 = 0
    /// The nodes whose logs the reader follows, so that it needs no copies of their entries (HE-32).
    package var heard: Set<Int32> = []
    /// The milliseconds for which the answer may wait for news.
    package var wait: Int32 = 0
    /// The time of the latest page, if the reader can take a ``LedgerPage/Repetition`` of it.
    package var known: Int64?
    /// The claims about the server that the reader's guard needs checked (HE-50).
    package var claims: [UInt8] = []

    /// After one and a half seconds without a page, a reader assumes that it was cut off.
    package static let longestWait: Int32 = 1000

    package init(reader: Int32) { self.reader = reader }
}

/// A part of an agent's log, and how far that log can be trusted (HE-9).
package struct LedgerPage: Hashable, Sendable {
    package var release: Release
    /// A number that tells this process from earlier ones. Positions count only within a run.
    package var run: Int32 = 0
    package var next: Int64 = 0
    package var hasMore = false
    /// The time on the common clock.
    package var now: Int64 = 0
    /// Whether the agent gets the changes of its server at present.
    package var isListening = false
    /// A number that changes whenever it has missed some.
    package var gaps: Int32 = 0
    /// The milliseconds since the end of the latest gap.
    package var listenedFor: Int64 = 0
    /// Whether its repairs have stopped at the limit of removals (HE-17).
    package var isStopped = false
    /// The sharing tags that its server has taken and still has, each with the time on the common clock (HE-27).
    package var takenTags: [String: Int64] = [:]
    /// The link of its server to that of the reader.
    package var link = ServerLink(.none)
    /// A number that changes with ``announcements``.
    package var announcement: Int32 = 0
    /// The capabilities of a restarted server as CAP_UPDATEs, unless the reader has them (HE-19).
    package var announcements: [[UInt8]] = []
    /// The latest packets with counts while the server of the reader does not get them, and the position after them (HE-20).
    package var counts: [[UInt8]] = []
    package var nextCount: Int64 = 0
    package var testimony = Testimony()
    package var entries: [UInt8] = []
    /// Whether the claims of the request are true, by their numbers. Those that wait for a snapshot are left out.
    package var answers: [Int32: Bool] = [:]
    /// The milliseconds between the arrival of the request and this answer.
    package var waited: Int32 = 0

    /// The values of times and positions.
    package static let numbers = LedgerEntry.numbers
    package static let tagLimit = 32
    package static let answerLimit = 400
    package static let countLimit = CountLog.pageLimit

    package init(release: Release) { self.release = release }

    /// Returns whether the page tells a reader more than that time has passed since an earlier page.
    package func hasNews(since earlier: LedgerPage) -> Bool {
        guard entries.isEmpty, announcements.isEmpty, counts.isEmpty, answers.isEmpty, !hasMore else { return true }
        return timeless != earlier.timeless
    }

    /// The short form of a page that differs from the previous one only by the passing of time (HE-43).
    package struct Repetition: Hashable, Sendable {
        package var now: Int64
        package var nextCount: Int64
        package var waited: Int32

        package init(now: Int64, nextCount: Int64, waited: Int32) {
            self.now = now
            self.nextCount = nextCount
            self.waited = waited
        }
    }

    /// Returns the short form of this page; nil unless a reader who has `earlier` can rebuild the page from it exactly.
    package func repetition(of earlier: LedgerPage) -> Repetition? {
        let short = Repetition(now: now, nextCount: nextCount, waited: waited)
        return earlier.repeated(short) == self ? short : nil
    }

    /// Returns the page that a short form stands for; nil if its time is impossible.
    package func repeated(_ short: Repetition) -> LedgerPage? {
        guard Self.numbers.contains(short.now), short.now >= now else { return nil }
        var page = withoutPackets
        page.now = short.now
        page.nextCount = short.nextCount
        page.waited = short.waited
        if isListening { page.listenedFor += short.now - now }
        if testimony.serverAge != 0 { page.testimony.serverAge += short.now - now }
        for (tag, tenure) in testimony.tenures where tenure.upperBound == now {
            page.testimony.tenures[tag] = tenure.lowerBound...short.now
        }
        return page
    }

    package var withoutPackets: LedgerPage {
        var page = self
        page.entries = []
        page.announcements = []
        page.counts = []
        page.answers = [:]
        return page
    }

    /// The page without its packets, and without the values that change by themselves.
    private var timeless: LedgerPage {
        var page = withoutPackets
        page.now = 0
        page.listenedFor = 0
        page.nextCount = 0
        page.waited = 0
        page.testimony.serverAge = 0
        for (tag, tenure) in testimony.tenures where tenure.upperBound == now && now > 0 {
            page.testimony.tenures[tag] = 0...0
        }
        return page
    }
}

/// The way on which a server exchanges packets with another one.
package struct ServerLink: Hashable, Sendable {
    package enum Path: String, Sendable {
        case direct
        case indirect
        /// TCP holds packets back, and may deliver them late.
        case stalled
        case none
    }

    package var path: Path
    /// A number that changes whenever packets may have been lost.
    package var breaks: Int32
    /// Whether a connection still has old packets, which may be one of an earlier process.
    package var holdsPackets = false
    /// A number that changes whenever such a connection has delivered some of them, or has ended.
    package var drains: Int32 = 0
    /// Whether an operator has disabled the other node on this server.
    package var isDisabled = false

    package init(_ path: Path, breaks: Int32 = 0) { (self.path, self.breaks) = (path, breaks) }

    /// Whether changes of the other server may arrive.
    var delivers: Bool { path == .direct || path == .indirect }
}
