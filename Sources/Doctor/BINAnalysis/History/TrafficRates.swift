package import BINCapture
package import BINWire

/// The number of packets of each capability over time.
///
/// All intervals have the same length. It doubles when there are too many of them.
package struct TrafficRates: PacketSink, Sendable {
    /// The beginning of the first interval; nil before the first packet.
    package private(set) var start: CaptureTime?
    /// The length of an interval in nanoseconds.
    package private(set) var interval: Int64 = 10_000_000
    /// The number of packets in each interval, by capability. Later intervals without packets can be missing.
    package private(set) var packets: [String: [Int]] = [:]
    private var lastName: (bytes: [UInt8], name: String) = ([], "")

    private static let intervalLimit = 256
    private static let nameLimit = 32
    /// The seconds before and after a moment that count for its rate. Servers send PINGs every 4 seconds.
    private static let reach = 10.0...30.0

    package init() {}

    package mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        start = start ?? origin.time
        let time = elapsed(until: origin.time)
        while time / interval >= TrafficRates.intervalLimit { merge() }
        let index = Int(time / interval)
        let name = name(of: bytes.extracting(Int(header.capability.offset)..<header.typeOffset))
        let count = packets[name]?.count ?? 0
        if count <= index {
            packets[name, default: []].append(contentsOf: repeatElement(0, count: index + 1 - count))
        }
        packets[name]?[index] += 1
    }

    /// Returns the rates with intervals that reach to `end`, so that silence at the end counts.
    package func extended(to end: CaptureTime) -> TrafficRates {
        var rates = self
        while elapsed(until: end) / rates.interval >= TrafficRates.intervalLimit { rates.merge() }
        return rates
    }

    /// Returns the packets per second around each interval up to `end`.
    ///
    /// Packets come in bursts, so a single interval says little. The rate is a mean whose weights fall with the distance.
    package func perSecond(of capability: String, until end: CaptureTime) -> [Double] {
        let counts = packets[capability] ?? []
        let span = Double(elapsed(until: end)) / Double(interval)
        let count = max(counts.count, min(TrafficRates.intervalLimit, Int(span.rounded(.up))))
        let seconds = Double(interval) / 1e9
        // The last interval has not ended yet.
        let lastLength = min(1, max(0, span - Double(count - 1)))
        // Longer intervals tell the time of a burst less exactly, so more seconds are needed.
        let wanted = min(TrafficRates.reach.upperBound, max(TrafficRates.reach.lowerBound, 16 * seconds))
        let reach = max(2, min(Int(wanted / seconds), count / 3))
        return (0..<count).map { index in
            // At both ends, the window moves inwards instead of becoming shorter.
            let centre = max(min(index, count - reach), min(reach - 1, count / 2))
            var (sum, time) = (0.0, 0.0)
            for other in max(0, centre - reach + 1)..<min(count, centre + reach) {
                let distance = Double(other - centre) / Double(reach)
                let weight = (1 - distance * distance) * (1 - distance * distance)
                sum += weight * Double(other < counts.count ? counts[other] : 0)
                time += weight * seconds * (other == count - 1 ? lastLength : 1)
            }
            return sum / max(time, seconds)
        }
    }

    private func elapsed(until time: CaptureTime) -> Int64 {
        max(0, time.nanosecondsSinceEpoch &- (start ?? time).nanosecondsSinceEpoch)
    }

    private mutating func name(of capability: RawSpan) -> String {
        if !capability.isEqual(lastName.bytes) {
            let bytes = capability.array
            let name = String(decoding: bytes, as: UTF8.self)
            lastName = (bytes, packets[name] != nil || packets.count < TrafficRates.nameLimit ? name : "others")
        }
        return lastName.name
    }

    /// Joins each two intervals.
    private mutating func merge() {
        interval *= 2
        for (name, counts) in packets {
            packets[name] = stride(from: 0, to: counts.count, by: 2).map { index in
                counts[index] + (index + 1 < counts.count ? counts[index + 1] : 0)
            }
        }
    }
}
