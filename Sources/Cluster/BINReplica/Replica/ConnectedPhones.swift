package import BINMessages
import BINWire

/// The remote ends of the connections over which phones have registered.
package struct ConnectedPhones: Sendable {
    package struct End: Sendable {
        package let socket: String
        /// The number of phones.
        package fileprivate(set) var count = 0
        /// The Unix time of their latest registration, in seconds.
        package fileprivate(set) var registered: UInt64 = 0
    }

    /// An end has the form `ADDRESS:PORT`, without brackets.
    package private(set) var ends: [String: End] = [:]

    /// Servers with more phones are not asked for their connections.
    private static let limit = 20_000

    package init() {}

    /// Adds a contact that needs a connection.
    mutating func add(_ contact: borrowing ContactView) {
        guard ends.count < Self.limit else { return }
        let uri = String(decoding: (contact.received.isEmpty ? contact.uri : contact.received).array, as: UTF8.self)
        var end = ends[Self.end(of: uri)] ?? End(socket: String(decoding: contact.socket.array, as: UTF8.self))
        end.count += 1
        end.registered = max(end.registered, contact.lastModified)
        ends[Self.end(of: uri)] = end
    }

    private static func end(of uri: String) -> String {
        let host = uri.prefix { $0 != ";" }.drop { $0 != ":" }.dropFirst().split(separator: "@").last ?? ""
        return host.filter { $0 != "[" && $0 != "]" }
    }

    /// Returns whether a server has the connection of a contact. Only `received` tells its port.
    /// - Parameter open: the remote ends of the server's connections.
    package static func has(_ contact: Contact, among open: Set<String>) -> Bool {
        guard contact.received.isEmpty else { return open.contains(end(of: contact.received)) }
        return open.contains { host($0) == host(end(of: contact.uri)) }
    }

    private static func host(_ end: String) -> Substring { end[..<(end.lastIndex(of: ":") ?? end.endIndex)] }

    /// Returns the ends to which a server has no connection.
    ///
    /// A phone can name another port than that of its connection. So a host with any connection does not count.
    /// - Parameter open: the remote ends of the server's connections.
    package func ends(missingAmong open: Set<String>) -> [String: End] {
        let hosts = Set(open.map(Self.host))
        return ends.filter { end, _ in
            !hosts.contains(Self.host(end)) && (open.isEmpty || IPAddress(String(Self.host(end))) != nil)
        }
    }
}
