public import BINMessages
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
        var counters: [String: Counter] = [:]
    }

    private typealias Index = [String: Profile].Index

    private var profiles: [String: Profile] = [:]
    private let takesAnyProfile: Bool
    /// Whether a profile that is not replicated ends the processing of a packet, as in all releases except 2.3.
    private let leavesPacketAtLocalProfile: Bool
    public let limits: ProfileLimits
    /// Whether names that are not UTF-8 are accepted.
    var keepsAllNames = false
    /// Whether a count of 0 creates a counter.
    package var keepsZeros = false
    private var valueCount = 0
    /// The names of the profiles in order of arrival.
    private(set) var order: [String] = []

    /// `definitions` lists the accepted profiles. If it is nil, all profiles are accepted.
    /// The first count of a profile then shows whether the profile has values.
    init(_ definitions: [ProfileDefinition]? = nil, release: Release, limits: ProfileLimits = ProfileLimits()) {
        takesAnyProfile = definitions == nil
        leavesPacketAtLocalProfile = !(release.major == 2 && release.minor == 3)
        self.limits = limits
        for definition in definitions ?? [] {
            profiles[definition.name] = Profile(
                hasValues: definition.hasValues, isReplicated: definition.isReplicated)
            order.append(definition.name)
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
        let counter = profiles[profile]?.counters[value ?? ""] ?? Counter()
        return ProfileRecord(
            profile: profile, value: value, total: total(counter, now),
            nodes: counter.peers.counts(at: now, expiry: limits.expiry), time: now)
    }

    /// Returns the counts of all profiles. Profiles are in order of arrival, their values in alphabetical order.
    public func records(at now: ReplicaTime) -> [ProfileRecord] {
        order.flatMap { name in values(of: name).map { record(of: name, value: $0, at: now) } }
    }

    /// Returns the known values of a profile in alphabetical order; nil stands for a profile without values.
    private func values(of name: String) -> [String?] {
        guard let profile = profiles[name] else { return [] }
        return profile.counters.keys.sorted().map { profile.hasValues ? $0 : nil }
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
        // The counts of one profile follow each other, so its name is read and looked up once.
        var current: (text: Text, name: String, index: Index?)?
        for record in message.profiles {
            if current.map({ $0.text.isEqual(record.profile, in: packet) }) != true {
                current = record.profile.name(in: packet, keepsAllNames).map {
                    (record.profile, $0, profiles.index(forKey: $0))
                }
            }
            guard let name = current?.name, let text = record.value.name(in: packet, keepsAllNames) else {
                changes.ignore(.packet, .nameNotUTF8)
                continue
            }
            let value = record.hasValue != 0 ? text : nil
            do throws(ReplicaChange.Reason) {
                if current?.index == nil {
                    if record.counter == 0, takesAnyProfile, !keepsZeros { throw .nothingToTakeBack }
                    try add(name, hasValues: value != nil)
                    current?.index = profiles.index(forKey: name)
                }
                if let index = current?.index,
                    let action = try apply(record.counter, of: node, to: value, in: index, at: now)
                {
                    changes.append(.profile(name, value: value), action)
                }
            } catch {
                changes.ignore(.profile(name, value: value), error)
                if error == .profileNotReplicated, leavesPacketAtLocalProfile { return }
            }
        }
    }

    /// Adds a profile that is not in the configuration.
    private mutating func add(_ name: String, hasValues: Bool) throws(ReplicaChange.Reason) {
        guard takesAnyProfile else { throw .unknownProfile }
        guard profiles.count < limits.profiles else { throw .limit(.profiles) }
        profiles[name] = Profile(hasValues: hasValues, isReplicated: true)
        order.append(name)
    }

    /// Sets the count of a peer for a value of the profile at `index`. Returns nil if that changes nothing.
    private mutating func apply(
        _ count: Int32, of node: Int32, to value: String?, in index: Index, at now: ReplicaTime
    ) throws(ReplicaChange.Reason) -> ReplicaChange.Action? {
        guard profiles.values[index].isReplicated else { throw .profileNotReplicated }
        guard profiles.values[index].hasValues == (value != nil) else { throw .profileKindDiffers }
        let key = value ?? ""
        if let place = profiles.values[index].counters.index(forKey: key) {
            guard let before = profiles.values[index].counters.values[place].peers.set(node, count, at: now) else {
                throw .limit(.peers)
            }
            return before == count ? nil : .updated
        }
        guard count != 0 || keepsZeros else { throw .nothingToTakeBack }
        guard valueCount < limits.values else { throw .limit(.profileValues) }
        valueCount += 1
        _ = profiles.values[index].counters[key, default: Counter()].peers.set(node, count, at: now)
        return .inserted
    }

    // MARK: Counts of this node

    /// Sets the number of this node's dialogs in a profile. For a profile with values, sets the number for `value`.
    /// - Returns: true if the number for `value` has just fallen to 0. Peers should then be notified at once (DL-29).
    @discardableResult
    public mutating func setOwn(_ profile: String, value: String? = nil, count: Int32) throws(ReplicaChange.Reason)
        -> Bool
    {
        if profiles[profile] == nil { try add(profile, hasValues: value != nil) }
        guard profiles[profile]?.hasValues == (value != nil) else { throw .profileKindDiffers }
        let key = value ?? ""
        if profiles[profile]?.counters[key] == nil {
            guard count != 0 else { return false }
            guard valueCount < limits.values else { throw .limit(.profileValues) }
            valueCount += 1
        }
        let before = profiles[profile]?.counters[key]?.own ?? 0
        profiles[profile]?.counters[key, default: Counter()].own = count
        return before > 0 && count == 0 && value != nil
    }

    /// Returns this node's counts to broadcast. Values that only peers use have the count 0 (DL-28).
    public func round() -> [ProfileCount] {
        order.filter { profiles[$0]?.isReplicated == true }.flatMap { name in
            values(of: name).map { value in
                ProfileCount(profile: name, value: value, count: profiles[name]?.counters[value ?? ""]?.own ?? 0)
            }
        }
    }

    /// Removes expired counts of peers, and values without dialogs on any node (DL-30).
    mutating func clean(at now: ReplicaTime, into changes: inout ReplicaChanges) {
        for name in order {
            // Collects the values first. A change inside the first loop would duplicate all counters of the profile.
            var due: [String] = []
            let hasValues = profiles[name]?.hasValues == true
            for (value, counter) in profiles[name]?.counters ?? [:]
            where counter.peers.hasExpired(at: now, expiry: limits.expiry) || hasValues && total(counter, now) == 0 {
                due.append(value)
            }
            for value in due.sorted() {
                profiles[name]?.counters[value]?.peers.forget(at: now, expiry: limits.expiry)
                let subject = ReplicaChange.Subject.profile(name, value: hasValues ? value : nil)
                guard hasValues, size(of: name, value: value, at: now) == 0 else {
                    changes.append(subject, .updated)
                    continue
                }
                profiles[name]?.counters[value] = nil
                valueCount -= 1
                changes.append(subject, .expired)
            }
        }
    }
}

extension Text {
    /// Returns whether two texts of a packet have the same bytes.
    fileprivate func isEqual(_ other: Text, in packet: RawSpan) -> Bool {
        guard let own = try? bytes(in: packet), let others = try? other.bytes(in: packet) else { return false }
        return own.isEqual(others)
    }
}
