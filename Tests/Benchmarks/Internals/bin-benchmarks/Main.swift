import BINWire
import Measuring

#if canImport(Darwin)
    import Darwin
#else
    import Glibc
#endif

@main
struct Benchmarks {
    static func main() async {
        do {
            switch CommandLine.arguments.dropFirst().first {
            case "child": try await TransportRoles.run(CommandLine.arguments.dropFirst(2))
            case "transport": try TransportBenchmark().run()
            case "tcp": try TransportBenchmark().runTCP()
            case "udp": try TransportBenchmark().runBothSidesOfUDP()
            case "compressed": try TransportBenchmark().runCompressed()
            case "inspect" where CommandLine.arguments.count == 3:
                try inspect(with: CommandLine.arguments[2], ContactPacket())
            default: try measure()
            }
        } catch {
            let sentence = "bin-benchmarks: \(error)\n"
            _ = sentence.withCString { write(2, $0, strlen($0)) }
            exit(1)
        }
    }

    private static func measure() throws {
        let packet = try ContactPacket()
        let splitting = SplitBenchmark(packet: packet.bytes)
        print("split a TCP stream into packets\n    \(decimals(splitting.gigabytesPerSecond)) GB/s")
        try CompressionBenchmark().run()
        try TransportBenchmark().run()
        let cluster = try ClusterBenchmark()
        print(
            """
            a member of a cluster of 24, per module packet of 341 bytes
                \(decimals(cluster.receiving)) ns to check and deliver
                \(decimals(cluster.broadcasting)) ns to send to one node, including the copy
            """)
        guard CommandLine.arguments.count > 1 else { return }
        try inspect(with: CommandLine.arguments[1], packet)
    }

    /// - Parameter tool: the path of `opensips-bin`.
    private static func inspect(with tool: String, _ packet: ContactPacket) throws {
        let inspecting = try InspectBenchmark(tool: tool, packet: packet, size: 100_000_000)
        print(
            """
            inspect --json of a capture of \(decimals(inspecting.megabytes)) MB
                \(decimals(inspecting.megabytes / inspecting.seconds)) MB/s, \
            \(decimals(inspecting.megabytes / inspecting.processorSeconds)) MB/s of processor time
                ratio  \(decimals(inspecting.seconds / inspecting.secondsInC)) to plain C that only decodes the packets
                \(decimals(inspecting.peakMegabytes)) MB of memory at most
            """)
        note("inspect --json, and only decode the packets in C", inspecting.seconds / inspecting.secondsInC)
    }
}
