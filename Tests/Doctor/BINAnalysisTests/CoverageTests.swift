import BINCapture
import BINMessages
import BINWire
import Foundation
import Testing

@testable import BINAnalysis

/// The Ethernet frames of a pcap file.
private struct Frames {
    struct Frame {
        var record: [UInt8]

        /// The last bytes of the IPv4 addresses, which are the node ids in these recordings.
        var source: UInt8 { record[16 + 29] }
        var destination: UInt8 { record[16 + 33] }
        var goesToServer: Bool { Int(record[16 + 36]) << 8 | Int(record[16 + 37]) == 5555 }
    }

    private let header: [UInt8]
    var all: [Frame] = []

    init(_ file: String) throws {
        let bytes = [UInt8](try Data(contentsOf: URL(fileURLWithPath: file)))
        header = Array(bytes[..<24])
        try #require(header[20] == 1)
        var offset = 24
        while offset < bytes.count {
            let end = offset + 16 + bytes[offset + 8..<offset + 12].reversed().reduce(0) { $0 << 8 | Int($1) }
            all.append(Frame(record: Array(bytes[offset..<end])))
            offset = end
        }
    }

    func read<Result>(_ body: (String) throws -> Result) throws -> Result {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try Data(header + all.flatMap(\.record)).write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        return try body(file.path)
    }
}

@Suite struct CoverageTests {
    private static let healthy =
        ["3", "join", "mixed", "restart"].map { FaultRecording(name: "healthy-\($0)").capture }
        + ["pipe", "tagged-calls", "sql-restart", "two-clusters"].map { situation("healthy-\($0)") }

    @Test(arguments: healthy.indices)
    func `removing frames, links or the beginning gives no warning`(index: Int) throws {
        let whole = try Frames(Self.healthy[index])
        for seed in 0..<UInt64(25) {
            var (frames, random) = (whole, SeededRandom(seed: seed))
            let some = try #require(frames.all.randomElement(using: &random))
            switch Int.random(in: 0..<8, using: &random) {
            case 0: frames.all.removeAll { ![$0.source, $0.destination].contains(some.source) }
            case 1: frames.all.removeAll { Set([$0.source, $0.destination]) == [some.source, some.destination] }
            case 2: frames.all.removeAll { $0.source != some.source }
            case 3: frames.all.removeAll { $0.destination != some.source }
            case 4: frames.all.removeAll { !$0.goesToServer }
            default: break
            }
            if Bool.random(using: &random) {
                frames.all.removeFirst(.random(in: 0...frames.all.count / 2, using: &random))
            }
            let share = try #require([0, 0.01, 0.03, 0.1].randomElement(using: &random))
            frames.all.removeAll { _ in Double.random(in: 0..<1, using: &random) < share }
            let findings = try frames.read { try Recording([$0]).observedCluster()?.findings() ?? [] }
            #expect(findings.filter { $0.severity > .notice }.map(\.summary) == [], "seed \(seed)")
        }
    }

    @Test func `a capture of one host says its scope, and calls no phone missing`() throws {
        var frames = try Frames(FaultRecording(name: "healthy-3").capture)
        frames.all.removeAll { $0.source != 1 && $0.destination != 1 }
        try frames.read { file in
            let cluster = try observed(file)
            #expect(cluster.scope.hasPrefix("No fault found on links 1–2 and 1–3 in "))
            #expect(cluster.scope.hasSuffix(" s. Link 2–3 was not recorded."))
            let doubts = cluster.doubts(about: CapabilityName.contacts, on: 3, at: cluster.end)
            #expect(doubts == ["the capture lacks link 2–3, so node 3 may have other records"])
            #expect(try CapturedCluster([file]).partlySeen == [2, 3])
            var captured = CapturedTopology(cluster: 1)
            try PacketAssembler.read(file, into: &captured)
            #expect(captured.topology.unobservedLinks == [NodePair(2, 3)])
        }
    }

    @Test func `a direction that a filter may hide is a limit, not a finding`() throws {
        // Two nodes on different ports, and a filter for one of them.
        var frames = try Frames(situation("disabled-node"))
        frames.all.removeAll { Set([$0.source, $0.destination]) != [1, 3] }
        let cluster = try frames.read(observed)
        #expect(cluster.findings() == [])
        #expect(cluster.scope.hasSuffix("no packet in the direction 3 → 1 for 20 s or more."))
    }

    @Test func `a capture of one direction says that links were not checked`() throws {
        var frames = try Frames(FaultRecording(name: "healthy-3").capture)
        frames.all.removeAll { !$0.goesToServer }
        #expect(try frames.read { try observed($0).scope }.hasSuffix("so links and syncs were not checked."))
    }

    @Test(arguments: ["healthy-mixed", "wrong-url"])
    func `requests are not called unanswered if only their direction was recorded`(name: String) throws {
        var frames = try Frames(FaultRecording(name: name).capture)
        frames.all.removeAll { $0.source != 1 }
        var observer = ClusterObserver()
        try frames.read { _ = try PacketAssembler.read($0, into: &observer) }
        let cluster = try #require(observer.observations())
        #expect(cluster.findings().map(\.summary) == [])
        #expect(cluster.scope.contains("Only one direction was recorded"))
    }
}
