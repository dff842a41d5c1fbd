import BINCapture
import BINWire
import CReference
import Measuring

#if canImport(Darwin)
    import Darwin
#else
    import Glibc
#endif

/// The size of a capture, and the time and memory that `inspect --json` needs for it.
struct InspectBenchmark {
    let megabytes: Double
    let seconds: Double
    let processorSeconds: Double
    /// The time in which plain C decodes the same packets, without reading a file or printing.
    let secondsInC: Double
    let peakMegabytes: Double

    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    /// Fills a capture of `size` bytes with copies of `packet`, and reads it with `tool`, the path of `opensips-bin`.
    init(tool: String, packet: ContactPacket, size: Int) throws {
        let path = "/tmp/opensips-bin-benchmark-\(getpid()).pcap"
        defer { unlink(path) }
        let capture = try InspectBenchmark.writeCapture(path, packet.bytes, size)
        megabytes = Double(capture.bytes) / 1e6
        var best = Run(seconds: .infinity, processorSeconds: .infinity, peakMegabytes: 0)
        var inC = Double.infinity
        for _ in 0..<5 {
            let run = try InspectBenchmark.run(tool, path)
            if run.seconds < best.seconds { best = run }
            let duration = ContinuousClock().measure { _ = packet.bytes.inC(c_decode_rounds)(capture.packets) }
            inC = min(inC, duration / .seconds(1))
        }
        seconds = best.seconds
        processorSeconds = best.processorSeconds
        peakMegabytes = best.peakMegabytes
        secondsInC = inC
    }

    private struct Run {
        var seconds: Double
        var processorSeconds: Double
        var peakMegabytes: Double
    }

    private static func writeCapture(
        _ path: String, _ packet: [UInt8], _ size: Int
    ) throws -> (bytes: Int, packets: Int) {
        guard let file = fopen(path, "w") else { throw Failure(description: "\(path) cannot be written") }
        defer { fclose(file) }
        var writer = CaptureFileWriter()
        var written = 0
        var count: Int64 = 0
        while written < size {
            let origin = PacketOrigin(
                time: CaptureTime(nanosecondsSinceEpoch: 1_800_000_000_000_000_000 + count * 10_000), transport: .tcp,
                source: IPEndpoint(IPAddress(127, 0, 0, UInt8(1 + count % 8)), port: 40_000),
                destination: IPEndpoint(IPAddress(127, 0, 1, 1), port: 5555))
            try writer.append(packet.span.bytes, from: origin)
            count += 1
            if count % 1000 == 0 {
                let bytes = writer.takeBytes()
                fwrite(bytes, 1, bytes.count, file)
                written += bytes.count
            }
        }
        return (written, Int(count))
    }

    private static func run(_ tool: String, _ path: String) throws -> Run {
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        posix_spawn_file_actions_addopen(&actions, 1, "/dev/null", O_WRONLY, 0)
        let words: [String] = [tool, "inspect", "--json", path]
        var arguments: [UnsafeMutablePointer<CChar>?] = []
        for word in words { arguments.append(strdup(word)) }
        arguments.append(nil)
        defer { for argument in arguments { free(argument) } }
        var process: pid_t = 0
        let began = ContinuousClock.now
        guard posix_spawn(&process, tool, &actions, nil, arguments, environ) == 0 else {
            throw Failure(description: "\(tool) cannot be started")
        }
        var status: CInt = 0
        var usage = rusage()
        guard wait4(process, &status, 0, &usage) == process, status == 0 else {
            throw Failure(description: "\(tool) ended with status \(status)")
        }
        let user = Double(usage.ru_utime.tv_sec) + Double(usage.ru_utime.tv_usec) / 1e6
        let system = Double(usage.ru_stime.tv_sec) + Double(usage.ru_stime.tv_usec) / 1e6
        return Run(
            seconds: (ContinuousClock.now - began) / .seconds(1), processorSeconds: user + system,
            peakMegabytes: Double(usage.ru_maxrss) / 1000)
    }
}
