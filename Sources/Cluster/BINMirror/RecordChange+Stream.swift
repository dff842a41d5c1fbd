package import BINReplica
import BINStore

extension RecordChange {
    /// Returns the change that a store must make; nil for a mark.
    init?(_ change: ClusterChange) {
        guard let record = change.record else { return nil }
        let isGone = change.name == .removed || change.name == .expired
        switch record {
        case .contact(let contact):
            self = isGone ? .contactRemoved(serial: record.serial, contact) : .contact(serial: record.serial, contact)
        case .dialog(let dialog):
            self =
                isGone
                ? .dialogRemoved(serial: record.serial, callID: dialog.callID, id: dialog.id)
                : .dialog(serial: record.serial, dialog)
        case .profile(let count):
            self = isGone ? .profileRemoved(count.profile, value: count.value, time: count.time) : .profile(count)
        case .pipe(let pipe): self = isGone ? .pipeRemoved(pipe.name, time: pipe.time) : .pipe(pipe)
        }
    }

    /// Returns the change with the serial number that the stream gives its record.
    var renumbered: RecordChange {
        switch self {
        case .contact(_, let contact): .contact(serial: ClusterRecord.contact(contact).serial, contact)
        case .dialog(_, let dialog): .dialog(serial: ClusterRecord.dialog(dialog).serial, dialog)
        default: self
        }
    }

    var isContactOrDialog: Bool {
        switch self {
        case .contact, .dialog: true
        default: false
        }
    }
}

extension ClusterRecord {
    /// A keyed hash of the record's id. Unlike the serial number in a replica, it outlasts a sync.
    fileprivate var serial: UInt64 {
        var hasher = Hasher()
        for var part in id.parts {
            part.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
            hasher.combine(UInt8.max)
        }
        return UInt64(truncatingIfNeeded: hasher.finalize())
    }
}

extension RecordKind {
    /// Returns nil for counters, which no sync contains.
    init?(_ kind: ClusterRecord.Kind) {
        guard kind.subject != nil else { return nil }
        self = kind == .contact ? .contacts : .dialogs
    }

    package var followed: ClusterRecord.Kind { self == .contacts ? .contact : .dialog }
}

extension Replica {
    func count(of kind: RecordKind) -> Int { kind == .contacts ? contacts.count : dialogs.count }
}
