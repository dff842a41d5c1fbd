import BINMessages

/// The changes that lead from one snapshot to another. They are computed in small batches, at the pace of their reader.
package struct ReplicaDifference: Sendable {
    /// The records of both snapshots that are compared in one step.
    private enum Group {
        case newAoR(AoRHandle)
        case oldAoR(AoRHandle)
        case call([UInt8])
        case profiles, pipes
    }

    private let old: Replica
    private let new: Replica
    private var kinds: ArraySlice<ClusterRecord.Kind>
    private var groups: ArraySlice<Group> = []
    private let common: ChangeDetails?
    /// The details of each change of the latest batch, if they are wanted.
    package private(set) var details: [ChangeDetails] = []

    /// - Parameter details: what all changes have in common; nil if details are not wanted.
    package init(from old: Replica, to new: Replica, of kinds: [ClusterRecord.Kind], details: ChangeDetails? = nil) {
        self.old = old
        self.new = new
        self.kinds = kinds[...]
        common = details
    }

    /// Returns the next batch, which may be empty; nil after the last one.
    package mutating func next() -> [ClusterChange]? {
        if groups.isEmpty {
            guard let kind = kinds.popFirst() else { return nil }
            groups = groups(of: kind)[...]
        }
        var changes: [ClusterChange] = []
        details = []
        for _ in 0..<1024 where changes.count < 1024 {
            guard let group = groups.popFirst() else { break }
            let (before, after) = records(of: group)
            let start = changes.count
            compare(before, after, into: &changes)
            if let common, changes.count > start { details += Self.describe(changes[start...], after: before, common) }
        }
        return changes
    }

    /// Returns the details of the changes of one group.
    private static func describe(
        _ changes: ArraySlice<ClusterChange>, after before: [ClusterRecord], _ common: ChangeDetails
    ) -> [ChangeDetails] {
        var details = Array(repeating: common, count: changes.count)
        guard !before.isEmpty else { return details }
        let known = Dictionary(before.map { ($0.id, $0) }) { first, _ in first }
        // The removals come first.
        var removals: [String: (index: Int, contact: Contact)] = [:]
        for (index, change) in changes.enumerated() {
            switch change {
            case .updated(let record): details[index].previous = known[record.id]
            case .removed(.contact(let contact)): removals[contact.uri] = (index, contact)
            case .added(.contact(let contact)):
                guard let removal = removals.removeValue(forKey: contact.uri) else { continue }
                details[removal.index].isReplaced = true
                details[index].previous = .contact(removal.contact)
            default: continue
            }
        }
        return details
    }

    private func groups(of kind: ClusterRecord.Kind) -> [Group] {
        switch kind {
        case .profile: return [.profiles]
        case .pipe: return [.pipes]
        case .dialog:
            return Set(old.dialogs.serialsByCallID.keys).union(new.dialogs.serialsByCallID.keys).map(Group.call)
        case .contact:
            var groups: [Group] = []
            groups.reserveCapacity(old.contacts.aorCount + new.contacts.aorCount)
            old.contacts.forEachAoR { groups.append(.oldAoR($0)) }
            new.contacts.forEachAoR { groups.append(.newAoR($0)) }
            return groups
        }
    }

    private func records(of group: Group) -> (old: [ClusterRecord], new: [ClusterRecord]) {
        func both(_ read: (Replica) -> [ClusterRecord]) -> ([ClusterRecord], [ClusterRecord]) { (read(old), read(new)) }
        switch group {
        case .profiles: return both { $0.profiles.records(at: $0.time).map(ClusterRecord.profile) }
        case .pipes: return both { $0.pipes.records(at: $0.time).map(ClusterRecord.pipe) }
        case .call(let callID):
            return both { replica in
                let dialogs = replica.dialogs.serialsByCallID[callID]?.compactMap { replica.dialogs.dialogs[$0] } ?? []
                return dialogs.filter { !$0.hasEnded }.map(ClusterRecord.dialog)
            }
        case .oldAoR(let aor):
            guard new.contacts.counterpart(of: aor, in: old.contacts) == nil else { return ([], []) }
            return (old.contacts.values(of: aor).map(ClusterRecord.contact), [])
        case .newAoR(let aor):
            let before = old.contacts.values(of: old.contacts.counterpart(of: aor, in: new.contacts))
            return (before.map(ClusterRecord.contact), new.contacts.values(of: aor).map(ClusterRecord.contact))
        }
    }

    private func compare(_ before: [ClusterRecord], _ after: [ClusterRecord], into changes: inout [ClusterChange]) {
        guard before != after else { return }
        if before.isEmpty, after.count == 1 { return changes.append(.added(after[0])) }
        let known = Dictionary(before.map { ($0.id, $0) }) { first, _ in first }
        var present = Set(after.map(\.id))
        for record in before where !present.contains(record.id) {
            if case .contact(let contact) = record, !contact.isValid(at: new.time.seconds) {
                changes.append(.expired(record))
            } else {
                changes.append(.removed(record))
            }
        }
        for record in after where present.remove(record.id) != nil {
            let former = known[record.id]
            if former?.timeless != record.timeless { changes.append(former == nil ? .added(record) : .updated(record)) }
        }
    }
}

extension ClusterRecord {
    /// The record without what changes unreported in a counter: the time of reading, and nodes that count 0.
    package var timeless: ClusterRecord {
        switch self {
        case .contact, .dialog: return self
        case .profile(var count):
            (count.time, count.nodes) = (ReplicaTime(seconds: 0), count.nodes.filter { $0.value != 0 })
            return .profile(count)
        case .pipe(var pipe):
            (pipe.time, pipe.nodes) = (ReplicaTime(seconds: 0), pipe.nodes.filter { $0.value != 0 })
            return .pipe(pipe)
        }
    }
}
