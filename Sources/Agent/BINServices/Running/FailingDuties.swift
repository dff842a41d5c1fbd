import BINMember
package import Scheduling

/// The duties of an agent that fail at present, each with its reason. It tells the operator of each change.
package final class FailingDuties: Sendable {
    package struct Key: Hashable, Sendable {
        package let name: DutyName
        let instance: Int

        package init(name: DutyName, instance: Int = 0) { (self.name, self.instance) = (name, instance) }
    }

    package struct Entry: Sendable {
        package let key: Key
        package let reason: String
        package let since: TimePoint
    }

    private let entries = SharedValue<[Entry]>([])
    private let complain: @Sendable (String) -> Void

    package init(complain: @escaping @Sendable (String) -> Void) { self.complain = complain }

    /// The failures, in the order in which they began.
    package var all: [Entry] { entries.act { $0 } }

    package func reason(of name: DutyName) -> String? { all.first { $0.key.name == name }?.reason }

    /// Returns whether the failure begins with this call.
    @discardableResult
    package func note(_ reason: String, of key: Key) -> Bool {
        let former: Entry? = entries.act { entries in
            guard let index = entries.firstIndex(where: { $0.key == key }) else {
                entries.append(Entry(key: key, reason: reason, since: .now))
                return nil
            }
            let former = entries[index]
            entries[index] = Entry(key: key, reason: reason, since: former.since)
            return former
        }
        if former?.reason != reason { complain("\(key.name.texts.complaint): \(reason)") }
        return former == nil
    }

    package func noteWorking(_ key: Key) { if forget(key) { complain(key.name.texts.recovery) } }

    /// Returns whether the duty was failing.
    @discardableResult
    func forget(_ key: Key) -> Bool {
        entries.act { entries in
            defer { entries.removeAll { $0.key == key } }
            return entries.contains { $0.key == key }
        }
    }
}
