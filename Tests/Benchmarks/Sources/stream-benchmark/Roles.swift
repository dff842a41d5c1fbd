import BINToolkit
import CReference
import Foundation
import Measuring

/// The child processes, written like the programs of Guides/packets.md. Receivers print their port first.
enum Roles {
    private struct Payload: CustomMessage {
        static let capability = "t"
        var bytes: [UInt8] = []

        mutating func fields(_ coder: inout FieldCoder) { coder.field("bytes", &bytes) }

        static func packet(of size: Int) throws -> [UInt8] {
            try Payload(bytes: Array(repeating: 7, count: size - Payload().packet().count)).packet()
        }
    }

    static func run(_ words: ArraySlice<String>) async throws {
        // Ends a child whose packets or whose parent have gone.
        alarm(300)
        let (role, numbers) = (words.first ?? "", words.dropFirst().compactMap { Int($0) })
        switch role {
        case "receive", "borrow": try await receive(numbers[0], borrowing: role == "borrow")
        case "send", "acknowledged", "arrays": try await send(role, to: numbers[0], numbers[1], size: numbers[2])
        case "echo": try await echo(numbers[0])
        case "ask": try await ask(numbers[0], numbers[1], size: numbers[2])
        case "thread-echo": try await SocketThread.run { try await echo(numbers[0]) }
        case "thread-ask": try await SocketThread.run { try await ask(numbers[0], numbers[1], size: numbers[2]) }
        case "c-echo":
            var (port, socket) = (UInt16(0), CInt(0))
            precondition(c_listen(CInt(SOCK_STREAM.rawValue), &port, &socket) == 0, "loopback must have a port")
            say(port)
            precondition(c_tcp_echo(socket) == 0, "each answer must leave")
        case "c-ask":
            var seconds = 0.0
            let error = c_tcp_ask(UInt16(numbers[0]), CInt(numbers[2]), UInt64(numbers[1]), &seconds)
            precondition(error == 0, "each answer must arrive")
            say(seconds)
        default: throw ChildProcess.Failure(description: "no such role: \(role)")
        }
    }

    private static func send(_ role: String, to port: Int, _ count: Int, size: Int) async throws {
        let packet = try Payload.packet(of: size)
        var sender = try PacketSender(to: "tcp:127.0.0.1:\(port)")
        sender.acknowledged = role == "acknowledged"
        try await sender.withConnection { connection in
            if role == "arrays" {
                let packets = Array(repeating: packet, count: 100)
                for _ in 0..<count / 100 { try await connection.send(packets) }
            } else {
                for _ in 0..<count { try await connection.send(packet) }
            }
        }
    }

    private static func receive(_ count: Int, borrowing: Bool) async throws {
        let listener = try await listen()
        var received = 0
        func note(_ size: Int) {
            if size > 0 { received += 1 }
            if received == count { listener.close() }
        }
        if borrowing {
            try await listener.receiveBorrowed { note($0.byteCount) }
        } else {
            try await listener.receive { note($0.count) }
        }
        say(received)
    }

    private static func echo(_ count: Int) async throws {
        let listener = try await listen()
        var answered = 0
        try await listener.receive { packet, connection in
            try await connection.send(packet)
            answered += 1
            if answered == count { listener.close() }
        }
    }

    private static func ask(_ port: Int, _ count: Int, size: Int) async throws {
        let packet = try Payload.packet(of: size)
        try await PacketSender(to: "tcp:127.0.0.1:\(port)").withConnection { connection in
            var replies = connection.replies.makeAsyncIterator()
            let start = ContinuousClock.now
            for _ in 0..<count {
                try await connection.send(packet)
                let reply = try await replies.next()
                precondition(reply == packet, "each answer must arrive")
            }
            say((.now - start) / .seconds(1))
        }
    }

    private static func listen() async throws -> PacketListener {
        var configuration = PacketListener.Configuration()
        configuration.logger.logLevel = .warning
        let listener = try await PacketListener(on: "tcp:127.0.0.1:0", configuration: configuration)
        say(listener.endpoint.port)
        return listener
    }

    private static func say(_ number: some Numeric) { FileHandle.standardOutput.write(Data("\(number)\n".utf8)) }
}
