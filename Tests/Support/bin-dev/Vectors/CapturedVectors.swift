import BINCapture
import BINMessages
import BINWire
import Foundation

/// Test vectors from recorded packets of at most 1,300 bytes, at most two for each message and layout.
struct CapturedVectors {
    /// The vectors of each subject, in the order of ``VectorSubject/all``.
    private(set) var vectors: [[Vector]]

    /// Reads the captures `directory/RELEASE/SCENARIO.pcap`. Captures of clusters with several releases are left out.
    init(directory: String) throws {
        vectors = Array(repeating: [], count: VectorSubject.all.count)
        let manager = FileManager.default
        for folder in try manager.contentsOfDirectory(atPath: directory).sorted() {
            guard let release = Release(folder) else { continue }
            let files = try manager.contentsOfDirectory(atPath: "\(directory)/\(folder)").sorted()
            for file in files where file.hasSuffix(".pcap") && !file.contains("mixed") {
                var collector = Collector()
                try PacketAssembler.read("\(directory)/\(folder)/\(file)", into: &collector)
                for packet in collector.packets { take(packet, release, "\(folder)/\(file.dropLast(5))") }
            }
        }
    }

    private mutating func take(_ packet: Collector.Packet, _ release: Release, _ scenario: String) {
        guard packet.bytes.count <= 1300 else { return }
        var interpreter = Interpreter(release: release)
        var description = PacketDescription()
        interpreter.interpret(
            packet.bytes.span.bytes, packet.header, from: .unspecified, into: &description)
        guard !description.hasFailure, let candidate = description.candidate else { return }
        let chunk = description.chunkCandidate
        let place = VectorSubject.all.firstIndex { $0.isAbout(chunk ?? candidate, chunk == nil ? nil : candidate) }
        guard let place, vectors[place].count < 2 else { return }
        let subject = VectorSubject.all[place]
        guard subject.releases.contains(release), !vectors[place].contains(where: { $0.release == release }) else {
            return
        }
        let vector = subject.reading(
            "captured/\(scenario)", "recorded between servers of \(release), scenario \(scenario)", [.realTraffic],
            packet.bytes, release: release)
        if let vector { vectors[place].append(vector) }
    }

    private struct Collector: PacketSink {
        struct Packet {
            var bytes: [UInt8]
            var header: PacketHeader
        }

        var packets: [Packet] = []

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            packets.append(Packet(bytes: bytes.array, header: header))
        }
    }
}
