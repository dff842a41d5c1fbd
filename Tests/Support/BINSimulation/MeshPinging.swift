import BINMessages
import BINWire

/// Estimates the traffic of OpenSIPS's own PINGs and how fast they detect failures, for comparison with gossip.
///
/// Every node pings every other one over TCP (Spec/clusterer.md, links). Links do not influence each other, so a sample
/// of them is enough.
package struct MeshPinging: Sendable {
    package var nodes = 1000
    package var seed: UInt64 = 1
    /// The fraction of TCP segments that are lost, from 0 to 1.
    package var loss = 0.0
    /// The number of simulated links, a sample of all links in the cluster.
    package var sample = 20_000
    /// The simulated time per link, in seconds.
    package var seconds = 60.0

    /// OpenSIPS's settings `ping_interval` and `ping_timeout`, in seconds, and the number of retries.
    private static let interval = 4.0
    private static let timeout = 1.0
    private static let retries = 3
    /// The timeout after which TCP sends a lost segment again, in seconds. It doubles with each further loss.
    private static let firstRetransmission = 0.2
    private static let roundTrip = 0.005
    private static let headers = 40

    package init() {}

    package struct Result: Sendable {
        package var bytesPerNodeSecond: Double
        package var detection: (median: Double, maximum: Double)
        /// The estimated number of links in the whole cluster that were wrongly reported as down in the simulated time.
        package var falsePositives: Double
    }

    /// The lengths of a PING and of a PONG, in bytes.
    package static var packetSizes: (ping: Int, pong: Int) {
        func size<Body: Message>(_ message: Body) -> Int where Body.Layout == ClustererLayout {
            var message = message
            var writer = PacketWriter()
            let name = Array("clusterer-internal".utf8)
            do throws(WireError) {
                try writer.begin(capability: name.span.bytes, type: 0, version: 1, framing: .v2_3)
                try message.encode(from: name.span.bytes, in: .cSync3, into: &writer)
                try writer.finish()
            } catch {
                return 0
            }
            return writer.copyBytes().count
        }
        return (size(Ping()), size(Pong()))
    }

    package func run() -> Result {
        var random = SeededRandom(seed: seed)
        let (ping, pong) = MeshPinging.packetSizes
        let perLink = Double(ping + pong + 2 * MeshPinging.headers) / MeshPinging.interval
        var detections: [Double] = []
        var falseDowns = 0
        for _ in 0..<sample {
            // Assumes a crash at a random time between two PINGs. The next PING and its retries then stay unanswered.
            let untilPing = MeshPinging.interval * random.part
            detections.append(untilPing + MeshPinging.timeout * (Double(MeshPinging.retries) + 1.5))
            var time = MeshPinging.interval * random.part
            while time < seconds {
                var failures = 0
                // A PONG that arrives in time ends the retries. Otherwise another PING is sent after the timeout.
                while failures <= MeshPinging.retries, !isAnswered(&random) { failures += 1 }
                if failures > MeshPinging.retries {
                    falseDowns += 1
                    break
                }
                time += MeshPinging.interval + Double(failures) * MeshPinging.timeout
            }
        }
        detections.sort()
        let links = Double(nodes) * Double(nodes - 1)
        return Result(
            bytesPerNodeSecond: perLink * Double(nodes - 1),
            detection: (detections[detections.count / 2], detections[detections.count - 1]),
            falsePositives: Double(falseDowns) / Double(sample) * links)
    }

    private func isAnswered(_ random: inout SeededRandom) -> Bool {
        var elapsed = MeshPinging.roundTrip
        for _ in 0..<2 {
            var pause = MeshPinging.firstRetransmission
            while random.happens(loss) {
                elapsed += pause
                pause *= 2
                if elapsed > MeshPinging.timeout { return false }
            }
        }
        return elapsed <= MeshPinging.timeout
    }
}

extension SeededRandom {
    /// A random number from 0 to 1, excluding 1.
    var part: Double {
        mutating get { Double(next() >> 11) * 0x1p-53 }
    }
}
