import BINMessages
import BINWire
import HeapModule

/// The replicated dialogs (Spec/dialog.md). A copy of the store is a snapshot that another task can read.
public struct DialogStore: Sendable {
    package let rules: DialogRules
    public let limits: DialogLimits
    let sockets: NodeSockets
    /// See ``ReplicaConfiguration/keepsDialogTwins``.
    var keepsTwins = false

    var dialogs: [UInt64: Dialog] = [:]
    var serialsByCallID: [[UInt8]: [UInt64]] = [:]
    var serialsByID: [UInt64: UInt64] = [:]
    var linkCounts: [ProfileLink: Int] = [:]
    var timeouts = Heap<DialogTimeout>()
    var nextSerial: UInt64 = 1
    /// The latest deleted dialogs, which a late packet must not create again; nil unless a follower has this store.
    var ended: RecentValues<Bool>?
    /// The dialogs that the last change deleted. They stay readable until the next change.
    var removed: [UInt64: Dialog] = [:]
    /// The approximate memory of all dialogs in bytes.
    public internal(set) var bytes = 0
    /// The sharing tags whose dialogs the current sync includes; nil for all.
    var awaitedTags: Set<String>?
    /// Whether another node is sending all its dialogs.
    public internal(set) var isSyncing = false

    init(_ rules: DialogRules, limits: DialogLimits = DialogLimits(), sockets: NodeSockets = .all) {
        self.rules = rules
        self.limits = limits
        self.sockets = sockets
    }

    public var count: Int { dialogs.count }

    // MARK: Look-up

    /// Returns a dialog. A deleted dialog remains available until the next change.
    public func dialog(_ handle: DialogHandle) -> Dialog? { dialogs[handle.serial] ?? removed[handle.serial] }

    public func dialogs(callID: String) -> [DialogHandle] {
        (serialsByCallID[callID.wireBytes] ?? []).map { DialogHandle(serial: $0) }
    }

    public func dialog(id: UInt64) -> DialogHandle? { serialsByID[id].map { DialogHandle(serial: $0) } }

    /// All dialogs in order of arrival.
    public var handles: [DialogHandle] { dialogs.keys.sorted().map { DialogHandle(serial: $0) } }

    /// Returns the number of dialogs in a profile, or only those with `value`. `profile` has no suffix `/b` or `/s`.
    package func callCount(profile: String, value: String? = nil) -> Int {
        linkCounts.reduce(0) { sum, link in
            link.key.profile == profile && (value == nil || link.key.value == value) ? sum + link.value : sum
        }
    }

    /// Returns the number of dialogs per value of a profile.
    package func callCounts(profile: String) -> [String: Int] {
        var counts: [String: Int] = [:]
        for (link, count) in linkCounts where link.profile == profile { counts[link.value, default: 0] += count }
        return counts
    }

    // MARK: Parts

    func bucket(_ callID: RawSpan) -> UInt32 { KeyHash.hash(callID) & (rules.buckets - 1) }

    mutating func add(_ dialog: Dialog) -> DialogHandle {
        let serial = nextSerial
        nextSerial += 1
        dialogs[serial] = dialog
        serialsByCallID[Array(dialog.bytes(dialog.state.callID)), default: []].append(serial)
        serialsByID[dialog.id] = serial
        bytes += dialog.size
        count(dialog.links, by: 1)
        schedule(serial, dialog)
        return DialogHandle(serial: serial)
    }

    mutating func remove(_ serial: UInt64) {
        guard let dialog = dialogs.removeValue(forKey: serial) else { return }
        let callID = Array(dialog.bytes(dialog.state.callID))
        serialsByCallID[callID]?.removeAll { $0 == serial }
        if serialsByCallID[callID]?.isEmpty == true { serialsByCallID[callID] = nil }
        // A repeated packet about this dialog must not hit its twin.
        if keepsTwins || serialsByID[dialog.id] == serial { serialsByID[dialog.id] = nil }
        bytes -= dialog.size
        count(dialog.links, by: -1)
        removed[serial] = dialog
    }

    mutating func count(_ links: [ProfileLink], by step: Int) {
        for link in links {
            let count = (linkCounts[link] ?? 0) + step
            linkCounts[link] = count > 0 ? count : nil
        }
    }

    mutating func schedule(_ serial: UInt64, _ dialog: Dialog) {
        guard dialog.state.timeout > 0 else { return }
        timeouts.insert(DialogTimeout(time: UInt64(dialog.state.timeout), serial: serial))
        // Changed timeouts leave their old entries in the heap. If there are too many, the heap is rebuilt.
        if timeouts.count > 2 * dialogs.count + 64 {
            timeouts = Heap()
            for (serial, dialog) in dialogs where dialog.state.timeout > 0 {
                timeouts.insert(DialogTimeout(time: UInt64(dialog.state.timeout), serial: serial))
            }
        }
    }

    // MARK: Time

    /// Deletes dialogs that timed out at least ``DialogLimits/grace`` seconds ago. `now` is in seconds since 1970.
    mutating func expire(at now: UInt64, into changes: inout ReplicaChanges) {
        removed.removeAll(keepingCapacity: true)
        while let first = timeouts.min, first.time &+ limits.grace <= now {
            timeouts.removeMin()
            guard let dialog = dialogs[first.serial], UInt64(clamping: dialog.state.timeout) == first.time else {
                continue
            }
            remove(first.serial)
            changes.append(.dialog(DialogHandle(serial: first.serial)), .expired)
        }
    }

    // MARK: Sync

    /// Begins a sync of the dialogs with these sharing tags; nil for all.
    mutating func beginSync(awaiting tags: Set<String>? = nil) {
        isSyncing = true
        awaitedTags = tags
        for serial in dialogs.keys { dialogs[serial]?.isSynced = false }
    }

    /// Ends the sync. From 3.2 on, deletes dialogs that the sync should have confirmed, but did not (DL-25).
    mutating func endSync(into changes: inout ReplicaChanges) {
        removed.removeAll(keepingCapacity: true)
        guard isSyncing else { return }
        isSyncing = false
        defer { awaitedTags = nil }
        guard rules.dropsUnsynced else { return }
        for serial in dialogs.keys.sorted() {
            guard let dialog = dialogs[serial], !dialog.isSynced, isAwaited(dialog.sharingTag) else { continue }
            // A sync of some tags says nothing about a dialog that may have another one.
            guard awaitedTags == nil || !dialog.hasUnknownTag else { continue }
            remove(serial)
            changes.append(.dialog(DialogHandle(serial: serial)), .deleted)
        }
    }

    func isAwaited(_ tag: String?) -> Bool {
        guard let awaitedTags, let tag else { return true }
        return awaitedTags.contains(tag)
    }
}

/// The time at which a dialog times out.
struct DialogTimeout: Comparable, Sendable {
    let time: UInt64
    let serial: UInt64

    static func < (left: Self, right: Self) -> Bool { (left.time, left.serial) < (right.time, right.serial) }
}
