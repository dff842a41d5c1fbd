import BINMessages
import BINWire

/// The sockets that the records of a replica name. A server that takes over needs each of them (UL-14, DL-20).
package struct RecordSockets: Hashable, Sendable {
    package struct Use: Hashable, Sendable {
        package var hasContacts = false
        package var hasDialogs = false
        /// The sharing tags of these records.
        package var tags: Set<String> = []
        /// The number of contacts that need a connection of their own: see ``ContactView/needsConnection``.
        package var connectedContacts = 0

        package init() {}
    }

    /// The uses, by the name of the socket in packets: `udp:192.0.2.1:5060`, or `udp:TAG`.
    package private(set) var uses: [String: Use] = [:]

    /// The largest number of sockets, and of tags per socket.
    private static let limit = 64

    package init() {}

    package mutating func add(_ socket: String, isDialog: Bool, tag: String?) {
        guard !socket.isEmpty, uses.count < Self.limit || uses[socket] != nil else { return }
        var use = uses[socket] ?? Use()
        use.hasDialogs = use.hasDialogs || isDialog
        use.hasContacts = use.hasContacts || !isDialog
        if let tag, use.tags.count < Self.limit { use.tags.insert(tag) }
        uses[socket] = use
    }

    /// Counts a contact of a socket that was added.
    package mutating func addConnectedContact(at socket: String) { uses[socket]?.connectedContacts += 1 }
}

/// Collects the ``RecordSockets`` of a replica in small steps, so that a large one is never locked for long.
package struct SocketSurvey: Sendable {
    private var found = RecordSockets()
    /// The position of the next address of record; nil after the last one.
    private var nextAddress: UInt64? = 0
    private var readDialogs = 0

    package init() {}

    /// Reads up to `count` addresses of record and as many dialogs. Returns the result after the last ones, and begins anew.
    /// - Parameter seconds: the present, in seconds since 1970.
    package mutating func advance(in replica: Replica, by count: Int, at seconds: UInt64) -> RecordSockets? {
        readContacts(of: replica.contacts, count, at: seconds)
        for dialog in replica.dialogs.dialogs.values.dropFirst(readDialogs).prefix(count) {
            readDialogs += 1
            guard dialog.stage != .ended else { continue }
            let tag = dialog.sharingTag
            found.add(dialog.text(\.caller.socket), isDialog: true, tag: tag)
            found.add(dialog.text(\.callee.socket), isDialog: true, tag: tag)
        }
        guard nextAddress == nil, readDialogs >= replica.dialogs.count else { return nil }
        return exchange(&self, with: SocketSurvey()).found
    }

    private mutating func readContacts(of store: ContactStore, _ count: Int, at seconds: UInt64) {
        guard let first = nextAddress.take() else { return }
        var rest = count
        // Most contacts have the socket of the previous one, which saves a string for each.
        var previous: [UInt8] = []
        store.forEachAddress(from: first, containing: nil, at: seconds) { position, aor in
            guard rest > 0 || position == first else {
                nextAddress = position
                return false
            }
            rest -= 1
            for handle in store.contacts(of: aor) {
                guard let contact = store.contact(handle), contact.isValid(at: seconds),
                    !contact.keyValues.isEmpty || !contact.socket.isEqual(previous) || contact.needsConnection
                else { continue }
                previous = contact.socket.array
                let socket = String(decoding: previous, as: UTF8.self)
                found.add(socket, isDialog: false, tag: contact.sharingTag)
                if contact.needsConnection { found.addConnectedContact(at: socket) }
            }
            return true
        }
    }
}

extension ContactView {
    /// Whether the phone has registered over TCP, TLS or WebSocket, and not through a proxy that keeps the connection.
    package var needsConnection: Bool {
        // Only these transports begin with t or w.
        let socket = socket
        return !socket.isEmpty && "tw".utf8.contains(socket.uint8(uncheckedAt: 0) | 0x20) && path.isEmpty
    }
}
