/// Changes, each with its details.
package struct ChangeList: RandomAccessCollection, Sendable {
    package private(set) var changes: [ClusterChange] = []
    package private(set) var details: [ChangeDetails] = []

    package init() {}

    /// - Parameter details: one element for each change.
    package init(_ changes: [ClusterChange], _ details: [ChangeDetails]) {
        (self.changes, self.details) = (changes, details)
    }

    package var startIndex: Int { 0 }
    package var endIndex: Int { Swift.min(changes.count, details.count) }

    package subscript(index: Int) -> (change: ClusterChange, details: ChangeDetails) {
        (changes[index], details[index])
    }

    package mutating func reserve(_ count: Int) {
        changes.reserveCapacity(count)
        details.reserveCapacity(count)
    }

    package mutating func append(_ change: ClusterChange, _ detail: ChangeDetails) {
        changes.append(change)
        details.append(detail)
    }
}

extension ClusterChange {
    /// Whether the record is gone.
    var isEnd: Bool { name == .removed || name == .expired }
}
