import Foundation
import Testing

/// The option `--hep`, which sends packets to Homer.
@Suite struct HomerTests {
    @Test func `packets arrive with the Call-ID of the registration, or else with their user or cluster`() async throws
    {
        let homer = try #require(DatagramReceiver())
        let capture = "\(Tool.captures)/4.0.1/usrloc.pcap"
        let result = try await Tool.run([
            "inspect", capture, "--json", "--filter", "message=contact-*||message=sync-*||message=aor-*", "--hep",
            "udp:127.0.0.1:\(homer.port)",
        ])
        let packets = homer.received().map(chunks)
        #expect(packets.count == result.lines.count)
        // Each payload is the line that the command prints.
        #expect(packets.map { String(decoding: $0[15] ?? [], as: UTF8.self) } == result.lines.map(String.init))
        for packet in packets {
            let text = String(decoding: packet[15] ?? [], as: UTF8.self)
            let callIDs = Set(text.matches(of: /"callid":"([^"]+)"/).map { String($0.1) })
            let correlation = packet[17].map { String(decoding: $0, as: UTF8.self) }
            let aors = Set(text.matches(of: /"aor":"([^"]+)"/).map { String($0.1) })
            #expect(correlation == ([callIDs, aors].first { $0.count == 1 }?.first ?? "bin-cluster-1"))
        }
        for id in ["c-alice", "alice", "bin-cluster-1"] { #expect(packets.contains { $0[17] == Array(id.utf8) }) }
    }

    @Test func `an address without its transport is refused`() async throws {
        let result = try await Tool.run(["inspect", "x.pcap", "--hep", "127.0.0.1:9060"])
        #expect(result.status == 2)
        #expect(result.errors.contains("--hep"))
    }

    /// Splits a packet into its parts, by their type.
    private func chunks(_ packet: [UInt8]) -> [Int: [UInt8]] {
        #expect(packet.starts(with: Array("HEP3".utf8)))
        var (chunks, rest) = ([Int: [UInt8]](), packet.dropFirst(6))
        while rest.count >= 6 {
            let header = Array(rest.prefix(6)).map { Int($0) }
            let length = header[4] << 8 | header[5]
            chunks[header[2] << 8 | header[3]] = Array(rest.prefix(length).dropFirst(6))
            rest = rest.dropFirst(max(length, 6))
        }
        return chunks
    }
}

/// A UDP socket on the loopback interface.
private final class DatagramReceiver {
    let port: UInt16
    private let descriptor: Int32

    init?() {
        descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let descriptor = descriptor
        let isBound = withUnsafeMutablePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, size) == 0 && getsockname(descriptor, $0, &size) == 0
            }
        }
        port = UInt16(bigEndian: address.sin_port)
        guard isBound else { return nil }
    }

    deinit { close(descriptor) }

    /// Returns the datagrams that have arrived.
    func received() -> [[UInt8]] {
        var datagrams: [[UInt8]] = []
        var buffer = [UInt8](repeating: 0, count: 65_536)
        while case let count = recv(descriptor, &buffer, buffer.count, Int32(MSG_DONTWAIT)), count >= 0 {
            datagrams.append(Array(buffer[..<count]))
        }
        return datagrams
    }
}
