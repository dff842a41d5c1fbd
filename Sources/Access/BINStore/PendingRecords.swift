public import BINReplica
import Synchronization

/// The changed records waiting to be written to a store, each only once.
///
/// Of a changed contact only the handle waits. Its state is read from the replica when it is written.
public final class PendingRecords: Sendable {
    private enum Key: Hashable {
        case contact(UInt64)
        case dialog(UInt64)
        case profile(String, value: String?)
        case pipe(String)

        init(_ change: RecordChange) {
            switch change {
            case .contact(let serial, _), .contactRemoved(let serial, _): self = .contact(serial)
            case .dialog(let serial, _), .dialogRemoved(let serial, _, _): self = .dialog(serial)
            case .profile(let record): self = .profile(record.profile, value: record.value)
            case .profileRemoved(let name, let value, _): self = .profile(name, value: value)
            case .pipe(let record): self = .pipe(record.name)
            case .pipeRemoved(let name, _): self = .pipe(name)
            }
        }
    }

    private struct State {
        /// The contacts that were inserted or changed, by serial.
        var contacts: [UInt64: ContactHandle] = [:]
        /// All other changes.
        var changes: [RecordChange] = []
        /// The index in `changes` of each record.
        var places: [Key: Int] = [:]

        mutating func put(_ change: RecordChange) {
            let key = Key(change)
            if case .contact(let serial) = key { contacts[serial] = nil }
            if let place = places[key] {
                changes[place] = change
            } else {
                places[key] = changes.count
                changes.append(change)
            }
        }

        func isWaiting(_ key: Key) -> Bool {
            if case .contact(let serial) = key, contacts[serial] != nil { return true }
            return places[key] != nil
        }
    }

    private let state = Mutex(State())

    public init() {}

    /// The number of records with a waiting change.
    public var count: Int { state.withLock { $0.contacts.count + $0.changes.count } }

    /// Adds the changes of a replica to the waiting ones. Call this from the replica's observer.
    public func append(_ changes: borrowing ReplicaChanges, of replica: borrowing Replica) {
        state.withLock { state in
            for change in changes.changes {
                if let contact = change.changedContact, state.places[.contact(contact.serial)] == nil {
                    state.contacts[contact.serial] = contact
                } else if let record = replica.record(of: change) {
                    state.put(record)
                }
            }
        }
    }

    public func append(_ changes: [RecordChange]) {
        state.withLock { state in for change in changes { state.put(change) } }
    }

    /// Adds changes of records that have no waiting change. A waiting change is kept, because it may be newer.
    public func appendMissing(_ changes: [RecordChange]) {
        state.withLock { state in for change in changes where !state.isWaiting(Key(change)) { state.put(change) } }
    }

    /// Removes and returns all changes.
    func take() -> TakenRecords {
        state.withLock { state in
            defer {
                state.contacts = [:]
                state.changes = []
                state.places = [:]
            }
            return TakenRecords(changes: state.changes[...], contacts: Array(state.contacts.values)[...])
        }
    }

    /// Adds changes again that were taken and not written, except those of records that have changed since.
    func putBack(_ taken: TakenRecords) {
        appendMissing(Array(taken.changes))
        state.withLock { state in
            for contact in taken.contacts where !state.isWaiting(.contact(contact.serial)) {
                state.contacts[contact.serial] = contact
            }
        }
    }
}

/// Changes that were taken from ``PendingRecords`` to be written.
struct TakenRecords {
    /// The changes to write first. Among them are removed contacts, because new ones can have their ids.
    private(set) var changes: ArraySlice<RecordChange>
    /// The inserted and changed contacts.
    private(set) var contacts: ArraySlice<ContactHandle>

    var count: Int { changes.count + contacts.count }

    /// Returns the first `limit` changes, with the current state of their contacts. A contact that was deleted or moved in the
    /// replica is left out, because another change of it is waiting.
    func prefix(_ limit: Int, from replica: (any ReadableReplica)?) -> [RecordChange] {
        var records = Array(changes.prefix(limit))
        var rest = contacts.prefix(limit - records.count)
        while !rest.isEmpty {
            // The replica cannot apply packets while it is read, so it is read in small steps.
            replica?.read { replica in
                for handle in rest.prefix(1000) {
                    guard let contact = replica.contacts.exactCopy(of: handle) else { continue }
                    records.append(.contact(serial: handle.serial, contact))
                }
            }
            rest = rest.dropFirst(1000)
        }
        return records
    }

    mutating func removeFirst(_ count: Int) {
        let others = min(count, changes.count)
        changes = changes.dropFirst(others)
        contacts = contacts.dropFirst(count - others)
    }
}
