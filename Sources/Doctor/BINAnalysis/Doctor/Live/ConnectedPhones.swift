import BINReplica
import BINWire

/// The remote ends of the connections over which the phones of a node have registered.
struct ConnectedPhones: Sendable {
    /// The socket and the number of phones for each end. An end has the form `ADDRESS:PORT`, without brackets.
    private(set) var ends: [String: (socket: String, count: Int)] = [:]

    init(on node: ClusterData.Node, at seconds: UInt64) {
        for handle in node.contacts.registered(at: seconds) {
            guard let contact = node.contacts.contact(handle), contact.needsConnection else { continue }
            let uri = String(decoding: (contact.received.isEmpty ? contact.uri : contact.received).array, as: UTF8.self)
            let host = uri.prefix { $0 != ";" }.drop { $0 != ":" }.dropFirst().split(separator: "@").last ?? ""
            let socket = String(decoding: contact.socket.array, as: UTF8.self)
            ends[host.filter { $0 != "[" && $0 != "]" }, default: (socket, 0)].count += 1
        }
    }
}
