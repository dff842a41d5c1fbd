package import BINMessages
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

/// Returns whether a socket is one of TCP, TLS or WebSocket. Only these transports begin with t or w.
private func isStream(socketBeginningWith letter: UInt8) -> Bool { "tw".utf8.contains(letter | 0x20) }

extension ContactView {
    /// Whether the phone has registered over TCP, TLS or WebSocket, and not through a proxy that keeps the connection.
    package var needsConnection: Bool {
        let socket = socket
        return !socket.isEmpty && isStream(socketBeginningWith: socket.uint8(uncheckedAt: 0)) && path.isEmpty
    }
}

extension Contact {
    /// See ``ContactView/needsConnection``.
    package var needsConnection: Bool { socket.utf8.first.map(isStream) == true && path.isEmpty }
}
