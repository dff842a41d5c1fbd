import BINMessages
import BINWire
import TestSupport

extension FuzzProperty {
    /// Iterating over sync chunks moves forward, stays inside the packet and covers every byte. A sync packet with the
    /// chunks is described in order and written again with the same bytes.
    static let sync = FuzzProperty("sync", largestInput: 4096, inputs: ChunkInputs()) { input throws(Violation) in
        var reader = InputReader(input)
        let layout = ChunkInputs.layout(reader.number16())
        let body = reader.rest
        let chunks = SyncChunks(body, range: 0..<body.byteCount, isSized: true)
        var position = 0
        for content in chunks.contents {
            try require(content.lowerBound == position + 8, "the content begins at \(content.lowerBound)")
            position = content.upperBound
        }
        if let error = chunks.failure {
            try require(Int(error.offset) <= body.byteCount, "refused at \(error.offset)")
        } else {
            try require(position == body.byteCount, "the walk ended at \(position) of \(body.byteCount)")
        }
        let packet = layout.packet(body.array)
        guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { return }
        var interpreter = Interpreter()
        var description = PacketDescription()
        interpreter.interpret(packet.span.bytes, header, from: IPAddress(ipv6High: 0, low: 1), into: &description)
        guard description.failure == nil else { return }
        if layout.isSized {
            try require(chunks.failure == nil, "a sync packet whose chunks cannot be walked over was read")
        }
        try requireOrder(description.nodes, in: description.body, complete: true)
        var writer = PacketWriter()
        description.verify(packet.span.bytes, header, using: &writer)
        if let failure = description.failure { throw Violation("\(failure)") }
    }
}

/// Two bytes that select the sync packet and the capability, followed by the chunks.
struct ChunkInputs: FuzzInputs {
    /// The layout of a sync packet and of its chunks.
    struct Layout {
        let sync: MessageCandidate
        let chunk: MessageCandidate

        var isSized: Bool { sync.fields.last?.meaning == .chunks }

        func packet(_ chunks: [UInt8]) -> [UInt8] {
            var body: [UInt8] = []
            let name = Array(chunk.identity.capability.utf8)
            body.append(littleEndian: UInt16(truncatingIfNeeded: name.count))
            body += name
            if isSized { body.append(littleEndian: UInt32(UInt16(bitPattern: chunk.identity.version ?? 0))) }
            body += chunks
            for number in [1, 2, 1] as [UInt32] { body.append(littleEndian: number) }
            return PacketInputs.packet(sync.identity, .v2_3, body)
        }
    }

    private static let syncs = MessageInputs.candidates.filter {
        $0.fields.last?.meaning == .chunks || $0.fields.last?.meaning == .unsizedChunks
    }
    private static let chunks = MessageInputs.candidates.filter { $0.identity.type == nil }

    static func layout(_ number: Int) -> Layout {
        Layout(sync: syncs[number & 0xFF % syncs.count], chunk: chunks[number >> 8 % chunks.count])
    }

    func generate(_ random: inout SeededRandom) -> [UInt8] {
        let number = random.below(1 << 16)
        var input: [UInt8] = []
        input.append(littleEndian: UInt16(truncatingIfNeeded: number))
        let layout = Self.layout(number)
        for _ in 0..<random.below(4) {
            let content = MessageInputs.body(of: layout.chunk, &random)
            if layout.isSized { input.append(littleEndian: UInt32(content.count)) }
            input.append(littleEndian: UInt32(bitPattern: SyncChunks.marker))
            input += content
        }
        return input
    }

    func mutate(_ input: [UInt8], _ random: inout SeededRandom, plain: ([UInt8]) -> [UInt8]) -> [UInt8] {
        guard input.count > 10, !random.oneIn(30) else { return generate(&random) }
        guard random.oneIn(2) else { return plain(input) }
        let layout = Self.layout(Int(input[0]) | Int(input[1]) << 8)
        let packet = layout.packet(Array(input[2...]))
        guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { return plain(input) }
        var interpreter = Interpreter()
        var description = PacketDescription()
        interpreter.interpret(packet.span.bytes, header, from: IPAddress(ipv6High: 0, low: 1), into: &description)
        let start = packet.count - 12 - (input.count - 2)
        // Keeps only the fields of the chunks, with offsets from the first chunk.
        let inner = description.nodes.compactMap { node -> FieldNode? in
            guard Int(node.offset) >= start || !node.isField else { return nil }
            var moved = node
            if node.isField { moved.offset -= UInt32(start) }
            return moved
        }
        let mutation = FieldMutation(bytes: Array(input[2...]), nodes: inner, prefix: 2)
        return Array(input[..<2]) + mutation.mutated(&random)
    }

    func seeds(of packet: [UInt8], _ origin: SeedOrigin) -> [[UInt8]] {
        guard let candidate = origin.description.candidate, let chunk = origin.description.chunkCandidate,
            let sync = Self.syncs.firstIndex(where: { $0.isSame(as: candidate) }),
            let place = Self.chunks.firstIndex(where: { $0.isSame(as: chunk) }),
            let first = origin.description.nodes.first(where: {
                $0.kind == .count && $0.name.description == "size" || $0.meaning == .chunkMarker
            })
        else { return [] }
        let range = Int(first.offset)..<origin.description.body.upperBound
        return [[UInt8(sync), UInt8(place)] + packet[range].prefix(3000)]
    }
}
