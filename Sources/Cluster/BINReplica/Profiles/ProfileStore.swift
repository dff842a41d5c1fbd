package import BINMessages
import BINWire

/// A dialog profile in the configuration of a node.
public struct ProfileDefinition: Hashable, Sendable {
    /// The name of the profile, without the suffix `/b`.
    public var name: String
    public var hasValues: Bool
    /// Whether the profile is replicated over BIN (`/b` in the script).
    public var isReplicated: Bool

    public init(_ name: String, hasValues: Bool, isReplicated: Bool = true) {
        self.name = name
        self.hasValues = hasValues
        self.isReplicated = isReplicated
    }
}

/// The limits of a ``ProfileStore``.
public struct ProfileLimits: Hashable, Sendable {
    public var profiles = 1024
    public var values = 1_000_000
    /// How long the count of a peer is valid, in milliseconds (parameter `replicate_profiles_expire`).
    public var expiry: UInt64 = 10_000

    public init() {}
}

/// The numbers of dialogs in each profile, on this node and on each peer (Spec/dialog.md, profile counters).
public struct ProfileStore: Sendable {
    private struct Counter {
        var own: Int32 = 0
        var peers = PeerCounts()
    }

    private struct Profile {
        var hasValues: Bool
        var isReplicated: Bool
        /// The counters by value. A profile without values has one counter, under the empty value.
        var counters: NameTable<Counter>
    }

    private var profiles: NameTable<Profile>
    private let seed: UInt64
    private let takesAnyProfile: Bool
    /// Whether a profile that is not replicated ends the processing of a packet, as in all releases except 2.3.
    private let leavesPacketAtLocalProfile: Bool
    public let limits: ProfileLimits
    /// Whether names that are not UTF-8 are accepted.
    var keepsAllNames = false
    /// Whether a count of 0 creates a counter.
    package var keepsZeros = false
    private var valueCount = 0

    /// `definitions` lists the accepted profiles. If it is nil, all profiles are accepted.
    /// The first count of a profile then shows whether the profile has values.
    init(_ definitions: [ProfileDefinition]?, release: Release, limits: ProfileLimits, seed: UInt64) {
        takesAnyProfile = definitions == nil
        leavesPacketAtLocalProfile = !(release.major == 2 && release.minor == 3)
        (self.limits, self.seed, profiles) = (limits, seed, NameTable(seed: seed))
        for definition in definitions ?? [] {
            let profile = Profile(
                hasValues: definition.hasValues, isReplicated: definition.isReplicated, counters: NameTable(seed: seed))
            if let known = profiles.index(of: definition.name) {
                profiles.values[known] = profile
            } else {
                _ = profiles.add(profile, as: definition.name)
            }
        }
    }

    // MARK: Sizes

    /// Returns the number of dialogs in a profile on all nodes.
    public func size(of profile: String, at now: ReplicaTime) -> Int {
        profiles[profile]?.counters.values.reduce(0) { $0 + total($1, now) } ?? 0
    }

    /// Returns the number of dialogs with one value of a profile on all nodes.
    public func size(of profile: String, value: String, at now: ReplicaTime) -> Int {
        profiles[profile]?.counters[value].map { total($0, now) } ?? 0
    }

    /// Returns the counts of a profile, or of one value if the profile has values. Unknown profiles have the count 0.
    public func record(of profile: String, value: String?, at now: ReplicaTime) -> ProfileRecord {
        record(profile, value, profiles[profile]?.counters[value ?? ""] ?? Counter(), now)
    }

    /// Returns the counts of all profiles. Profiles are in order of arrival, their values in alphabetical order.
    public func records(at now: ReplicaTime) -> [ProfileRecord] {
        profiles.values.indices.flatMap { counters(of: $0).map { record($0.profile, $0.value, $0.counter, now) } }
    }

    private func record(_ profile: String, _ value: String?, _ counter: Counter, _ now: ReplicaTime) -> ProfileRecord {
        ProfileRecord(
            profile: profile, value: value, total: total(counter, now),
            nodes: counter.peers.counts(at: now, expiry: limits.expiry), time: now)
    }

    /// Returns the counters of a profile, with their values in alphabetical order. The value is nil if the profile has none.
    private func counters(of index: Int) -> [(profile: String, value: String?, counter: Counter)] {
        let (name, profile) = (profiles.name(at: index), profiles.values[index])
        return profile.counters.sorted.map { (name, profile.hasValues ? $0.name : nil, $0.value) }
    }

    /// The number of counters: one per value, and one per profile without values.
    public var count: Int { valueCount }

    private func total(_ counter: Counter, _ now: ReplicaTime) -> Int {
        Int(max(0, counter.own)) + counter.peers.sum(at: now, expiry: limits.expiry)
    }

    // MARK: From peers

    /// Applies the profile counts of a peer (DL-29, DL-32).
    mutating func apply(
        _ message: ProfileCounters, _ packet: RawSpan, from node: Int32, at now: ReplicaTime,
        _ changes: inout ReplicaChanges
    ) {
        // The counts of one profile follow each other, so its name is looked up once.
        var (current, index) = (Text?.none, Int?.none)
        for record in message.profiles {
            let (name, value) = (packet.extracting(record.profile.range), packet.extracting(record.value.range))
            if index == nil || current.map({ name.isEqual(packet.extracting($0.range)) }) != true {
                (current, index) = (record.profile, profiles.index(of: name))
            }
            if let index, repeats(record, value, in: index, from: node, at: now) { continue }
            guard let name = name.name(keepingAll: keepsAllNames), let text = value.name(keepingAll: keepsAllNames)
            else {
                changes.ignore(.packet, .nameNotUTF8)
                continue
            }
            let subject = ReplicaChange.Subject.profile(name, value: record.hasValue != 0 ? text : nil)
            do throws(ReplicaChange.Reason) {
                if index == nil, record.counter == 0, takesAnyProfile, !keepsZeros { throw .nothingToTakeBack }
                let index = if let index { index } else { try add(name, hasValues: record.hasValue != 0) }
                if let action = try apply(record, to: text, in: index, from: node, at: now) {
                    changes.append(subject, action)
                }
            } catch {
                changes.ignore(subject, error)
                if error == .profileNotReplicated, leavesPacketAtLocalProfile { return }
            }
        }
    }

    /// Returns whether a peer sends the same count again, as most do. That only renews its time.
    @inline(__always)
    private mutating func repeats(
        _ record: ProfileCounter, _ value: RawSpan, in index: Int, from node: Int32, at now: ReplicaTime
    ) -> Bool {
        guard profiles.values[index].hasValues == (record.hasValue != 0),
            let place = profiles.values[index].counters.index(of: value)
        else { return false }
        return profiles.values[index].counters.values[place].peers.renew(node, record.counter, at: now)
    }

    /// Adds a profile that is not in the configuration, and returns its index.
    private mutating func add(_ name: String, hasValues: Bool) throws(ReplicaChange.Reason) -> Int {
        guard takesAnyProfile else { throw .unknownProfile }
        let profile = Profile(hasValues: hasValues, isReplicated: true, counters: NameTable(seed: seed))
        guard profiles.count < limits.profiles, let index = profiles.add(profile, as: name) else {
            throw .limit(.profiles)
        }
        return index
    }

    /// Adds a counter to the profile at `index`, and returns its own index.
    private mutating func addCounter(_ value: String, to index: Int) throws(ReplicaChange.Reason) -> Int {
        guard valueCount < limits.values, let place = profiles.values[index].counters.add(Counter(), as: value) else {
            throw .limit(.profileValues)
        }
        valueCount += 1
        return place
    }

    /// Sets the count of a peer for a value of the profile at `index`. Returns nil if that changes nothing.
    private mutating func apply(
        _ record: ProfileCounter, to value: String, in index: Int, from node: Int32, at now: ReplicaTime
    ) throws(ReplicaChange.Reason) -> ReplicaChange.Action? {
        guard profiles.values[index].isReplicated else { throw .profileNotReplicated }
        guard profiles.values[index].hasValues == (record.hasValue != 0) else { throw .profileKindDiffers }
        let known = profiles.values[index].counters.index(of: value)
        guard known != nil || record.counter != 0 || keepsZeros else { throw .nothingToTakeBack }
        let place = if let known { known } else { try addCounter(value, to: index) }
        guard let before = profiles.values[index].counters.values[place].peers.set(node, record.counter, at: now) else {
            throw .limit(.peers)
        }
        return known == nil ? .inserted : before == record.counter ? nil : .updated
    }

    /// Replaces a counter with `record`, or removes the counter unless `isPresent`. Returns false if the store is full.
    mutating func set(_ record: ProfileRecord, isPresent: Bool, at now: ReplicaTime) -> Bool {
        let (name, value) = (record.profile, record.value ?? "")
        guard let index = profiles.index(of: name) ?? (try? add(name, hasValues: record.value != nil)) else {
            return false
        }
        let known = profiles.values[index].counters.index(of: value)
        guard isPresent else {
            if let known {
                profiles.values[index].counters.remove(at: known)
                valueCount -= 1
            }
            return true
        }
        guard let place = known ?? (try? addCounter(value, to: index)) else { return false }
        profiles.values[index].counters.values[place] = Counter(
            own: PeerCounts.rest(of: record.total, beside: record.nodes), peers: PeerCounts(record.nodes, at: now))
        return true
    }

    // MARK: Counts of this node

    /// Sets the number of this node's dialogs in a profile. For a profile with values, sets the number for `value`.
    /// - Returns: true if the number for `value` has just fallen to 0. Peers should then be notified at once (DL-29).
    @discardableResult
    package mutating func setOwn(_ profile: String, value: String? = nil, count: Int32) throws(ReplicaChange.Reason)
        -> Bool
    {
        let index =
            if let index = profiles.index(of: profile) { index } else { try add(profile, hasValues: value != nil) }
        guard profiles.values[index].hasValues == (value != nil) else { throw .profileKindDiffers }
        let known = profiles.values[index].counters.index(of: value ?? "")
        guard known != nil || count != 0 else { return false }
        let place = if let known { known } else { try addCounter(value ?? "", to: index) }
        let before = exchange(&profiles.values[index].counters.values[place].own, with: count)
        return before > 0 && count == 0 && value != nil
    }

    /// Returns this node's counts to broadcast. Values that only peers use have the count 0 (DL-28).
    package func round() -> [ProfileCount] {
        profiles.values.indices.filter { profiles.values[$0].isReplicated }.flatMap(counters).map {
            ProfileCount(profile: $0.profile, value: $0.value, count: $0.counter.own)
        }
    }

    /// Removes expired counts of peers, and values without dialogs on any node (DL-30).
    mutating func clean(at now: ReplicaTime, into changes: inout ReplicaChanges) {
        for index in profiles.values.indices {
            let (name, hasValues) = (profiles.name(at: index), profiles.values[index].hasValues)
            for value in dueValues(of: profiles.values[index], now) {
                guard let place = profiles.values[index].counters.index(of: value) else { continue }
                profiles.values[index].counters.values[place].peers.forget(at: now, expiry: limits.expiry)
                let isOver = hasValues && total(profiles.values[index].counters.values[place], now) == 0
                if isOver {
                    profiles.values[index].counters.remove(at: place)
                    valueCount -= 1
                }
                changes.append(.profile(name, value: hasValues ? value : nil), isOver ? .expired : .updated)
            }
        }
    }

    /// Returns the values that have expired counts or no dialogs, in alphabetical order.
    private func dueValues(of profile: Profile, _ now: ReplicaTime) -> [String] {
        let counters = profile.counters.values
        return counters.indices.filter {
            counters[$0].peers.hasExpired(at: now, expiry: limits.expiry)
                || profile.hasValues && total(counters[$0], now) == 0
        }.map(profile.counters.name).sorted()
    }
}
