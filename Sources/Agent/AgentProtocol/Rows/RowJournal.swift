import BINMessages
import BINWire
import ManagementProtocol
import ServerFacts

/// What an agent knows of the recent past of a row.
package struct RowHistory: Equatable, Sendable {
    /// A change that one of two snapshots may lack. A later case explains more differences.
    package enum Change: Int, Comparable, Sendable {
        case none
        case value
        /// The row was added or removed.
        case presence

        package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
    }

    package var change = Change.none
    /// Whether the lifetime of the latest change has ended; nil if no change is known.
    package var hasExpired: Bool?
    package var name: String?

    /// The longest name, in code points.
    package static let nameLength = 100

    package init() {}

    /// Adds what another agent knows.
    package mutating func merge(_ other: RowHistory) {
        change = max(change, other.change)
        hasExpired = hasExpired == false ? false : other.hasExpired ?? hasExpired
        name = name ?? other.name
    }
}

/// The changes of one kind of data that have begun at the agent's own server. It does no I/O.
package struct RowJournal: Sendable {
    private struct Entry {
        var time: Duration
        /// The latest time at which the row was added or removed.
        var presenceTime: Duration
        var isRemoved = false
        var end: Duration?
        /// The hash of the latest value if that is a number, and those of the numbers before it, oldest first.
        var number: Int32?
        var overwritten: [Int32] = []
    }

    private var entries: [Int64: Entry] = [:]

    package static let limit = 100_000
    /// The largest number of overwritten values of a row. A page with these still fits into a message.
    package static let overwrittenLimit = 12

    package init() {}

    package var count: Int { entries.count }

    /// Notes a packet of the server.
    /// - Parameter former: the latest snapshot, and the time at which it began.
    package mutating func note(
        _ packet: [UInt8], of capability: String, at now: Duration, after former: (rows: RowSnapshot, time: Duration)?
    ) {
        let bytes = packet.span.bytes
        guard let header = try? PacketHeader(datagram: bytes, framing: .v2_3),
            let body = try? OpenedPacket(bytes, header).body
        else { return }
        func text(_ text: Text) -> [UInt8] { Array(packet[text.range]) }
        switch (capability, header.type) {
        case (SharedData.cache, 1):
            guard let insert = try? CacheInsert(decoding: bytes, range: body, in: .b) else { return }
            let row = SharedRow(
                cached: insert.value, insert.collection, insert.key, lasting: insert.expires, in: packet)
            store(row, at: now, after: former)
        case (SharedData.cache, 2):
            guard let remove = try? CacheRemove(decoding: bytes, range: body, in: .b) else { return }
            self.remove(SharedRow.id(text(remove.collection), text(remove.key)), at: now)
        case (SharedData.presence, 1):
            guard let state = try? PresencePublish(decoding: bytes, range: body, in: .c).content else { return }
            let uri = Array("sip:".utf8) + text(state.user) + [UInt8(ascii: "@")] + text(state.domain)
            let event = ServerExamination.presenceEvent(String(decoding: text(state.event), as: UTF8.self))
            // One space stands for no ETag (PR-2).
            if state.oldETag.range.count > 1 { remove(SharedRow.id(state: uri, event, text(state.oldETag)), at: now) }
            guard state.expires > 0 else { return }
            let id = SharedRow.id(state: uri, event, text(state.newETag))
            store(SharedRow(id: id, lifetime: state.expires), at: now, after: nil)
        case (SharedData.b2bua, 1...5):
            // Each packet begins with the type of the entity, its tags and its Call-ID. The rest depends on the release.
            var cursor = FieldCursor(bytes, range: body, framing: .v2_3)
            guard (try? cursor.readInt32()) != nil, (try? cursor.readText()) != nil, (try? cursor.readText()) != nil,
                let callID = try? cursor.readText()
            else { return }
            set(SharedRow.id(text(callID)), Entry(time: now, presenceTime: now, isRemoved: header.type == 5))
        default: break
        }
    }

    package mutating func store(_ row: SharedRow, at now: Duration, after former: (rows: RowSnapshot, time: Duration)?)
    {
        func end(of row: SharedRow, from time: Duration) -> Duration? {
            row.lifetime == SharedRow.endless ? nil : time + .seconds(row.lifetime)
        }
        var known = entries[row.id]
        if known == nil, let (rows, time) = former, let old = rows[row.id] {
            known = Entry(time: time, presenceTime: time, end: end(of: old, from: time))
            known?.number = old.isNumber ? old.value : nil
        }
        var entry = Entry(time: now, presenceTime: now, end: end(of: row, from: now))
        entry.number = row.isNumber ? row.value : nil
        // `cache_add` sends a packet only for a missing key, so a packet for a present one is a real store.
        if let known, !known.isRemoved, known.end.map({ $0 > now + .seconds(2) }) ?? true {
            entry.presenceTime = known.presenceTime
            entry.overwritten = known.overwritten.filter { $0 != row.value && $0 != known.number }
            if let number = known.number, number != row.value { entry.overwritten.append(number) }
            // A node that has missed all stores holds the oldest value.
            if entry.overwritten.count > Self.overwrittenLimit { entry.overwritten.remove(at: 1) }
        }
        set(row.id, entry)
    }

    package mutating func remove(_ id: Int64, at now: Duration) {
        set(id, Entry(time: now, presenceTime: now, isRemoved: true))
    }

    private mutating func set(_ id: Int64, _ entry: Entry) {
        if entries.count >= Self.limit, entries[id] == nil {
            let middle = entries.values.map(\.time).sorted()[entries.count / 2]
            entries = entries.filter { $1.time > middle }
        }
        entries[id] = entry
    }

    /// Forgets the changes that all servers are known to have.
    package mutating func forget(before time: Duration) { entries = entries.filter { $1.time >= time } }

    /// Returns the values that a server holds if it has missed the latest store of a number in a snapshot.
    package func overwritten(in snapshot: RowSnapshot) -> [Int64: [Int32]] {
        entries.filter { !$1.overwritten.isEmpty && $1.number != nil && snapshot[$0]?.value == $1.number }
            .mapValues(\.overwritten)
    }

    /// - Parameter start: the time from which on a snapshot may lack a change.
    package func history(of id: Int64, since start: Duration, at now: Duration) -> RowHistory {
        var history = RowHistory()
        guard let entry = entries[id] else { return history }
        history.change = entry.presenceTime >= start ? .presence : entry.time >= start ? .value : .none
        history.hasExpired = entry.end.map { $0 < now + .seconds(2) } ?? false
        return history
    }
}
