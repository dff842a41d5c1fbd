import BINTransport
import BINWire
import CReference
import Logging

/// The child processes that send or receive a compressed stream of ``VariedContacts``.
enum CompressedRoles {
    /// Returns the bytes on the wire, divided by those of the packets.
    static func send(to port: Int, count: UInt64) async throws -> Double {
        let (contacts, rounds) = (try VariedContacts(), Int(count / VariedContacts.count))
        var configuration = TCPClient.Configuration()
        configuration.logger.logLevel = .critical
        configuration.compression = .deflate
        let client = try TCPClient(BINEndpoint(host: "127.0.0.1", port: port), configuration: configuration)
        async let running: Void = client.run()
        for _ in 0..<rounds {
            for group in contacts.groups { try await client.send(group) }
        }
        client.shutdown()
        try await running
        return Double(client.counters.value(.bytesSent)) / Double(contacts.bytes.count * rounds)
    }

    static func sendInC(to port: UInt16, count: UInt64) throws -> CInt {
        let (packets, dictionary) = (try VariedContacts().bytes, DeflateDictionary.bin1.bytes)
        return c_deflate_send(
            packets, packets.count, count / VariedContacts.count, dictionary, CUnsignedInt(dictionary.count), port)
    }

    static func receiveInC(on socket: CInt, count: UInt64, _ result: UnsafeMutablePointer<c_received>) -> CInt {
        let dictionary = DeflateDictionary.bin1.bytes
        return c_inflate_receive(dictionary, CUnsignedInt(dictionary.count), socket, count, result)
    }
}
