import BINMessages
import BINWire

// Each node sends on its own connection. After a delay, a change can therefore arrive after a later one of another
// node. The rules of servers then give a wrong result, so a follower notes the signs, and reads the state again.
extension ContactStore {
    struct Removal {
        let sender: Int32
        let callID: Int
        let cseq: Int32
        let arrival: UInt64
        /// The last change of the removed contact; 0 if it was not stored.
        let lastModified: UInt64
    }

    /// The longest delay that leaves a link up, in seconds.
    private static let longestDelay: UInt64 = 10

    private static func key(_ aor: Text, _ uri: Text, _ message: borrowing ContactMessage) -> Int {
        [message.bytes(aor).array, message.bytes(uri).array].hashValue
    }

    mutating func noteRemoval(_ delete: ContactDelete, at place: UInt32?, _ message: borrowing ContactMessage) {
        guard removals != nil else { return }
        let removal = Removal(
            sender: message.sender, callID: message.bytes(delete.callID).array.hashValue, cseq: delete.cseq,
            arrival: message.now, lastModified: place.map { arena.load64($0, ContactField.lastModified) } ?? 0)
        let key = Self.key(delete.aor, delete.contact, message)
        let others = (removals?[key] ?? []).filter { $0.sender != removal.sender }.suffix(7)
        removals?.set(others + [removal], for: key)
    }

    /// Returns whether another node has just removed this state of a contact, or a later one.
    func wasRemoved(_ record: borrowing ContactRecord, _ message: borrowing ContactMessage) -> Bool {
        guard removals?.isEmpty == false else { return false }
        for removal in removals?[Self.key(record.aor, record.contact, message)] ?? []
        where removal.sender != message.sender && message.now <= removal.arrival &+ Self.longestDelay {
            let isSameCall = message.bytes(record.callID).array.hashValue == removal.callID
            if isSameCall ? record.cseq <= removal.cseq : record.lastModified <= removal.lastModified { return true }
        }
        return false
    }

    /// Returns whether another node has changed a stored contact at or after the time of a message.
    /// - Parameter time: the Unix time of the message; nil if it has none.
    func mayBeNewer(_ place: UInt32, than time: UInt64?, _ message: borrowing ContactMessage) -> Bool {
        let earliest = time ?? message.now &- Self.longestDelay
        let sender = message.sender
        return integer(place, ContactField.sender) != sender
            && arena.load64(place, ContactField.lastModified) >= earliest
    }
}
