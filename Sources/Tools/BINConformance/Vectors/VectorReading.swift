package import BINFormats
package import BINMessages
package import BINWire

/// The result of reading a packet with this library, for comparison with a test vector.
package enum VectorReading: Equatable, CustomStringConvertible {
    /// The packet was read to its last byte, and encoding it again gives the same bytes.
    case read(message: String, layout: String, fields: JSONValue, routing: Routing?)
    case refused(reason: String, offset: Int)

    /// - Parameter release: the release of the sender; nil if it is unknown.
    package init(_ packet: [UInt8], framing: Framing, release: Release? = nil) {
        let bytes = packet.span.bytes
        let header: PacketHeader
        do {
            header = try PacketHeader(datagram: bytes, framing: framing)
        } catch {
            self = .refused(reason: error.code.rawValue, offset: Int(error.offset))
            return
        }
        var interpreter = Interpreter(release: release)
        var description = PacketDescription()
        interpreter.interpret(bytes, header, from: .unspecified, into: &description)
        var writer = PacketWriter()
        description.verify(bytes, header, using: &writer)
        if let failure = description.failure {
            self = .refused(reason: failure.reason.name, offset: failure.offset)
            return
        }
        // Uses the printed form, because the vectors contain exactly that.
        let output = OutputBuffer(descriptor: -1, flushThreshold: 2048)
        var json = FieldJSON(output)
        json.releases = description.releases
        json.object(description.nodes, bytes)
        self = .read(
            message: description.message?.description ?? "", layout: description.layout ?? "",
            fields: (try? JSONParser.parse(output.bytes)) ?? .null, routing: description.routing)
    }

    /// Returns the packets inside an envelope; nil if the envelope is refused.
    package static func packets(inside envelope: [UInt8]) -> [[UInt8]]? {
        var opener = EnvelopeOpener()
        var packets: [[UInt8]] = []
        do throws(WireError) {
            let header = try PacketHeader(datagram: envelope.span.bytes, framing: .v2_3)
            guard Envelope.isEnvelope(header, envelope.span.bytes) else { return nil }
            try opener.open(envelope.span.bytes, header) { bytes, _ in
                packets.append(bytes.array)
            }
        } catch {
            return nil
        }
        return packets
    }

    package var isRefused: Bool { if case .refused = self { true } else { false } }

    package var description: String {
        switch self {
        case .refused(let reason, let offset): "\(reason) at \(offset)"
        case .read(let message, let layout, _, _): "read as \(message) (\(layout))"
        }
    }
}

/// The result of splitting a stream, which arrives in fragments, into packets.
package struct StreamReading: Equatable {
    package private(set) var packets: [[UInt8]] = []
    package private(set) var error: WireError?

    /// - Parameter fragments: the sizes of the fragments. All remaining bytes form one more fragment.
    package init(_ stream: [UInt8], framing: Framing, fragments: [Int]) {
        guard framing != .v2_1 else { return }
        var splitter = StreamSplitter(framing: framing)
        var start = 0
        var sizes = fragments.makeIterator()
        while start < stream.count {
            let end = start + min(max(1, sizes.next() ?? stream.count), stream.count - start)
            let fragment = Array(stream[start..<end])
            let bytes = fragment.span.bytes
            var position = 0
            do {
                while let frame = try splitter.next(in: bytes, at: &position) {
                    packets.append(splitter.bytes(of: frame, in: bytes).array)
                }
            } catch {
                self.error = error
                return
            }
            start = end
        }
    }
}

extension Routing {
    /// The trailer as a JSON object, as in test vectors.
    package var json: JSONValue {
        var members: [(name: String, value: JSONValue)] = [
            ("cluster", .of(cluster)), ("source", .of(source)), ("destination", .of(destination)),
        ]
        if let destinationCluster { members.append(("destinationCluster", .of(destinationCluster))) }
        return .object(members)
    }
}
