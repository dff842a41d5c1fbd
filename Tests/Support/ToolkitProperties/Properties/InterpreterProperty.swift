import BINMessages
package import BINWire

extension FuzzProperty {
    /// One interpreter reads several packets. The fields of each description are in order, and a packet that was read
    /// to its last byte is written again with the same bytes. Listing the fields later gives the same description.
    static let interpreter = FuzzProperty("interpreter", largestInput: 4096, inputs: PacketInputs(fixed: nil)) {
        input throws(Violation) in
        var interpreter = Interpreter()
        var description = PacketDescription()
        var (brief, unlisted, listed) = (Interpreter(), PacketDescription(), PacketDescription())
        var writer = PacketWriter()
        try forEachPacket(input) { packet, header throws(Violation) in
            interpreter.interpret(packet, header, from: IPAddress(ipv6High: 0, low: 1), into: &description)
            brief.interpret(packet, header, from: IPAddress(ipv6High: 0, low: 1), listsFields: false, into: &unlisted)
            unlisted.listFields(of: packet, into: &listed)
            try require(
                listed.nodes == description.nodes && listed.failure == description.failure
                    && listed.layout == description.layout
                    && listed.trailing == description.trailing && listed.releases == description.releases,
                "the description differs if its fields are listed later")
            if description.failure == nil || description.trailing == nil {
                let whole = description.failure == nil
                try requireOrder(description.nodes, in: description.body, complete: whole)
            }
            if let trailing = description.trailing {
                try require(!trailing.isEmpty && trailing.upperBound <= header.length, "the rest is at \(trailing)")
            }
            if let failure = description.failure {
                try require(failure.offset <= header.length, "refused at \(failure.offset) of \(header.length)")
                return
            }
            description.verify(packet, header, using: &writer)
            if let failure = description.failure { throw Violation("\(failure)") }
        }
        try require(interpreter.senders.count <= 64, "more senders than packets")
    }

    /// Calls `body` with each packet of an input of ``PacketInputs``.
    package static func forEachPacket(
        _ input: RawSpan, _ body: (RawSpan, PacketHeader) throws(Violation) -> Void
    ) throws(Violation) {
        var reader = InputReader(input)
        let framing = PacketInputs.framing(reader.byte())
        let stream = reader.rest
        guard framing != .v2_1 else {
            if let header = try? PacketHeader(datagram: stream, framing: .v2_1) { try body(stream, header) }
            return
        }
        var splitter = StreamSplitter(framing: framing)
        var position = 0
        while true {
            let frame: StreamSplitter.Frame?
            do throws(WireError) { frame = try splitter.next(in: stream, at: &position) } catch { return }
            guard let frame else { return }
            try body(splitter.bytes(of: frame, in: stream), frame.header)
        }
    }
}
