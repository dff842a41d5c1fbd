package import BINFormats
package import BINWire

/// The processes of a server that take SIP, from the result of `ps` (MI-23).
package struct ServerProcesses: Sendable {
    /// The name for the workers of TCP, TLS and WebSocket. They serve all such sockets, including those of BIN.
    package static let streams = "TCP"

    /// The ids of the workers, by their socket such as `udp:192.0.2.1:5060`, or under ``streams``.
    private(set) var workers: [String: [Int32]] = [:]

    /// The id that the system has given to the first process.
    package let first: Int32?

    package init(_ result: JSONValue?) {
        first = result?["Processes"]?.array?.first?["PID"]?.int32
        let prefix = "SIP receiver "
        for process in (result?["Processes"]?.array ?? []).prefix(4096) {
            let type = process.text(of: "Type")
            let socket = String(type.dropFirst(prefix.count).prefix { $0 != " " }.prefix(100))
            let isDatagram = type.hasPrefix(prefix) && ["udp:", "sctp:"].contains(where: socket.hasPrefix)
            guard isDatagram || type == "TCP receiver" else { continue }
            workers[isDatagram ? socket : Self.streams, default: []] += [process["ID"]?.int32].compactMap(\.self)
        }
    }

    /// The sockets of UDP and SCTP. No process is named after any other socket.
    package var sockets: Set<String> { Set(workers.keys).subtracting([Self.streams]) }

    /// The address of each socket of UDP.
    package var udpEndpoints: [String: IPEndpoint] {
        workers.keys.reduce(into: [:]) { $0[$1] = $1.hasPrefix("udp:") ? IPEndpoint($1.dropFirst(4)) : nil }
    }
}
