public import BINMessages

/// A changed record, copied for a database. Addresses of record are missing: OpenSIPS databases do not store them.
public enum RecordChange: Sendable {
    /// A contact was inserted or changed. Its `serial` identifies it for the lifetime of the replica.
    case contact(serial: UInt64, Contact)
    /// A contact was deleted or expired. The `Contact` is its last state.
    case contactRemoved(serial: UInt64, Contact)
    /// A dialog was inserted or changed.
    case dialog(serial: UInt64, Dialog)
    /// A dialog ended or expired.
    case dialogRemoved(serial: UInt64, callID: String, id: UInt64)
    /// The counts of a profile, or of one of its values, changed.
    case profile(ProfileRecord)
    /// The counts of a profile, or of one of its values, were removed at `time`, because no node has such dialogs.
    case profileRemoved(String, value: String?, time: ReplicaTime)
    /// The counts of a pipe changed.
    case pipe(PipeRecord)
    /// A pipe was removed at `time`, because no node uses it any more.
    case pipeRemoved(String, time: ReplicaTime)
}

extension ReplicaChange {
}

extension Replica {
    /// Returns a change with the current state of its record; nil if it has none. Call this before the replica changes
    /// again, because that may overwrite deleted records.
    public func record(of change: ReplicaChange) -> RecordChange? {
        switch (change.subject, change.action) {
        case (_, .ignored): nil
        case (.contact(let handle?, _), .deleted), (.contact(let handle?, _), .expired):
            contacts.exactCopy(of: handle).map { .contactRemoved(serial: handle.serial, $0) }
        case (.contact(let handle?, _), _):
            contacts.exactCopy(of: handle).map { .contact(serial: handle.serial, $0) }
        case (.dialog(let handle?), .deleted), (.dialog(let handle?), .expired):
            dialogs.dialog(handle).map { .dialogRemoved(serial: handle.serial, callID: $0.callID, id: $0.id) }
        case (.dialog(let handle?), _): dialogs.dialog(handle).map { .dialog(serial: handle.serial, $0) }
        case (.profile(let name, let value), .deleted), (.profile(let name, let value), .expired):
            .profileRemoved(name, value: value, time: time)
        case (.profile(let name, let value), _): .profile(profiles.record(of: name, value: value, at: time))
        case (.pipe(let name), .deleted), (.pipe(let name), .expired): .pipeRemoved(name, time: time)
        case (.pipe(let name), _): pipes.record(of: name, at: time).map { .pipe($0) }
        default: nil
        }
    }
}
