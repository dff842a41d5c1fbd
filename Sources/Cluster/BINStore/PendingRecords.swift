package import BINReplica
import Synchronization

/// The changed records waiting to be written to a store, each only once.
package final class PendingRecords: Sendable {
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
        var changes: [RecordChange] = []
        /// The index in `changes` of each record.
        var places: [Key: Int] = [:]

        mutating func put(_ change: RecordChange) {
            let key = Key(change)
            if let place = places[key] {
                changes[place] = change
            } else {
                places[key] = changes.count
                changes.append(change)
            }
        }
    }

    private let state = Mutex(State())

    package init() {}

    /// The number of records with a waiting change.
    package var count: Int { state.withLock { $0.changes.count } }

    package func append(_ changes: [RecordChange]) {
        state.withLock { state in for change in changes { state.put(change) } }
    }

    /// Removes and returns all changes.
    func take() -> [RecordChange] { state.withLock { exchange(&$0, with: State()).changes } }

    /// Adds changes again that were taken and not written, except those of records that have changed since.
    func putBack(_ changes: ArraySlice<RecordChange>) {
        state.withLock { state in for change in changes where state.places[Key(change)] == nil { state.put(change) } }
    }
}
