import GRPCCore
import GRPCNIOTransportHTTP2Posix

#if canImport(Darwin)
    import Darwin
#else
    import Glibc
#endif

/// The child processes of `message-benchmark`, with one client stream of grpc-swift: plaintext, and the default settings.
@main
struct GRPCPeer {
    static func main() async throws {
        // Ends a child whose messages or whose parent have gone.
        alarm(300)
        let words = CommandLine.arguments.dropFirst(2)
        let numbers = words.dropFirst().compactMap { Int($0) }
        switch (words.first, numbers.count) {
        case ("receive", 1): try await receive(count: numbers[0])
        case ("send", 3): try await send(to: numbers[0], count: numbers[1])
        default:
            print("grpc-peer does not run by itself; pass its path to message-benchmark")
            exit(2)
        }
    }

    private static func send(to port: Int, count: Int) async throws {
        let transport = try HTTP2ClientTransport.Posix(
            target: .ipv4(address: "127.0.0.1", port: port), transportSecurity: .plaintext)
        _ = try await withGRPCClient(transport: transport) { client in
            try await Tariffs.Client(wrapping: client).publish { writer in
                for number in 1...count {
                    var tariff = Tariff()
                    tariff.prefix = "49\(number)"
                    tariff.cents = Int64(number)
                    tariff.carriers = ["blue", "green"]
                    tariff.currency = "EUR"
                    try await writer.write(tariff)
                }
            }
        }
    }

    /// Prints its port. After `count` messages, prints how many were in their place. Runs until it is stopped.
    private static func receive(count: Int) async throws {
        let transport = HTTP2ServerTransport.Posix(
            address: .ipv4(host: "127.0.0.1", port: 0), transportSecurity: .plaintext)
        async let serving: Void = GRPCServer(transport: transport, services: [Receiver(count: count)]).serve()
        say(try await transport.listeningAddress.ipv4?.port ?? 0)
        try await serving
    }

    private struct Receiver: Tariffs.SimpleServiceProtocol {
        let count: Int

        func publish(request: RPCAsyncSequence<Tariff, any Error>, context: ServerContext) async throws -> Receipt {
            var (received, inPlace) = (0, 0)
            for try await tariff in request {
                received += 1
                if tariff.cents == received, tariff.carriers.count == 2 { inPlace += 1 }
                if received == count { say(inPlace) }
            }
            return Receipt()
        }
    }

    private static func say(_ number: Int) {
        print(number)
        fflush(nil)
    }
}
