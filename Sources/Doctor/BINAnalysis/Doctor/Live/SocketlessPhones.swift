import BINMessages
import BINReplica
import BINWire

/// The phones behind NAT that a node stores without a socket, although another node has one for them (UL-14).
struct SocketlessPhones: Sendable {
    private(set) var count = 0
    /// Some of the sockets that the other nodes have for these phones.
    private(set) var sockets: Set<String> = []

    private static let socketLimit = 8

    /// Returns nil if the node has no such phone. A phone with a Path is reached through that, from any socket.
    init?(on node: ClusterData.Node, among nodes: [ClusterData.Node], at seconds: UInt64) {
        for handle in node.contacts.registered(at: seconds) {
            guard let contact = node.contacts.contact(handle), contact.socket.isEmpty, contact.path.isEmpty else {
                continue
            }
            let flags = String(decoding: contact.branchFlagNames.array, as: UTF8.self).uppercased()
            guard !contact.received.isEmpty || flags.contains("NAT"),
                let aor = node.contacts.addressOfRecord(of: handle).flatMap(node.contacts.record)?.aor
            else { continue }
            for other in nodes where other.id != node.id {
                guard let socket = Self.socket(of: contact.uri, aor, in: other.contacts) else { continue }
                count += 1
                if sockets.count < Self.socketLimit { sockets.insert(socket) }
                break
            }
        }
        if count == 0 { return nil }
    }

    private static func socket(of uri: RawSpan, _ aor: AddressOfRecord, in store: ContactStore) -> String? {
        for handle in store.addressOfRecord(aor.name, domain: aor.domain).map(store.contacts(of:)) ?? [] {
            guard let contact = store.contact(handle), !contact.socket.isEmpty, contact.uri.isEqual(uri) else {
                continue
            }
            return String(decoding: contact.socket.array, as: UTF8.self)
        }
        return nil
    }
}
