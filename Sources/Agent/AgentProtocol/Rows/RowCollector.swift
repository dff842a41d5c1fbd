package import BINFormats
package import BINMessages
import BINWire
import ManagementProtocol
import ServerFacts

/// Makes a ``RowSnapshot`` from a sync of the cache, or from the lists of the B2BUA or of presence.
package struct RowCollector: Sendable {
    private var rows: [SharedRow] = []
    /// The names of the first rows, and of the wanted ones. Those of all could take as much memory as the server uses.
    package private(set) var names: [Int64: String] = [:]
    /// Why the rows are not complete, as a phrase after "because".
    package private(set) var obstacle: String?
    private let wanted: Set<Int64>
    /// The hashes of the B2BUA entities that belong to a session of `b2b_logic`.
    private var bridged: Set<Int64> = []

    private static let nameLimit = 5000

    /// - Parameter wanted: the rows that may differ.
    package init(naming wanted: Set<Int64> = []) { self.wanted = wanted }

    package var snapshot: RowSnapshot { RowSnapshot(rows) }

    private mutating func add(_ row: SharedRow, named name: @autoclosure () -> String) {
        guard rows.count < RowSnapshot.limit else {
            obstacle = "the server has more than \(RowSnapshot.limit) of them"
            return
        }
        rows.append(row)
        guard names.count < Self.nameLimit || wanted.contains(row.id) else { return }
        names[row.id] = String(name().unicodeScalars.prefix(RowHistory.nameLength))
    }

    /// Returns whether a sync of the cache tells lifetimes, and has chunks that can be told apart.
    package static func readsCache(of release: Release) -> Bool { release >= Release(3, 4, 0) }

    package mutating func add(cacheSync packet: [UInt8], of release: Release) {
        guard let content = SyncContent(packet, sentWith: ReleaseMessages(release)),
            content.capability == SharedData.cache
        else {
            obstacle = "a sync of the server cannot be read"
            return
        }
        for chunk in content.chunks.lazy.map({ Array(packet[$0]) }) {
            guard let entry = try? CacheSyncChunk(decoding: chunk.span.bytes, range: chunk.indices, in: .b) else {
                obstacle = "a key of the cache does not fit into a sync"
                return
            }
            let collection = String(decoding: chunk[entry.collection.range], as: UTF8.self)
            add(
                SharedRow(cached: entry.value, entry.collection, entry.key, lasting: entry.expires, in: chunk),
                named: String(decoding: chunk[entry.key.range], as: UTF8.self)
                    + (collection == "default" ? "" : " (\(collection))"))
        }
    }

    /// Takes a part of the list of presence states. Each publication is a row of its own.
    /// - Parameter events: the numbers of the event packages that are shared; nil for all.
    package mutating func add(presentities part: JSONValue, of events: Set<Int>?) {
        for item in part.array ?? [] {
            let event = Int(item["event"]?.int32 ?? 0)
            guard events?.contains(event) != false else { continue }
            let uri = item.text(of: "pres_uri")
            let tag = item.text(of: "etag")
            add(SharedRow(id: SharedRow.id(state: Array(uri.utf8), event, Array(tag.utf8))), named: "\(uri) (\(tag))")
        }
    }

    /// Takes a part of the list of `b2b_logic`. Call this before ``add(entities:)``.
    package mutating func add(sessions part: JSONValue) {
        for session in part["Tuples"]?.array ?? [] {
            for leg in session["BRIDGE_ENTITIES"]?.array ?? [] where bridged.count < RowSnapshot.limit {
                bridged.insert(SharedRow.id(Array(leg.text(of: "key").utf8)))
            }
        }
    }

    /// Takes a part of the list of `b2b_entities`. The value of a call tells whether it belongs to a session.
    package mutating func add(entities part: JSONValue) {
        for item in part.array ?? [] {
            let state = item["state"]?.integer ?? 0
            // Servers replicate a call when it is answered.
            guard state >= 4 else { continue }
            let callID = item.text(of: "callid")
            let id = SharedRow.id(Array(callID.utf8))
            let isBridged = bridged.contains(id) || bridged.contains(SharedRow.id(Array(item.text(of: "to_tag").utf8)))
            // A call that has ended stays on its own node until its last answer, so it may differ in any way.
            let lifetime = state > 6 ? 0 : SharedRow.endless
            add(SharedRow(id: id, value: isBridged ? 1 : 0, lifetime: lifetime), named: callID)
        }
    }
}

extension SharedRow {
    init(cached value: Text, _ collection: Text, _ key: Text, lasting seconds: Int32, in bytes: [UInt8]) {
        let id = Self.id(Array(bytes[collection.range]), Array(bytes[key.range]))
        self.init(
            id: id, value: Self.value(bytes.span.bytes.extracting(value.range), of: id),
            lifetime: seconds == 0 ? Self.endless : seconds, isNumber: ListReading.isCounter(bytes[value.range]))
    }

    static func id(state uri: [UInt8], _ event: Int, _ tag: [UInt8]) -> Int64 {
        id(uri, [UInt8(truncatingIfNeeded: event)], tag)
    }
}
