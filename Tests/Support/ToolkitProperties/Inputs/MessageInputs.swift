package import BINMessages
package import BINWire
import TestSupport

/// A message in one layout: four bytes that identify the layout, and the body without header and trailer.
package struct MessageInputs: FuzzInputs {
    package var kind: String? { "message" }

    /// Every layout of every message, including sync chunks.
    package static let candidates: [MessageCandidate] = Catalogue.declared.capabilities.flatMap(\.families).flatMap(
        \.candidates)

    /// The keys that identify the layouts, in the order of ``candidates``. They are hashes of names, so stored inputs
    /// keep their meaning when messages are added.
    package static let keys: [UInt32] = candidates.map { candidate in
        let names =
            "\(candidate.identity.capability)/\(candidate.name)/\(candidate.framing)/\(candidate.layouts[0].name)"
        return FNVHash.hash32(names.utf8)
    }

    private static let places = Dictionary(zip(keys, keys.indices)) { first, _ in first }

    /// Returns the index of a layout in ``candidates``. Unknown keys are distributed among all layouts, so that the
    /// fuzzer finds each of them.
    package static func place(of key: UInt32) -> Int { places[key] ?? Int(key % UInt32(candidates.count)) }

    package func generate(_ random: inout SeededRandom) -> [UInt8] {
        let place = random.below(Self.candidates.count)
        return Self.input(place, Self.body(of: Self.candidates[place], &random))
    }

    package func mutate(_ input: [UInt8], _ random: inout SeededRandom, plain: ([UInt8]) -> [UInt8]) -> [UInt8] {
        guard input.count > 4, !random.oneIn(40) else { return generate(&random) }
        let body = Array(input[4...])
        let place = Self.place(of: InputReader.number(input))
        let candidate = Self.candidates[place]
        switch random.below(8) {
        case 0: return Self.input(random.below(Self.candidates.count), body)
        case 1...4:
            var nodes: [FieldNode] = []
            _ = candidate.describe(body.span.bytes, 0..<body.count, &nodes)
            let prefix = candidate.framing.textLengthSize
            return Self.input(place, FieldMutation(bytes: body, nodes: nodes, prefix: prefix).mutated(&random))
        default: return Self.input(place, plain(body))
        }
    }

    package func seeds(of packet: [UInt8], _ origin: SeedOrigin) -> [[UInt8]] {
        origin.bodies(of: packet).map { Self.input($0.place, $0.body) }
    }

    package static func input(_ place: Int, _ body: [UInt8]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(littleEndian: keys[place])
        return bytes + body
    }

    /// Returns the body of a message with generated values.
    package static func body(
        of candidate: MessageCandidate, choices: [String: Filler.Choice] = [:], _ random: inout SeededRandom
    ) -> [UInt8] {
        let strategies = Filler.Strategy.allCases
        var filler = Filler(
            strategies[random.below(strategies.count)], seed: random.next() % 4096, fields: candidate.fields,
            choices: choices)
        var writer = PacketWriter()
        do throws(WireError) {
            try writer.begin(capability: Array("x".utf8).span.bytes, type: 0, version: 0, framing: candidate.framing)
            let start = writer.offset
            try candidate.fill(&filler, &writer)
            try writer.finish()
            return Array(writer.copyBytes()[start...])
        } catch {
            return []
        }
    }
}

extension InputReader {
    /// Returns the number at the beginning of `bytes`.
    package static func number(_ bytes: [UInt8]) -> UInt32 {
        var reader = InputReader(bytes.span.bytes)
        return reader.number32()
    }
}
