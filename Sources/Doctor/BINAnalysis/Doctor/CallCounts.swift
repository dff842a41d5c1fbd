import BINCapture

/// Follows who owns calls, and who counts them in replicated profiles.
struct CallCounts: Sendable {
    /// A call as a packet describes it.
    struct Call {
        /// The hash of its Call-ID.
        var id: UInt64
        /// Its sharing tag with the cluster, such as `vip/1`.
        var tag: String?
        var profiles: [String]
        /// In seconds since 1970, on the clock of the server.
        var start: Int32
    }

    /// The reports of one node about one profile.
    struct Count: Sendable {
        var last: CaptureTime
        var firstAboveZero: CaptureTime?
        var lastRise: CaptureTime?
        /// The latest counts of some values, by their hash.
        var values: [UInt64: Int32] = [:]
    }

    struct Profile: Sendable {
        var counts: [Int32: Count] = [:]
        /// When each node first created a call without a tag in the profile.
        var untagged: [Int32: CaptureTime] = [:]
    }

    /// The calls with one sharing tag.
    struct Tagged: Sendable {
        var profiles: Set<String> = []
        /// The creation of some calls that have not ended.
        var open: [UInt64: CaptureTime] = [:]
    }

    private struct Untagged {
        /// The first packet in which each node showed that it has the call.
        var holders: [Int32: CaptureTime] = [:]
        /// The latest sync in which each node got the call.
        var confirmations: [Int32: CaptureTime] = [:]
        var start: Int32
    }

    private(set) var profiles: [String: Profile] = [:]
    private(set) var tagged: [String: Tagged] = [:]
    private var untagged: [UInt64: Untagged] = [:]
    /// Whether a call was left out. It may have been confirmed by a sync.
    private var hasOverflowed = false

    /// The maximum number of names, and of entries for each name.
    private static let limit = 64

    mutating func noteCreation(of call: Call, on node: Int32, at time: CaptureTime) {
        let names = call.profiles.filter { profiles[$0] != nil || profiles.count < Self.limit }.prefix(Self.limit)
        for name in names where call.tag == nil && profiles[name]?.untagged[node] == nil {
            if profiles[name]?.untagged.count ?? 0 < Self.limit {
                profiles[name, default: Profile()].untagged[node] = time
            }
        }
        guard let tag = call.tag else { return hold(call, on: node, at: time) }
        guard tagged[tag].map({ $0.open.count < Self.limit }) ?? (tagged.count < Self.limit) else { return }
        var calls = tagged[tag] ?? Tagged()
        calls.open[call.id] = calls.open[call.id] ?? time
        if calls.profiles.count < Self.limit { calls.profiles.formUnion(names) }
        tagged[tag] = calls
    }

    mutating func noteSync(of call: Call, _ pair: NodePair, at time: CaptureTime) {
        guard call.tag == nil, untagged[call.id] != nil || !hasOverflowed else { return }
        hold(call, on: pair.from, at: time)
        if untagged[call.id]?.confirmations.count ?? 0 < Self.limit { untagged[call.id]?.confirmations[pair.to] = time }
    }

    /// Forgets a call that has ended, or has got a tag.
    mutating func forget(_ id: UInt64, hasEnded: Bool) {
        untagged[id] = nil
        guard hasEnded else { return }
        for tag in tagged.keys where tagged[tag]?.open[id] != nil { tagged[tag]?.open[id] = nil }
    }

    /// Forgets that a node has created calls without a tag.
    mutating func forgetUntagged(of node: Int32) {
        for name in profiles.keys { profiles[name]?.untagged[node] = nil }
    }

    mutating func note(_ count: Int32, of profile: String, value: UInt64, on node: Int32, at time: CaptureTime) {
        guard profiles[profile].map({ $0.counts.count < Self.limit }) ?? (profiles.count < Self.limit) else { return }
        var known = profiles[profile]?.counts.removeValue(forKey: node) ?? Count(last: time)
        known.last = time
        if count > 0 { known.firstAboveZero = known.firstAboveZero ?? time }
        if let before = known.values[value], count > before { known.lastRise = time }
        if known.values[value] != nil || known.values.count < Self.limit { known.values[value] = count }
        profiles[profile, default: Profile()].counts[node] = known
    }

    /// Returns the number of calls without a tag that a node had before a sync, and did not get in it.
    func untaggedCalls(of node: Int32, missingFrom sync: ClosedRange<CaptureTime>) -> Int {
        // Packets of the last moment can cross the request.
        let latestStart = sync.lowerBound.nanosecondsSinceEpoch / 1_000_000_000 - 2
        return untagged.values.count { call in
            guard let held = call.holders[node], held.seconds(since: sync.upperBound) < 1 else { return false }
            return call.start < latestStart && call.confirmations[node].map { $0 < sync.lowerBound } ?? true
        }
    }

    private mutating func hold(_ call: Call, on node: Int32, at time: CaptureTime) {
        guard untagged[call.id].map({ $0.holders.count < Self.limit }) ?? (untagged.count < ClusterObserver.limit)
        else {
            hasOverflowed = true
            return
        }
        var known = untagged[call.id] ?? Untagged(start: call.start)
        known.holders[node] = known.holders[node] ?? time
        untagged[call.id] = known
    }
}
