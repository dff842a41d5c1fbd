import BINMessages
import BINReplica
import BINStore

/// A store that keeps the contacts in a dictionary. One for a database has the same five functions.
actor ContactTable: RecordSink {
    private var rows: [UInt64: Contact] = [:]

    func write(_ changes: [RecordChange]) {
        for change in changes {
            switch change {
            case .contact(let serial, let contact): rows[serial] = contact
            case .contactRemoved(let serial, _): rows[serial] = nil
            default: break
            }
        }
    }

    func contacts(at time: UInt64) -> [Contact] { rows.values.filter { $0.isValid(at: time) } }
    func count(of kind: RecordKind, at time: UInt64) -> Int { kind == .contacts ? contacts(at: time).count : 0 }

    // A database marks the rows of earlier runs here, and then deletes those that were not written again.
    func beginResync() {}
    func endResync(of kind: RecordKind, _ replica: Replica) -> Int { 0 }
}
