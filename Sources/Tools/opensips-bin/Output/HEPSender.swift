import ArgumentParser
import BINCapture
import BINFormats
import BINMessages
import BINWire
import LibC

/// The address of a Homer server, such as `udp:10.0.0.5:9060`.
struct HEPAddress: ExpressibleByArgument {
    private let address: HostAndPort

    init?(argument text: String) {
        guard text.lowercased().hasPrefix("udp:"),
            let address = try? HostAndPort(parsing: String(text.dropFirst(4)), defaultPort: 9060)
        else { return nil }
        self.address = address
    }

    /// Opens a socket to the server.
    func open() throws -> HEPSender {
        var hints = addrinfo()
        hints.ai_socktype = CInt(SOCK_DGRAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        let status = getaddrinfo(address.host, "\(address.port)", &hints, &list)
        defer { if let list { freeaddrinfo(list) } }
        guard status == 0, let found = list?.pointee else {
            throw CommandFailure("cannot find \(address.host): \(String(cString: gai_strerror(status)))")
        }
        let socket = socket(found.ai_family, CInt(SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue), 0)
        guard socket >= 0, connect(socket, found.ai_addr, found.ai_addrlen) == 0 else {
            throw CommandFailure("cannot send to udp:\(address): \(SystemError.last)")
        }
        return HEPSender(socket: socket)
    }
}

/// Sends packets to Homer, as the JSON that `inspect --json` prints.
final class HEPSender: Sendable {
    private let socket: CInt

    fileprivate init(socket: CInt) { self.socket = socket }

    deinit { close(socket) }

    /// Sends a packet. A packet that the system cannot send at once is lost, because Homer only observes.
    func send(_ bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription, from origin: PacketOrigin) {
        let text = OutputBuffer(descriptor: -1, flushThreshold: 1024)
        PacketJSON(text).packet(bytes, header, description, from: origin)
        text.truncate(to: text.count - 1)
        let id = description.correlationID(in: bytes)
        let packet = HEPPacket(text.bytes, from: origin, correlationID: id).bytes
        _ = write(socket, packet, packet.count)
    }
}

extension PacketDescription {
    /// Returns the id under which Homer files a packet: its Call-ID, otherwise its address of record, otherwise its cluster.
    fileprivate func correlationID(in bytes: RawSpan) -> String {
        if let name = onlyText("callid", in: bytes) ?? onlyText("aor", in: bytes) { return name }
        guard case .node(let cluster, _) = sender else { return "bin-cluster" }
        return "bin-cluster-\(cluster)"
    }

    /// Returns the text of a field; nil if the packet lacks the field or, like a sync, has several values for it.
    private func onlyText(_ name: String, in bytes: RawSpan) -> String? {
        var texts: Set<String> = []
        for node in nodes where node.kind == .text && node.name.description == name {
            if let text = node.text.string(in: bytes), !text.isEmpty { texts.insert(text) }
            if texts.count > 1 { return nil }
        }
        return texts.first
    }
}
