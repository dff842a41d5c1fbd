package import BINWire
package import LibC

/// The TCP sockets of this machine, as Linux lists them for every user.
package struct SocketTable: Sendable {
    package struct Socket: Hashable, Sendable {
        package let local: IPEndpoint
        package let remote: IPEndpoint
        package let isListening: Bool
        package let isEstablished: Bool
        /// The number of bytes that wait after several timeouts, or for a peer that does not read; otherwise 0. TCP also
        /// delivers those of a socket that was closed.
        package let blockedBytes: Int
        /// Whether TCP tries again within a second.
        package let isDue: Bool

        package init(
            local: IPEndpoint, remote: IPEndpoint, isListening: Bool, isEstablished: Bool, blockedBytes: Int,
            isDue: Bool
        ) {
            self.local = local
            self.remote = remote
            self.isListening = isListening
            self.isEstablished = isEstablished
            self.blockedBytes = blockedBytes
            self.isDue = isDue
        }
    }

    package let sockets: [Socket]

    package init(sockets: [Socket]) { self.sockets = sockets }

    /// Reads the table, which blocks. Returns nil on other systems.
    /// - Parameter withIPv6: whether to read the sockets of both families. The kernel searches all its buckets for each.
    package static func read(withIPv6: Bool = true) -> SocketTable? {
        let paths = ["/proc/net/tcp"] + (withIPv6 ? ["/proc/net/tcp6"] : [])
        let parts = paths.compactMap { try? WholeFile($0).contents(upTo: 64 << 20) }
        return parts.isEmpty ? nil : SocketTable(Array(parts.joined()))
    }

    /// Parses the lines of `/proc/net/tcp` and `/proc/net/tcp6`.
    package init(_ text: [UInt8]) {
        sockets = text.split(separator: UInt8(ascii: "\n")).compactMap { line in
            // Number, address, port, address, port, state, two queues, timer, its expiry in hundredths of a second, and timeouts.
            let words = line.split(maxSplits: 11) { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: ":") }
            guard words.count > 10, let local = Self.endpoint(words[1], words[2]),
                let remote = Self.endpoint(words[3], words[4])
            else { return nil }
            let (established, listening, windowProbe): (UInt32, UInt32, UInt32) = (1, 10, 4)
            let state = Self.number(words[5])
            // The queue of a socket that opens or closes has one byte for that.
            let waiting = max(Int(Self.number(words[6]) ?? 0) - (state == established ? 0 : 1), 0)
            let isBlocked =
                state != listening && (Self.number(words[10]) ?? 0 >= 3 || Self.number(words[8]) == windowProbe)
            return Socket(
                local: local, remote: remote, isListening: state == listening, isEstablished: state == established,
                blockedBytes: isBlocked ? waiting : 0, isDue: Self.number(words[9]) ?? 0 < 100)
        }
    }

    /// Returns the user of the socket at one end of a connection; nil unless a process of this machine has it. This blocks.
    package static func user(of local: IPEndpoint, connectedTo remote: IPEndpoint) -> uid_t? {
        ["tcp", "tcp6"].lazy.compactMap { users(in: table($0)) { $0 == local && $1 == remote }.first }.first
    }

    /// Returns the users of all sockets that can send a datagram from an address of IPv4. This blocks.
    package static func users(sendingFrom source: IPEndpoint) -> [uid_t] {
        users(in: table("udp")) { local, _ in
            local.port == source.port && (local.address == source.address || local.address == IPAddress(ipv4: 0))
        }
    }

    private static func table(_ name: String) -> [UInt8] {
        (try? WholeFile("/proc/net/\(name)").contents(upTo: 64 << 20)) ?? []
    }

    static func users(in text: [UInt8], where isMeant: (_ local: IPEndpoint, _ remote: IPEndpoint) -> Bool) -> [uid_t] {
        text.split(separator: UInt8(ascii: "\n")).compactMap { line in
            // The user and the inode are the twelfth and the fourteenth word. A closed socket has 0 for both.
            let words = line.split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: ":") }
            guard words.count > 13, let local = endpoint(words[1], words[2]), let remote = endpoint(words[3], words[4]),
                isMeant(local, remote), !words[13].elementsEqual("0".utf8)
            else { return nil }
            return uid_t(String(decoding: words[11], as: UTF8.self))
        }
    }

    private static func number(_ digits: ArraySlice<UInt8>) -> UInt32? {
        UInt32(String(decoding: digits, as: UTF8.self), radix: 16)
    }

    /// Parses an address, which consists of 32-bit words in the byte order of the machine.
    private static func endpoint(_ address: ArraySlice<UInt8>, _ port: ArraySlice<UInt8>) -> IPEndpoint? {
        let words = stride(from: 0, to: min(address.count, 40), by: 8)
            .compactMap { number(address.dropFirst($0).prefix(8))?.bigEndian }
        guard let port = number(port).flatMap({ UInt16(exactly: $0) }) else { return nil }
        if words.count == 1 { return IPEndpoint(IPAddress(ipv4: words[0]), port: port) }
        guard words.count == 4 else { return nil }
        func half(_ start: Int) -> UInt64 { UInt64(words[start]) << 32 | UInt64(words[start + 1]) }
        return IPEndpoint(IPAddress(ipv6High: half(0), low: half(2)).unmapped, port: port)
    }
}
