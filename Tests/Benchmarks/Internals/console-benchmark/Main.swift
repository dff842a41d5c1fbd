import BINAnalysis
import BINCapture

#if canImport(Darwin)
    import Darwin
#else
    import Glibc
#endif

/// Measures how fast the console opens a capture, shows another moment of it, and finds a phone.
@main
struct ConsoleBenchmark {
    static func main() throws {
        let path = "/tmp/console-benchmark-\(getpid()).pcap"
        defer { unlink(path) }
        try measureMoments(LongCapture(path, nodes: 3, refreshes: 1, bytes: 100_000_000))
        try measureSearches(LongCapture(path, nodes: 2, refreshes: 0, phones: 1_000_000))
    }

    private static func measureMoments(_ capture: LongCapture) throws {
        print("a capture of \(capture.bytes / 1_000_000) MB with \(capture.phones) phones on 3 nodes")
        var opened: CapturedCluster?
        let opening = try milliseconds { opened = try CapturedCluster([capture.path]) }
        guard let cluster = opened else { return }
        var read: CapturedData?
        let reading = milliseconds { read = CapturedData(of: cluster) }
        guard let states = read else { return }
        print("    opened in \(opening) ms; phones and calls follow after \(reading) ms")
        let first = cluster.period.lowerBound.nanosecondsSinceEpoch
        let step = (cluster.period.upperBound.nanosecondsSinceEpoch - first) / 41
        var pictures: [Double] = []
        var data: [Double] = []
        for number in 1...40 {
            // Jumps to and fro, so that no moment is close to the one before.
            let moment = CaptureTime(nanosecondsSinceEpoch: first + step * Int64(number * 17 % 41))
            pictures.append(milliseconds { _ = cluster.picture(at: moment) })
            data.append(milliseconds { _ = states.data(at: moment) })
        }
        report("another moment: nodes, links and findings", pictures)
        report("another moment: phones and calls", data)
        report(
            "the story of a phone",
            (0..<5).map { number in
                milliseconds { _ = cluster.story(of: .user("user\(number * 1000)")) }
            })
    }

    private static func measureSearches(_ capture: LongCapture) throws {
        print("\(capture.phones) phones")
        let cluster = try CapturedCluster([capture.path])
        var data = CapturedData(of: cluster).data(at: cluster.period.upperBound)
        data.nodes.removeFirst()
        var found = 0
        report(
            "a search by address",
            (0..<100).map { number in
                milliseconds { found += data.contacts(of: "user\(number * 9999)").count }
            })
        report(
            "a search by a part of an address",
            (0..<10).map { number in
                milliseconds {
                    found += data.contacts(containing: "SER\(999_999 - number)", after: nil, limit: 20).elements.count
                }
            })
        report(
            "a search in vain",
            (0..<10).map { _ in
                milliseconds { found += data.contacts(containing: "nobody", after: nil, limit: 20).elements.count }
            })
        report(
            "a search for an unknown address",
            (0..<10).map { _ in
                milliseconds { found += data.contacts(of: "nobody").count }
            })
        precondition(found == 110, "\(found)")
    }

    private static func report(_ name: String, _ milliseconds: [Double]) {
        let sorted = milliseconds.sorted()
        print("    \(name): \(sorted[sorted.count / 2]) ms, at most \(sorted[sorted.count - 1]) ms")
    }

    /// Returns the processor time of `body`, which is its duration on an idle machine.
    private static func milliseconds(_ body: () throws -> Void) rethrows -> Double {
        let before = processorTime()
        try body()
        return ((processorTime() - before) * 100_000).rounded() / 100
    }

    private static func processorTime() -> Double {
        var time = timespec()
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }
}
