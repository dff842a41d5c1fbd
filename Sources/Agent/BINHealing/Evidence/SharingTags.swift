/// The sharing tags that are or were active on the own server.
struct SharingTags: Sendable {
    /// One tag that is active.
    struct Held: Sendable {
        /// The time since which the tag has certainly been active.
        let since: Uptime
        /// The latest time at which the server can have been told to take it.
        var orderedAt: Uptime
        /// Whether the agent has seen the server take it at that time.
        var wasTaken: Bool
    }

    private(set) var active: [String: Held] = [:]
    /// The latest time at which the server was seen to take a tag.
    private(set) var tookTagAt = Uptime.distantPast
    /// Whether the server has listed its tags since the latest gap.
    private(set) var areKnown = false
    /// The tags that the server knows, whichever server has them.
    var all: Set<String> = []
    private var former: [String: ClosedRange<Uptime>] = [:]
    /// The tags that the server has just announced, each with the time. Its list shows them only later.
    private var announced: [String: Uptime] = [:]

    /// Returns the tags that are active, or that the server has just taken.
    func owned(at uptime: Uptime) -> Set<String> {
        Set(active.keys).union(announced.filter { uptime - $1 < Periods.staleLog }.keys)
    }

    /// Takes the active tags, and returns whether the server has gained or lost one.
    mutating func note(_ tags: Set<String>, at uptime: Uptime) -> (hasGained: Bool, hasLost: Bool) {
        let lost = active.filter { !tags.contains($0.key) }
        let gained = tags.filter { active[$0] == nil }
        for (tag, held) in lost {
            former = former.filter { uptime - $1.upperBound < Periods.retention }
            former[tag] = min(held.since, uptime + -1)...uptime + -1
            active[tag] = nil
        }
        for tag in gained { active[tag] = Held(since: uptime, orderedAt: uptime, wasTaken: areKnown) }
        if exchange(&areKnown, with: true), !gained.isEmpty { tookTagAt = uptime }
        return (!gained.isEmpty, !lost.isEmpty)
    }

    /// Notes that tags can move unseen from now on.
    mutating func noteGap(at uptime: Uptime) {
        _ = note([], at: uptime)
        areKnown = false
    }

    /// Notes that the server may have been told to take a tag once more, so that no earlier takeover counts.
    mutating func noteAnnouncement(of tag: String, at uptime: Uptime) {
        active[tag]?.orderedAt = uptime
        active[tag]?.wasTaken = false
        announced = announced.filter { uptime - $1 < Periods.staleLog }
        if announced.count < LedgerPage.tagLimit { announced[tag] = uptime }
    }

    /// Returns the latest period in which a tag was active.
    func tenure(of tag: String, _ clock: ClusterClock) -> ClosedRange<ClusterTime>? {
        (active[tag].map { $0.since...clock.uptime } ?? former[tag]).map(clock.times)
    }

    /// The tags that fit into a page, the active ones first.
    var listed: [String] {
        let all = active.keys.sorted() + former.keys.filter { active[$0] == nil }.sorted()
        return Array(all.filter { $0.utf8.count <= 100 }.prefix(LedgerPage.tagLimit))
    }
}
