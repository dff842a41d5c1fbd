import BINCapture
import BINWire
import Foundation
import Phrases
import TestSupport
import Testing

@testable import BINAnalysis

/// The captures of the corpus (`Tests/Corpus/README.md`).
enum Corpus {
    static let captures = Repository.path("Tests/Corpus/captures")

    /// The captures with notes on what their servers listed.
    static let listed: [String] = {
        let files = FileManager.default.enumerator(atPath: captures)?.compactMap { $0 as? String } ?? []
        return files.filter { $0.hasSuffix(".listings.json") }.map { String($0.dropLast(".listings.json".count)) }
            .sorted()
    }()
}

@Suite struct NodeRestartTests {
    private struct Listings: Decodable {
        struct Listing: Decodable {
            var time: Double
            var node: Int
            var started: Bool?
        }

        var listings: [Listing]
    }

    /// The time of the first packet of each node.
    private struct FirstPackets: PacketSink {
        let nodes: CaptureNodes
        var times: [CapturedNode: Double] = [:]

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            guard let node = nodes.node(at: origin.source.address), times[node] == nil else { return }
            times[node] = Double(origin.time.nanosecondsSinceEpoch) / 1e9
        }
    }

    @Test(arguments: Corpus.listed)
    func `restarts are detected, and nothing else is taken for one`(capture: String) throws {
        let recording = try Recording(["\(Corpus.captures)/\(capture).pcap"])
        let file = URL(fileURLWithPath: "\(Corpus.captures)/\(capture).listings.json")
        let listings = try JSONDecoder().decode(Listings.self, from: Data(contentsOf: file)).listings
        var first = FirstPackets(nodes: recording.nodes)
        try recording.read(into: &first)
        for node in recording.nodes.nodes {
            let number = node.isNumbered ? Int(node.id) : Int(node.id & 0xFF)
            let starts = listings.filter {
                $0.started == true && $0.node == number && $0.time > first.times[node] ?? .infinity
            }
            let restarts = recording.nodes.restarts(of: node).map { Double($0.nanosecondsSinceEpoch) / 1e9 }
            #expect(restarts.count == starts.count, "node \(node.name): \(restarts)")
            // The listings note a start up to 0.1 s too early.
            for (end, start) in zip(restarts, starts) { #expect(end < start.time + 0.1) }
        }
    }

    @Test(
        arguments: [
            // Node, connection and time in milliseconds of each closure, and the restarted nodes. Nodes 1 and 2 have
            // two connections, 2 and 3 have one.
            ([("2", 0, 0), ("2", 1, 5), ("2", 2, 9)], ["2"]), ([("2", 0, 0), ("2", 1, 5)], []),
            ([("1", 0, 0), ("2", 1, 5), ("2", 2, 9)], ["2"]), ([("1", 0, 0), ("1", 1, 5), ("2", 2, 9)], ["1"]),
            ([("2", 0, 0), ("2", 1, 900), ("2", 2, 1800)], []), ([("3", 2, 9)], []),
        ] as [([(String, Int, Int)], [String])])
    func `a node that closes all its connections at once was restarted`(ends: [(String, Int, Int)], restarted: [String])
        throws
    {
        func endpoint(_ node: String, _ port: UInt16) -> IPEndpoint { IPEndpoint("10.0.0.\(node):\(port)")! }
        let connections = [
            (endpoint("1", 4000), endpoint("2", 5555)), (endpoint("2", 4001), endpoint("1", 5555)),
            (endpoint("2", 4002), endpoint("3", 5555)),
        ]
        func origin(_ source: IPEndpoint, _ destination: IPEndpoint, _ milliseconds: Int) -> PacketOrigin {
            PacketOrigin(
                time: CaptureTime(nanosecondsSinceEpoch: Int64(milliseconds + 10_000) * 1_000_000), transport: .tcp,
                source: source,
                destination: destination)
        }
        var restarts = NodeRestarts()
        for (one, other) in connections { restarts.notePacket(origin(one, other, -100)) }
        for (node, index, time) in ends {
            let (one, other) = connections[index]
            let isOne = one.description.hasPrefix("10.0.0.\(node):")
            restarts.noteEnd(isOne ? origin(one, other, time) : origin(other, one, time))
            // The peer closes its side.
            restarts.noteEnd(isOne ? origin(other, one, time + 1) : origin(one, other, time + 1))
        }
        for node in ["1", "2", "3"] {
            #expect(restarts.restarts(at: endpoint(node, 1).address).isEmpty, "not started again")
        }
        restarts.notePacket(origin(endpoint("2", 4100), endpoint("1", 5555), 60_000))
        for node in ["1", "2", "3"] {
            #expect(
                restarts.restarts(at: endpoint(node, 1).address).count == (restarted.contains(node) ? 1 : 0), "\(node)")
        }
    }
}
