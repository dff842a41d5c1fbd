import BINCapture
import BINWire
import Foundation
import TestSupport

/// Changes to the recordings of faults in `Tests/Corpus`. Random bytes would never form the traffic of a cluster, and whole
/// captures would make a large corpus.
///
/// An input has the hash of the recording's name in four bytes. Each further eight bytes are one change.
struct EditedRecordings: FuzzInputs {
    private struct Frame {
        var bytes: [UInt8]
        var nanoseconds: Int64
    }

    private struct Original {
        let key: UInt32
        var linkType = LinkType.ethernet
        var frames: [Frame] = []
        var user = ""
    }

    /// Larger files would slow the fuzzer down.
    private static let largestFile = 110_000

    private static let originals: [Original] = ["faults", "situations"].flatMap { folder in
        let root = Repository.path("Tests/Corpus/\(folder)")
        let names = FileManager.default.subpaths(atPath: root) ?? []
        return names.filter { $0.hasSuffix(".pcap") }.sorted().compactMap { name -> Original? in
            guard let file = FileManager.default.contents(atPath: "\(root)/\(name)"), file.count <= largestFile,
                var reader = try? CaptureFileReader(ByteInput(bytes: Array(file)))
            else { return nil }
            var original = Original(key: FNVHash.hash32(name.utf8))
            while let frame = try? reader.next() {
                original.linkType = frame.linkType
                original.frames.append(
                    Frame(bytes: reader.bytes(of: frame).array, nanoseconds: frame.time.nanosecondsSinceEpoch))
            }
            let afterScheme = file.firstRange(of: "sip:".utf8).map { file[$0.upperBound...] } ?? Data()
            original.user = String(decoding: afterScheme.prefix { $0 != UInt8(ascii: "@") }.prefix(20), as: UTF8.self)
            return original
        }
    }

    private static func original(_ key: UInt32) -> Original {
        originals.first { $0.key == key } ?? originals[Int(key) % originals.count]
    }

    /// Returns the name of a user that the recording of an input probably mentions.
    static func user(in input: RawSpan) -> String { original(InputReader.number(input.array)).user }

    /// Returns the capture file that an input describes.
    static func capture(_ input: RawSpan) -> [UInt8] {
        var reader = InputReader(input)
        let original = original(reader.number32())
        var frames = original.frames
        while !reader.isAtEnd, !frames.isEmpty { change(&frames, &reader) }
        var options = CaptureFileWriter.Options()
        options.linkType = original.linkType
        var writer = CaptureFileWriter(options)
        for frame in frames {
            writer.append(
                frame: frame.bytes.span.bytes, originalLength: frame.bytes.count,
                at: CaptureTime(nanosecondsSinceEpoch: frame.nanoseconds))
        }
        return writer.takeBytes()
    }

    private static func change(_ frames: inout [Frame], _ reader: inout InputReader) {
        let kind = reader.byte()
        let first = reader.number16() % frames.count
        let range = first..<min(frames.count, first + 1 + 2 * Int(reader.byte()))
        let offset = reader.number16()
        let value = reader.number16()
        switch kind % 8 {
        case 0: frames.removeSubrange(range)
        case 1: frames = Array(frames[range])
        case 2: frames.insert(contentsOf: frames[range].prefix(50), at: offset % frames.count)
        case 3:
            let shift = Int64(Int16(truncatingIfNeeded: value)) << (20 + offset % 26)
            for index in first..<frames.count { frames[index].nanoseconds += shift }
        case 4:
            // Silences one direction of a connection, whose frames have the same addresses and ports.
            let flow = frames[first].bytes.dropFirst(26).prefix(12)
            frames.replaceSubrange(
                first..., with: frames[first...].filter { $0.bytes.dropFirst(26).prefix(12) != flow })
        default:
            // Changes one frame, or all later frames of its length, which mostly have the same message.
            let length = frames[first].bytes.count
            let numbers: [Int32] = [Int32(value >> 8), .max, .min, -1]
            var bytes: [UInt8] = value & 4 == 0 ? [UInt8(value >> 8)] : []
            if bytes.isEmpty { bytes.append(littleEndian: UInt32(bitPattern: numbers[value & 3])) }
            guard length > bytes.count else { return }
            let start = length - bytes.count - offset % (length - bytes.count)
            for index in first..<(kind % 8 == 5 ? first + 1 : frames.count) where frames[index].bytes.count == length {
                frames[index].bytes.replaceSubrange(start..<(start + bytes.count), with: bytes)
            }
        }
    }

    func generate(_ random: inout SeededRandom) -> [UInt8] {
        var input: [UInt8] = []
        input.append(littleEndian: Self.originals[random.below(Self.originals.count)].key)
        return input + random.bytes(random.oneIn(2) ? 0 : 8 + random.below(8))
    }

    func mutate(_ input: [UInt8], _ random: inout SeededRandom, plain: ([UInt8]) -> [UInt8]) -> [UInt8] {
        switch random.below(8) {
        case 0: generate(&random)
        case 1...4: input + random.bytes(8)
        default: input.prefix(4) + plain(Array(input.dropFirst(4)))
        }
    }

    func seeds(of packet: [UInt8], _ origin: SeedOrigin) -> [[UInt8]] { [] }
}
