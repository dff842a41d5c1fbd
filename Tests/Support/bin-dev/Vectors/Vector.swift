import BINConformance
import BINFormats
import BINMessages
import BINWire

/// A test packet, with the result that a receiver must return.
struct Vector {
    enum Expectation {
        /// The packet has these fields and this trailer. If `isStrict` is false, a receiver may also refuse it.
        case fields(JSONValue, Routing?, isStrict: Bool)
        case error(reason: String, offset: Int)
        /// The stream arrives in `fragments`. The receiver must find `packets`, and then `error` unless it is nil.
        case stream(fragments: [Int], packets: [Range<Int>], error: WireError?)
    }

    /// The name of the test in its group. The test number is a hash of this name, so the name must never change.
    var slug: String
    var comment: String
    var flags: [VectorFlag]
    /// The bytes of the packet or of the stream.
    var packet: [UInt8]
    var expectation: Expectation
    /// The release of the server whose packet was recorded; nil for generated packets.
    var release: Release?
    /// The packets inside an envelope; empty for other packets.
    var inside: [[UInt8]] = []

    /// Receivers must accept `valid` packets, may accept `acceptable` ones, and must refuse `invalid` ones.
    var result: String {
        switch expectation {
        case .fields(_, _, let isStrict): isStrict ? "valid" : "acceptable"
        case .error: "invalid"
        case .stream(_, _, let error): error == nil ? "valid" : "invalid"
        }
    }
}

/// The vectors for one message in one layout.
struct VectorGroup {
    var capability: String
    var message: String
    /// The packet type; nil for a sync chunk.
    var type: Int32?
    /// The version in the packet header, or the data version of a sync chunk.
    var version: Int16?
    var layout: String
    var framing: Framing
    var releases: ReleaseSet
    /// The type and version of the sync packet that carries the chunk; nil for other messages.
    var carrier: (type: Int32, version: Int16)?
    var vectors: [Vector]

    /// The unique name of the group. The numbers of all its tests depend on it.
    var key: String {
        let version = version.map { "\($0)" } ?? "-"
        let carrier = carrier.map { "\($0.type).\($0.version)" } ?? "-"
        return "\(capability)|\(message)|\(type.map { "\($0)" } ?? "-")|\(version)|\(layout)|\(framing)|\(carrier)"
    }
}

/// A file of test vectors, such as those in `Spec/vectors`.
struct VectorFile {
    var name: String
    var groups: [VectorGroup]

    var text: String {
        var taken: Set<UInt32> = []
        let used = Set(groups.flatMap { $0.vectors.flatMap(\.flags) })
        let notes = VectorFlag.allCases.filter { used.contains($0) }
        let file: JSONValue = [
            "$schema": "vectors.schema.json", "generator": "opensips-bin",
            "numberOfTests": .of(groups.reduce(0) { $0 + $1.vectors.count }),
            "notes": .object(notes.map { ($0.rawValue, $0.note) }),
            "testGroups": .array(groups.map { VectorFile.group($0, &taken) }),
        ]
        // Each test is written as one line, so that a diff shows which tests have changed.
        return file.readable(depth: 4)
    }

    private static func group(_ group: VectorGroup, _ taken: inout Set<UInt32>) -> JSONValue {
        var members: [(name: String, value: JSONValue)] = [
            ("capability", .string(group.capability)), ("message", .string(group.message)),
            ("type", group.type.map { .of($0) } ?? .null), ("version", group.version.map { .of($0) } ?? .null),
            ("layout", .string(group.layout)), ("framing", "\(group.framing)"),
            ("releases", .array(LayoutExport.ranges(group.releases))),
        ]
        if let (type, version) = group.carrier {
            members.append(("carrier", ["type": .of(type), "version": .of(version)]))
        }
        var tests: [JSONValue] = []
        for vector in group.vectors { tests.append(test(vector, number(vector.slug, in: group.key, &taken))) }
        return .object(members + [("tests", .array(tests))])
    }

    /// Returns a number for a test: a hash of group and slug, which does not change when other tests are added.
    private static func number(_ slug: String, in group: String, _ taken: inout Set<UInt32>) -> UInt32 {
        let hash = FNVHash.hash32("\(group)|\(slug)".utf8)
        var number = (hash >> 24 ^ hash) & 0xFF_FFFF
        while number == 0 || !taken.insert(number).inserted { number = (number + 1) & 0xFF_FFFF }
        return number
    }

    private static func test(_ vector: Vector, _ number: UInt32) -> JSONValue {
        var members: [(name: String, value: JSONValue)] = [
            ("tcId", .of(number)), ("comment", .string(vector.comment)),
            ("flags", .array(vector.flags.map { .string($0.rawValue) })),
        ]
        if let release = vector.release { members.append(("release", "\(release)")) }
        members += [("packet", .string(vector.packet.hexadecimal)), ("result", .string(vector.result))]
        switch vector.expectation {
        case .fields(let fields, let routing, _):
            members.append(("fields", fields))
            if let routing { members.append(("routing", routing.json)) }
            let inside = vector.inside.map { JSONValue.string($0.hexadecimal) }
            if !inside.isEmpty { members.append(("packets", .array(inside))) }
        case .error(let reason, let offset): members.append(("error", error(reason, offset)))
        case .stream(let fragments, let packets, let error):
            let places = packets.map { ["offset": .of($0.lowerBound), "length": .of($0.count)] as JSONValue }
            members.append(("stream", ["fragments": .array(fragments.map { .of($0) }), "packets": .array(places)]))
            if let error { members.append(("error", self.error(error.code.rawValue, Int(error.offset)))) }
        }
        return .object(members)
    }

    private static func error(_ reason: String, _ offset: Int) -> JSONValue {
        ["offset": .of(offset), "reason": .string(reason)]
    }
}
