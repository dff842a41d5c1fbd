import BINTransport
import BINWire
import LibC
import Logging

/// A consumer for tests that kill it.
///
/// `ConsumerVictim PORT FILE PAUSE` appends -1 to the file when it listens, and then the second integer of each packet. After
/// each packet, it sleeps for PAUSE microseconds. It exits inside a packet whose integer is the highest.
@main
struct ConsumerVictim {
    static func main() async throws {
        let words = CommandLine.arguments
        guard words.count == 4, let pause = Int(words[3]) else { exit(2) }
        // The sockets of other tests must end when these tests close them.
        for descriptor in 3..<CInt(min(sysconf(CInt(_SC_OPEN_MAX)), 65536)) where fcntl(descriptor, F_GETFD) == 0 {
            close(descriptor)
        }
        var configuration = PacketListener.Configuration()
        configuration.logger.logLevel = .error
        let listener = try await PacketListener(on: "tcp:127.0.0.1:\(words[1])", configuration: configuration)
        let file = open(words[2], O_WRONLY | O_APPEND | O_CREAT, 0o600)
        guard write(file, [UInt8](repeating: 0xFF, count: 4), 4) == 4 else { exit(1) }
        try await listener.receive { packet in
            let start = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3).bodyOffset + 4
            guard write(file, Array(packet[start..<(start + 4)]), 4) == 4 else { exit(1) }
            if packet[start..<(start + 4)] == [0xFF, 0xFF, 0xFF, 0x7F] { _exit(0) }
            if pause > 0 { try await Task.sleep(for: .microseconds(pause)) }
        }
    }
}
