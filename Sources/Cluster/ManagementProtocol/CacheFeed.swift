package import BINMessages

/// Keeps values in the cache of a server (ST-2). This is a state machine without I/O.
///
/// Each value is stored with a short lifetime, and stored again before that ends. So it disappears when this process does.
/// Keys and values are bytes, because Swift takes different spellings of one letter for equal.
package struct CacheFeed: Sendable {
    package struct Value: Hashable, Sendable {
        package var bytes: [UInt8]
        /// When the value expires by itself.
        package var until: Instant?

        package init(_ bytes: [UInt8], until: Instant? = nil) { (self.bytes, self.until) = (bytes, until) }
    }

    package enum Command: Hashable, Sendable {
        case store(key: [UInt8], value: [UInt8], seconds: Int)
        case remove(key: [UInt8])

        package var key: [UInt8] {
            switch self {
            case .store(let key, _, _), .remove(let key): key
            }
        }
    }

    /// The least mean time between two values that are stored again. With more keys, each lives longer.
    private static let leastPause = Duration.milliseconds(5)
    /// The largest number of keys. Further ones are left out.
    package static let limit = 50_000

    private let leastLifetime: Int
    /// The mean time that a command has lately taken.
    private var commandTime = Duration.zero
    private var values: [[UInt8]: Value] = [:]
    /// The keys that have changed, oldest last, and those that have changed after them.
    private var changed: (taken: [[UInt8]], added: [[UInt8]]) = ([], [])
    private var isChanged: Set<[UInt8]> = []
    /// The keys whose removal has failed.
    private var unremoved: Set<[UInt8]> = []
    /// The keys to store again in each second, and the second of each key.
    private var due: [Int64: Set<[UInt8]>] = [:]
    private var second: [[UInt8]: Int64] = [:]

    /// - Parameter lifetime: the seconds for which a value outlasts this process, while there are few.
    package init(lifetime: Int) { leastLifetime = lifetime }

    package var count: Int { values.count }

    /// The lifetime of a value in seconds. Storing all again takes at most a quarter of the server's time for commands.
    package var lifetime: Int {
        max(leastLifetime, Int((max(Self.leastPause, commandTime * 4) * 3 * values.count).components.seconds))
    }

    /// Call this after each command that the server has performed.
    package mutating func performed(in time: Duration) {
        commandTime += (min(time, .milliseconds(50)) - commandTime) / 64
    }

    package mutating func set(_ key: [UInt8], to value: Value?) {
        guard values[key] != value, values[key] != nil || values.count < Self.limit else { return }
        values[key] = value
        // A key that the server was never sent needs no removal. So the queue stays bounded while the server is away.
        guard value == nil, second[key] == nil, !unremoved.contains(key), isChanged.remove(key) != nil else {
            return noteChange(of: key)
        }
        if changed.added.count > 2 * Self.limit {
            var seen: Set<[UInt8]> = []
            changed.added = changed.added.filter { isChanged.contains($0) && seen.insert($0).inserted }
        }
    }

    /// Removes a key from the cache even if this feed has never stored it.
    package mutating func purge(_ key: [UInt8]) {
        if values[key] == nil, isChanged.count < Self.limit { failed(.remove(key: key)) }
    }

    /// Returns the keys whose values differ from those of a complete list, the removed ones first.
    package func differences(from new: [[UInt8]: Value]) -> [[UInt8]] {
        values.keys.filter { new[$0] == nil } + new.filter { values[$0.key] != $0.value }.keys
    }

    package mutating func setAll(_ new: [[UInt8]: Value]) {
        for key in differences(from: new) { set(key, to: new[key]) }
    }

    /// Call this when the server has lost its cache.
    package mutating func restore(at now: Instant) {
        due = values.isEmpty ? [:] : [Self.second(now): Set(values.keys)]
        second = values.mapValues { _ in Self.second(now) }
    }

    /// Call this for a command that the server may not have performed.
    package mutating func failed(_ command: Command) {
        if case .remove = command { unremoved.insert(command.key) }
        noteChange(of: command.key)
    }

    private mutating func noteChange(of key: [UInt8]) {
        if isChanged.insert(key).inserted { changed.added.append(key) }
    }

    /// Returns the command for the oldest change; nil if all were sent.
    package mutating func nextChange(at now: Instant) -> Command? {
        while true {
            if changed.taken.isEmpty { changed = (changed.added.reversed(), []) }
            guard let key = changed.taken.popLast() else { return nil }
            if isChanged.remove(key) != nil { return command(for: key, at: now) }
        }
    }

    /// Returns the command for a value that must be stored again; nil if none is due.
    package mutating func nextRepetition(at now: Instant) -> Command? {
        guard let first = due.keys.min(), first <= Self.second(now), let key = due[first]?.first else { return nil }
        return command(for: key, at: now)
    }

    private static func second(_ time: Instant) -> Int64 { time.nanoseconds / 1_000_000_000 }

    private mutating func command(for key: [UInt8], at now: Instant) -> Command {
        unremoved.remove(key)
        if let old = second.removeValue(forKey: key) {
            due[old]?.remove(key)
            if due[old]?.isEmpty == true { due[old] = nil }
        }
        guard let value = values[key], value.until.map({ $0 > now }) ?? true else {
            values[key] = nil
            return .remove(key: key)
        }
        let next = Self.second(now) + Int64(lifetime / 3)
        due[next, default: []].insert(key)
        second[key] = next
        // The server counts whole seconds.
        let left = value.until.map { Int(clamping: Self.second($0) - Self.second(now) + 1) } ?? .max
        return .store(key: key, value: value.bytes, seconds: min(lifetime, left))
    }
}
