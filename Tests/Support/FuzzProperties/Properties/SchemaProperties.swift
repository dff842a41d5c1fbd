import BINFormats
import BINMessages
import BINWire
import TestSupport

extension FuzzProperty {
    /// A schema is refused with its position, or keeps its messages when it is written and read again. Their packets are
    /// shown and converted like built-in ones.
    static let schema = FuzzProperty("schema", largestInput: 2000, inputs: JSONInputs(schemaExamples)) {
        input throws(Violation) in
        let catalogue: Catalogue
        do throws(SchemaError) { catalogue = try SchemaFile.read(input.array, named: "f") } catch {
            try require(error.description.hasPrefix("f:") && !error.description.contains("\n"), "the error is \(error)")
            return try requirePrintable(error.description)
        }
        let messages = catalogue.candidates.filter(\.isCustom)
        guard !messages.isEmpty else { return }
        let again = try? SchemaFile.read(Array(SchemaJSON.file(messages.map(MessageSchema.init)).utf8), named: "f")
        try require(
            again?.candidates.filter(\.isCustom).map(\.fields) == messages.map(\.fields), "the written schema differs")
        var random = SeededRandom(seed: UInt64(FNVHash.hash32(input.array)))
        for message in messages.prefix(3) where message.identity.type != nil {
            let body = MessageInputs.body(of: message, &random)
            var nodes: [FieldNode] = []
            _ = message.describe(body.span.bytes, 0..<body.count, &nodes)
            let damaged = FieldMutation(bytes: body, nodes: nodes, prefix: message.framing.textLengthSize).mutated(
                &random)
            let trailer = message.identity.routing == .trailer ? PacketInputs.trailer(&random) : []
            for body in [body, damaged] where body.count < 4000 {
                let packet = PacketInputs.packet(message.identity, message.framing, body + trailer)
                _ = try show(packet, message.framing, in: catalogue)
                var later = message.identity
                later.version = later.version.map { $0 &+ 1 }
                _ = try show(
                    PacketInputs.packet(later, message.framing, body + trailer), message.framing, in: catalogue)
            }
        }
    }

    /// A user's message is refused, or keeps its values when it is written and read again. The tools read each packet
    /// that the program reads, also of a later version.
    static let customMessage = FuzzProperty(
        "custom-message", largestInput: 600, inputs: PlainInputs(examples: customExamples)
    ) { input throws(Violation) in
        for packet in [input.array, PacketInputs.sealed(input.array, .v2_3)] {
            guard let description = try show(packet, .v2_3, in: tariffCatalogue) else { continue }
            if let tariff = try? SampleTariff(packet: packet) {
                try require(
                    (try? SampleTariff(packet: tariff.packet())) == tariff, "the message changes when it is written")
            } else if let rating = try? SampleRating(packet: packet) {
                // A NaN differs from itself, so the packets are compared.
                let written = try? rating.packet()
                let again = written.flatMap { try? SampleRating(packet: $0)?.packet() }
                try require(written != nil && again == written, "the message changes when it is written")
            } else {
                continue
            }
            let version = (try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3).version) ?? 0
            try require(description.failure == nil || version < 1, "the tools refuse a valid message")
        }
    }

    private static let customExamples: [[UInt8]] = {
        let messages: [any CustomMessage] = [SampleTariff(), SampleTariff(7), SampleRating(), SampleRating(7)]
        return messages.compactMap { try? $0.packet() }
    }()

    /// Checks the text and the JSON of a packet, and returns its description; nil if its header is wrong.
    private static func show(_ packet: [UInt8], _ framing: Framing, in catalogue: Catalogue) throws(Violation)
        -> PacketDescription?
    {
        let bytes = packet.span.bytes
        guard let header = try? PacketHeader(datagram: bytes, framing: framing) else { return nil }
        var interpreter = Interpreter(release: nil, showing: catalogue)
        var description = PacketDescription()
        interpreter.interpret(bytes, header, from: .unspecified, into: &description)
        try requireText(bytes, header, description)
        try requireJSON(bytes, header, description, in: catalogue)
        return description
    }

    private static let tariffSchema = (try? Schema(SampleTariff.self, SampleRating.self).json) ?? ""
    static let tariffCatalogue = (try? SchemaFile.read(Array(tariffSchema.utf8), named: "")) ?? .declared

    private static let schemaExamples: [String] = (exampleMessages + meaningMessages).map {
        #"{"messages":[{"capability":"x","message":"m",\#($0)}]}"#
    }

    private static let meaningMessages: [String] = Meaning.allCases.flatMap { meaning in
        ["integer", "text"].map { #""type":1,"fields":[{"name":"a","type":"\#($0)","meaning":"\#(meaning)"}]"# }
    }

    private static let exampleMessages: [String] = [
        #""type":1,"fields":[{"name":"a","type":"integer","meaning":"unixTime"},{"name":"b","type":"text","note":"n"}]"#,
        #""type":2,"version":3,"routing":"none","layouts":[{"name":"l"}],"fields":[{"name":"a","type":"value64"},"#
            + #"{"name":"b","type":"fixedText","size":4},{"name":"c","type":"value32"},{"name":"d","type":"rest"}]"#,
        #""type":1,"framing":"2.2","fields":[{"name":"n","type":"count","limit":9},{"name":"a","type":"texts","count":"n"},"#
            + #"{"name":"m","type":"count"},{"name":"b","type":"integers","count":"m","meaning":"node"}]"#,
        #""type":1,"framing":"2.1","fields":[{"name":"a","type":"integer"},{"name":"r","type":"records","count":null,"#
            + #""fields":[{"name":"b","type":"text"},{"type":"condition","field":"a","differs":0,"fields":[{"name":"c","type":"text"}]}]}]"#,
        #""type":1,"routing":"leading","fields":[{"name":"g","type":"group","fields":[{"name":"a","type":"integer"},"#
            + #"{"type":"condition","field":"a","equals":1,"fields":[{"name":"b","type":"integer"}]}]},"#
            + #"{"type":"remainder","fields":[{"name":"z","type":"text","meaning":"keyValues"}]}]"#,
        #""type":1,"fields":[{"name":"a","type":"text"},{"type":"condition","field":"a","equalsText":"x","fields":[]},"#
            + #"{"type":"condition","field":"a","isNoneOf":["x"],"fields":[{"name":"b","type":"text"}]},"#
            + #"{"type":"condition","field":"a","isNotEmpty":true,"fields":[{"name":"c","type":"integer"}]}]"#,
        #""type":1,"fields":[{"name":"a","type":"integer"},{"type":"condition","field":"a","equals":1,"fields":[{"name":"b","type":"rest"}]},"#
            + #"{"type":"condition","field":"a","differs":1,"fields":[{"name":"b","type":"integer"}]}]"#,
        #""type":null,"fields":[{"name":"n","type":"count"},{"name":"r","type":"records","count":"n","fields":[{"name":"a","type":"text"}]}]"#,
        #""type":1,"fields":[{"name":"a","type":"double"},{"name":"b","type":"float"},{"name":"c","type":"date"},"#
            + #"{"name":"d","type":"uuid"},{"name":"e","type":"integer","cases":{"x":0,"y":1}}]"#,
        #""type":1,"fields":[{"name":"a","type":"list","element":{"type":"list","element":{"type":"optional","#
            + #""element":{"type":"date"}}}},{"type":"remainder","fields":[{"name":"b","type":"optional","element":{"type":"text"}}]}]"#,
        #""type":1,"fields":[{"name":"a","type":"dictionary","key":{"type":"text"},"value":{"type":"dictionary","#
            + #""key":{"type":"value64","meaning":"bits"},"value":{"type":"group","fields":[{"name":"b","type":"float"}]}}},"#
            + #"{"name":"c","type":"dictionary","key":{"type":"uuid"},"value":{"type":"integer","meaning":"methods"}},"#
            + #"{"name":"d","type":"dictionary","key":{"type":"list","element":{"type":"double"}},"value":{"type":"text"}}]"#,
        #""type":1,"fields":[{"name":"a","type":"list","element":{"type":"growing","fields":[{"name":"b","type":"text"},"#
            + #"{"name":"n","type":"count","since":2},{"name":"c","type":"texts","count":"n","since":2},"#
            + #"{"name":"d","type":"growing","since":3,"fields":[{"name":"e","type":"optional","element":{"type":"integer"}}]}]}}]"#,
    ]
}
