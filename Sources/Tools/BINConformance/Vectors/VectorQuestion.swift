import BINFormats
import BINWire

/// A test vector as a question to another implementation. Also checks the answer.
struct VectorQuestion {
    enum Verdict: Equatable {
        /// The answer is correct. If `isPartial` is true, it lacks some fields.
        case passed(isPartial: Bool)
        case failed(expected: String, seen: String)
        /// The program answered that it does not support such packets.
        case skipped
    }

    let file: String
    let number: Int64
    let comment: String
    private let role: VectorRole
    private let group: JSONValue
    private let test: JSONValue

    /// Returns nil if the test does not apply to the role. A sender writes only valid packets, one at a time.
    init?(file: String, group: JSONValue, test: JSONValue, role: VectorRole) {
        if role == .encoder, test["result"]?.string != "valid" || test["stream"] != nil { return nil }
        self.file = file
        self.role = role
        self.group = group
        self.test = test
        number = test["tcId"]?.integer ?? 0
        comment = test["comment"]?.string ?? ""
    }

    /// The question as a line of JSON, without the expected result.
    var line: String {
        var members: [(name: String, value: JSONValue)] = [("file", .string(file)), ("tcId", .of(number))]
        for name in ["framing", "capability", "message", "type", "version", "layout", "releases", "carrier"] {
            if let value = group[name] { members.append((name, value)) }
        }
        for name in role == .encoder ? ["release", "fields", "routing"] : ["release", "packet"] {
            if let value = test[name] { members.append((name, value)) }
        }
        if let fragments = test["stream"]?["fragments"] { members.append(("fragments", fragments)) }
        return JSONValue.object(members).text
    }

    /// Compares an answer with the expected result.
    func judge(_ line: [UInt8]) throws(VectorError) -> Verdict {
        func invalid(_ problem: String) -> VectorError {
            let shown = String(decoding: line.prefix(200), as: UTF8.self)
            return VectorError(description: "the answer to \(file) \(number) \(problem): \(shown)")
        }
        guard let answer = try? JSONParser.parse(line) else { throw invalid("is not JSON") }
        guard answer["tcId"]?.integer == number else { throw invalid("does not have the tcId \(number)") }
        switch (answer["result"]?.string, role) {
        case ("skipped", _): return .skipped
        case ("valid", .decoder): return judgeReading(answer)
        case ("invalid", .decoder(let comparingReasons)): return judgeRefusal(answer, comparingReasons)
        case ("valid", .encoder):
            guard let packet = answer["packet"]?.hexadecimal else { throw invalid("needs the packet in hexadecimal") }
            return judgeWriting(packet)
        case ("invalid", .encoder): return failed("a packet", "a refusal")
        default: throw invalid("needs the result valid, invalid or skipped")
        }
    }

    /// Compares a packet with that of the test. A failure shows the bytes from the first difference on.
    private func judgeWriting(_ seen: [UInt8]) -> Verdict {
        let expected = test["packet"]?.hexadecimal ?? []
        guard seen != expected else { return .passed(isPartial: false) }
        func difference(from start: Int) -> Int? {
            (start..<max(start, expected.count, seen.count)).first {
                expected.dropFirst($0).first != seen.dropFirst($0).first
            }
        }
        // The first eight bytes have the length or the checksum, which a wrong field also changes.
        let offset = difference(from: 8) ?? difference(from: 0) ?? 0
        func shown(_ packet: [UInt8]) -> String {
            let bytes = packet.dropFirst(offset).prefix(16)
            return
                "\(packet.count) bytes with \(bytes.isEmpty ? "nothing" : Array(bytes).hexadecimal) at offset \(offset)"
        }
        return failed(shown(expected), shown(seen))
    }

    private func judgeReading(_ answer: JSONValue) -> Verdict {
        if let stream = test["stream"] {
            return test["error"] == nil ? judgePackets(answer, stream) : failed("a refusal", "a reading")
        }
        guard test["result"]?.string != "invalid" else {
            return failed("a refusal (\(test["error"]?["reason"]?.string ?? ""))", "a reading")
        }
        let isPartial = answer["partial"] == .bool(true)
        let seen = answer["fields"] ?? .object([])
        let expected = test["fields"] ?? .object([])
        guard isPartial ? Self.isPart(seen, of: expected) : seen == expected else {
            return failed(expected.text, seen.text)
        }
        guard (answer["routing"] ?? .null) == (test["routing"] ?? .null) else {
            return failed("the trailer \((test["routing"] ?? .null).text)", (answer["routing"] ?? .null).text)
        }
        if let packets = test["packets"], answer["packets"] != nil || !isPartial, answer["packets"] != packets {
            return failed("\(packets.array?.count ?? 0) inner packets", "others")
        }
        return .passed(isPartial: isPartial)
    }

    private func judgeRefusal(_ answer: JSONValue, _ comparingReasons: Bool) -> Verdict {
        if let stream = test["stream"] {
            guard test["error"] != nil else { return failed("no error", "a refusal") }
            let verdict = judgePackets(answer, stream)
            guard verdict == .passed(isPartial: false) else { return verdict }
        } else if test["result"]?.string == "valid" {
            return failed("a reading", "a refusal \((answer["error"] ?? .null).text)")
        }
        guard comparingReasons, let error = test["error"] else { return .passed(isPartial: false) }
        guard answer["error"]?["reason"] == error["reason"], answer["error"]?["offset"] == error["offset"] else {
            return failed(error.text, (answer["error"] ?? .null).text)
        }
        return .passed(isPartial: false)
    }

    private func judgePackets(_ answer: JSONValue, _ stream: JSONValue) -> Verdict {
        let expected = stream["packets"] ?? .array([])
        let seen = answer["packets"] ?? .array([])
        return seen == expected ? .passed(isPartial: false) : failed(expected.text, seen.text)
    }

    private func failed(_ expected: String, _ seen: String) -> Verdict {
        .failed(expected: String(expected.prefix(400)), seen: String(seen.prefix(400)))
    }

    /// Returns whether both values are equal, except that JSON objects in `seen` may lack some keys.
    private static func isPart(_ seen: JSONValue, of whole: JSONValue) -> Bool {
        switch (seen, whole) {
        case (.object(let members), .object):
            members.allSatisfy { member in whole[member.name].map { isPart(member.value, of: $0) } ?? false }
        case (.array(let left), .array(let right)):
            left.count == right.count && zip(left, right).allSatisfy { isPart($0, of: $1) }
        default: seen == whole
        }
    }
}
