import BINToolkit
import Measuring

#if canImport(Darwin)
    import Darwin
#else
    import Glibc
#endif

/// The two child processes, written like the programs of Guides/packets.md. `grpc-peer` has the same roles.
enum Roles {
    static func run(_ words: ArraySlice<String>) async throws {
        // Ends a child whose messages or whose parent have gone.
        alarm(300)
        let numbers = words.dropFirst().compactMap { Int($0) }
        switch (words.first, numbers.count) {
        case ("receive", 1): try await receive(count: numbers[0])
        case ("send", 3): try await send(to: numbers[0], count: numbers[1], Variant.all[numbers[2]])
        default: throw ChildProcess.Failure(description: "no such role: \(words.joined(separator: " "))")
        }
    }

    private static func send(to port: Int, count: Int, _ variant: Variant) async throws {
        var sender = try PacketSender(to: "tcp:127.0.0.1:\(port)")
        variant.configure(&sender)
        try await sender.withConnection { connection in
            for number in 1...count {
                var tariff = Tariff()
                tariff.prefix = "49\(number)"
                tariff.cents = number
                tariff.carriers = ["blue", "green"]
                try await connection.send(tariff)
            }
        }
    }

    /// Prints its port. After `count` messages, prints how many were in their place. Runs until it is stopped.
    private static func receive(count: Int) async throws {
        var configuration = PacketListener.Configuration()
        configuration.logger.logLevel = .warning
        let listener = try await PacketListener(on: "tcp:127.0.0.1:0", configuration: configuration)
        say(listener.endpoint.port)
        var (received, inPlace) = (0, 0)
        try await listener.receive { packet in
            guard let tariff = try Tariff(packet: packet) else { return }
            received += 1
            if tariff.cents == received, tariff.carriers.count == 2 { inPlace += 1 }
            if received == count { say(inPlace) }
        }
    }

    private static func say(_ number: Int) {
        print(number)
        fflush(nil)
    }
}
