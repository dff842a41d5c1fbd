package import BINMessages
import BINWire

/// The fields that a borrowed event and an event as a value have in common.
package struct EventOutline: Equatable {
    private let origin: ReplicationOrigin
    private var texts: [String] = []
    private var numbers: [Int64] = []
    private var other: ReplicationChange?

    private init(_ origin: ReplicationOrigin) { self.origin = origin }

    package init(_ event: BorrowedEvent) {
        self.init(event.origin)
        switch event.change {
        case .contactInserted(let contact): add("insert", contact)
        case .contactUpdated(let contact): add("update", contact)
        case .profileCount(let count):
            texts = ["profile", count.profile.string, count.value.string]
            numbers = [Int64(count.count)]
        case .pipeCount(let pipe):
            texts = ["pipe", pipe.name.string]
            numbers = [Int64(pipe.algorithm.rawValue), Int64(pipe.limit), Int64(pipe.count)]
        case .other(let change): other = change.value
        }
    }

    /// Returns one outline for each counter of an event, and otherwise one.
    package static func all(of event: ReplicationEvent) -> [EventOutline] {
        var outline = EventOutline(event.origin)
        switch event.change {
        case .contactInserted(let contact): outline.add("insert", contact)
        case .contactUpdated(let contact): outline.add("update", contact)
        case .profileCounts(let counts):
            return counts.map { count in
                outline.texts = ["profile", count.profile, count.value ?? ""]
                outline.numbers = [Int64(count.count)]
                return outline
            }
        case .pipeCounts(let pipes):
            return pipes.map { pipe in
                outline.texts = ["pipe", pipe.name]
                outline.numbers = [Int64(pipe.algorithm.rawValue), Int64(pipe.limit), Int64(pipe.count)]
                return outline
            }
        default: outline.other = event.change
        }
        return [outline]
    }

    private mutating func add(_ kind: String, _ contact: BorrowedContact) {
        texts = [
            kind, contact.aor.string, contact.domain.string, contact.uri.string, contact.callID.string,
            contact.userAgent.string, contact.path.string, contact.attributes.string, contact.received.string,
            contact.instance.string, contact.socket.string,
        ]
        numbers =
            [Int64(contact.q), Int64(contact.cseq)]
            + [contact.expires, contact.lastModified].map(Int64.init(bitPattern:))
    }

    private mutating func add(_ kind: String, _ contact: Contact) {
        texts = [
            kind, contact.aor.name, contact.aor.domain, contact.uri, contact.callID, contact.userAgent, contact.path,
            contact.attributes, contact.received, contact.instance, contact.socket,
        ]
        numbers =
            [Int64(contact.q), Int64(contact.cseq)]
            + [contact.expires, contact.lastModified].map(Int64.init(bitPattern:))
    }
}
