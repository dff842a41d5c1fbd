import BINFormats
import BINMessages
import BINWire
import Bindings
import TestSupport

extension FuzzProperty {
    /// The functions of `opensips-bin.h` give the same records for a stream in any pieces. Each member of a record can be read,
    /// and the record of a valid packet can be encoded. No text causes a trap as options, a path or a record.
    static let cInterface = FuzzProperty("c-interface", largestInput: 2048, inputs: CallInputs()) {
        input throws(Violation) in
        let bytes = input.array
        let text = bytes.map(CChar.init(bitPattern:)) + [0]
        let sample = (try? SampleTariff().packet()) ?? []
        _ = try records(of: Bindings.encode(text), path: text) + fed([sample], options: text, path: text)
        guard let choice = bytes.first else { return }
        let stream = Array(bytes.dropFirst())
        let framing = PacketInputs.framing(choice)
        let options = Array(#"{"framing":"\#(framing)"}"#.utf8CString)
        let decoder = Bindings.newDecoder(options)
        defer { Bindings.freeDecoder(decoder) }
        let whole = try fed([stream], options: options)
        let size = 1 + Int(choice >> 3) * 8
        let pieces = stride(from: 0, to: stream.count, by: size).map { Array(stream[$0...].prefix(size)) }
        try require(try fed(pieces, options: options) == whole, "pieces of \(size) bytes give other records")
        for record in try whole + records(of: Bindings.decode(decoder, stream, stream.count))
        where record["error"] == nil {
            let encoded = try records(of: Bindings.encode(record.text))
            try require(encoded.first?["packet"]?.bytes != nil, "\(record.text.prefix(2000)) cannot be encoded")
        }
    }

    private static func fed(_ pieces: [[UInt8]], options: [CChar], path: [CChar] = [0]) throws(Violation) -> [JSONValue]
    {
        let decoder = Bindings.newDecoder(options)
        defer { Bindings.freeDecoder(decoder) }
        var all: [JSONValue] = []
        for piece in pieces { all += try records(of: Bindings.feed(decoder, piece, piece.count), path: path) }
        return all
    }

    /// Requires that each path gives the part of a parsed record that it names, and that nothing follows the last one.
    private static func checkMembers(
        of value: JSONValue, at path: String, _ task: UnsafeMutableRawPointer, _ record: Int32
    ) throws(Violation) {
        var length = 0
        let start = Bindings.text(task, record, path, &length)
        let found = start.map { Array(UnsafeRawBufferPointer(start: $0, count: length)) }
        let expected = value == .null ? nil : value.bytes ?? Array(value.text.utf8)
        try require(found == expected, "the path '\(path)' gives another value than the record has")
        var parts = (value.array ?? []).enumerated().map { (name: "\($0)", value: $1) }
        if case .object(let members) = value { parts = members }
        let beyond = value.array.map { "\($0.count)" } ?? "no such member"
        try require(Bindings.text(task, record, "\(path).\(beyond)", nil) == nil, "'\(path)' has a further part")
        // A path cannot have an empty name, or one with a dot or a zero byte.
        for part in parts where !part.name.isEmpty && !part.name.utf8.contains(where: { ".\0".utf8.contains($0) }) {
            try checkMembers(of: part.value, at: "\(path).\(part.name)", task, record)
        }
    }

    /// Returns the records of a task, and frees it. Also asks for the member at `path` of each.
    private static func records(of task: UnsafeMutableRawPointer, path: [CChar] = [0]) throws(Violation) -> [JSONValue]
    {
        defer { Bindings.freeTask(task) }
        var all: [JSONValue] = []
        while true {
            let count = Bindings.next(task, 0)
            try require(
                (count < 0) == (Bindings.message(task).pointee != 0), "the code \(count) and its message disagree")
            guard count > 0 else { return all }
            for index in 0..<count {
                _ = (Bindings.text(task, index, path, nil), Bindings.integer(task, index, path, 0))
                var length = 0
                let start = Bindings.text(task, index, "", &length)
                let bytes = Array(UnsafeRawBufferPointer(start: start, count: length))
                guard let record = try? JSONParser.parse(bytes), start?[length] == 0 else {
                    throw Violation("record \(index) is not JSON with a zero at its end")
                }
                try checkMembers(of: record, at: "", task, index)
                all.append(record)
            }
            try require(Bindings.text(task, count, "", nil) == nil, "there is a record after the last one")
        }
    }
}

/// Packets, and the texts that the functions take.
private struct CallInputs: FuzzInputs {
    private let packets = PacketInputs(fixed: nil)
    private let texts = JSONInputs([
        #"{"release":"3.6.8","framing":"2.3"}"#, "routing.cluster", "fields.0.a",
        #"{"capability":"usrloc-contact-repl","type":1,"version":5,"fields":{"domain":"location","aor":"bob"},"#
            + #""routing":{"cluster":1,"source":1,"destination":2}}"#,
    ])

    func generate(_ random: inout SeededRandom) -> [UInt8] {
        random.oneIn(4) ? texts.generate(&random) : packets.generate(&random)
    }

    func mutate(_ input: [UInt8], _ random: inout SeededRandom, plain: ([UInt8]) -> [UInt8]) -> [UInt8] {
        input.contains(0) ? packets.mutate(input, &random, plain: plain) : texts.mutate(input, &random, plain: plain)
    }

    func seeds(of packet: [UInt8], _ origin: SeedOrigin) -> [[UInt8]] { [] }
}
