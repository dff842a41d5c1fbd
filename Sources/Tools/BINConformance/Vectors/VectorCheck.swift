package import BINFormats
import BINMessages
import BINWire

/// The result of checking this library against all vectors of a file.
package struct VectorCheck {
    /// The number of tests for each expected result: valid, acceptable or invalid.
    package private(set) var counts: [String: Int] = [:]
    package private(set) var failures: [VectorFailure] = []

    package var tests: Int { counts.values.reduce(0, +) }

    /// - Throws: ``VectorError`` if the file does not have the format of `vectors.schema.json`.
    package init(_ file: JSONValue, name: String) throws(VectorError) {
        var numbers: Set<Int64> = []
        for value in try file.member("testGroups", \.array, "an array") {
            let group = try Group(value)
            for test in try value.member("tests", \.array, "an array") {
                let number = try test.member("tcId", \.integer, "an integer")
                guard numbers.insert(number).inserted else {
                    throw VectorError(description: "tcId \(number) is used twice")
                }
                let result = try test.member("result", \.string, "a string")
                guard ["valid", "acceptable", "invalid"].contains(result) else {
                    throw VectorError(description: "the result '\(result)' is not valid, acceptable or invalid")
                }
                counts[result, default: 0] += 1
                let comment = try test.member("comment", \.string, "a string")
                if let (expected, seen) = try group.difference(of: test, result) {
                    failures.append(
                        VectorFailure(file: name, number: number, comment: comment, expected: expected, seen: seen))
                }
            }
        }
        let stated = try file.member("numberOfTests", \.integer, "an integer")
        guard stated == Int64(tests) else {
            throw VectorError(description: "numberOfTests is \(stated), but the file has \(tests) tests")
        }
    }
}

extension JSONValue {
    fileprivate func member<Value>(
        _ name: String, _ get: (JSONValue) -> Value?, _ type: String
    ) throws(VectorError) -> Value {
        guard let value = self[name] else { throw VectorError(description: "'\(name)' is missing") }
        guard let result = get(value) else { throw VectorError(description: "'\(name)' is not \(type)") }
        return result
    }

    var hexadecimal: [UInt8]? { string.flatMap { [UInt8](hexadecimal: $0) } }
}

/// The properties that all tests of a vector group share.
private struct Group {
    /// The expected result of a test, and the different result that the library returned.
    typealias Difference = (expected: String, seen: String)

    let framing: Framing
    let message: String
    let layouts: [Substring]
    let isChunk: Bool
    /// The first and the last release of each range of releases that have the message; `[nil]` if no release has it.
    let releases: [Release?]

    init(_ group: JSONValue) throws(VectorError) {
        let name = try group.member("framing", \.string, "a string")
        guard let framing = Framing.allCases.first(where: { "\($0)" == name }) else {
            throw VectorError(description: "'\(name)' is not a framing")
        }
        self.framing = framing
        message = try group.member("message", \.string, "a string")
        layouts = try group.member("layout", \.string, "a string").split(separator: "|")
        isChunk = group["carrier"] != nil
        var releases: [Release?] = []
        for end in try group.member("releases", \.array, "an array").flatMap({ $0.array ?? [] }) {
            let release = try Group.release(end)
            if !releases.contains(release) { releases.append(release) }
        }
        self.releases = releases.isEmpty ? [nil] : releases
    }

    private static func release(_ value: JSONValue) throws(VectorError) -> Release {
        guard let release = value.string.flatMap({ Release($0) }) else {
            throw VectorError(description: "\(value.text) is not a release")
        }
        return release
    }

    func difference(of test: JSONValue, _ result: String) throws(VectorError) -> Difference? {
        let packet = try test.member("packet", \.hexadecimal, "hexadecimal")
        if let stream = test["stream"] { return try difference(ofStream: stream, test["error"], packet) }
        return result == "invalid"
            ? try difference(ofRefusal: test, packet) : try difference(ofFields: test, packet)
    }

    /// Reads a valid packet as a packet of the test's release or, without one, of each release in ``releases``. Returns
    /// the first difference from the expected result.
    private func difference(ofFields test: JSONValue, _ packet: [UInt8]) throws(VectorError) -> Difference? {
        let fields = try test.member("fields", { $0 }, "an object")
        let releases = if let release = test["release"] { [try Group.release(release)] } else { self.releases }
        for release in releases {
            let place = release.map { " in \($0)" } ?? ""
            switch VectorReading(packet, framing: framing, release: release) {
            case .refused(let reason, let offset):
                return ("fields\(place)", "\(reason) at \(offset)")
            case .read(let message, let layout, let seen, let routing):
                guard isChunk || message == self.message else {
                    return ("message \(self.message)\(place)", "message \(message)")
                }
                // If a packet fits two layouts of a release, the library names both.
                guard isChunk || layout.split(separator: "|").contains(where: { layouts.contains($0) }) else {
                    return ("layout \(layouts.joined(separator: "|"))\(place)", "layout \(layout)")
                }
                guard seen == fields else { return ("other fields\(place)", seen.text) }
                let trailer = routing?.json
                guard trailer == test["routing"] else { return ("another trailer\(place)", trailer?.text ?? "none") }
            }
        }
        guard let expected = test["packets"]?.array else { return nil }
        let inner = VectorReading.packets(inside: packet)
        return inner == expected.map { $0.hexadecimal ?? [] }
            ? nil : ("\(expected.count) inner packets", inner.map { "\($0.count), or others" } ?? "none")
    }

    /// Checks that the packet is refused for the expected reason, whichever release of the group sent it. If the
    /// release of the sender is unknown, any reason is correct.
    private func difference(ofRefusal test: JSONValue, _ packet: [UInt8]) throws(VectorError) -> Difference? {
        let (reason, offset) = try Group.error(try test.member("error", { $0 }, "an object"))
        for release in releases {
            let seen = VectorReading(packet, framing: framing, release: release)
            guard seen == .refused(reason: reason, offset: offset) else {
                return ("\(reason) at \(offset)" + (release.map { " in \($0)" } ?? ""), "\(seen)")
            }
        }
        let seen = VectorReading(packet, framing: framing)
        return seen.isRefused ? nil : ("a refusal if no release is given", "\(seen)")
    }

    private static func error(_ error: JSONValue) throws(VectorError) -> (reason: String, offset: Int) {
        let offset = try error.member("offset", \.integer, "an integer")
        return (try error.member("reason", \.string, "a string"), Int(clamping: offset))
    }

    /// Checks that the same packets are found whether a stream arrives in fragments, byte by byte, or at once.
    private func difference(
        ofStream stream: JSONValue, _ error: JSONValue?, _ bytes: [UInt8]
    ) throws(VectorError) -> Difference? {
        guard framing != .v2_1 else { throw VectorError(description: "framing 2.1 has no streams") }
        let fragments = try stream.member("fragments", \.array, "an array").map { Int(clamping: $0.integer ?? 1) }
        var packets: [[UInt8]] = []
        for place in try stream.member("packets", \.array, "an array") {
            let offset = Int(clamping: try place.member("offset", \.integer, "an integer"))
            let length = Int(clamping: try place.member("length", \.integer, "an integer"))
            guard offset >= 0, length >= 0, offset <= bytes.count, length <= bytes.count - offset else {
                throw VectorError(description: "a packet lies outside its stream")
            }
            packets.append(Array(bytes[offset..<(offset + length)]))
        }
        var expected = "no error"
        if let error {
            let (reason, offset) = try Group.error(error)
            expected = "\(reason) at \(offset)"
        }
        for sizes in [fragments, Array(repeating: 1, count: bytes.count), [bytes.count]] {
            let reading = StreamReading(bytes, framing: framing, fragments: sizes)
            guard reading.packets == packets else {
                return ("\(packets.count) packets", "\(reading.packets.count), or others")
            }
            let seen = reading.error.map { "\($0.code.rawValue) at \($0.offset)" } ?? "no error"
            guard seen == expected else { return (expected, seen) }
        }
        return nil
    }
}
