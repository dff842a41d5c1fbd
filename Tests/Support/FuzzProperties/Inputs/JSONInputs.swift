import BINFormats
import BINWire
import TestSupport

/// Texts that contain a JSON value. Most mutations change one of its members or elements, and keep the syntax valid.
struct JSONInputs: FuzzInputs {
    private let examples: [[UInt8]]
    /// All members of the examples, at any depth.
    private let members: JSONMembers

    private static let edges: [JSONValue] =
        [.null, .bool(true), .bool(false), .array([]), .object([]), ["hex": "00ff"]]
        + ["", "\u{1B}[0m", "a\r\nb", "é\u{202E}", String(repeating: "a", count: 300)].map(JSONValue.string)
        + ["0", "1", "-1", "0.5", "1e300", "65536", "\(Int32.max)", "\(Int32.min)", "\(UInt32.max)"].map(
            JSONValue.number)
        + ["\(Int64.max)", "\(Int64.min)", "\(UInt64.max)"].map(JSONValue.number)

    init(examples: [[UInt8]]) {
        self.examples = examples
        members = examples.compactMap(Self.value).flatMap { Self.members(in: $0.json) }
    }

    init(_ examples: [String]) { self.init(examples: examples.map { Array($0.utf8) }) }

    func generate(_ random: inout SeededRandom) -> [UInt8] { examples.randomElement(using: &random) ?? [] }

    func mutate(_ input: [UInt8], _ random: inout SeededRandom, plain: ([UInt8]) -> [UInt8]) -> [UInt8] {
        if random.oneIn(50) { return generate(&random) }
        guard !random.oneIn(4), let (json, range) = Self.value(in: input) else { return plain(input) }
        var output = input
        output.replaceSubrange(range, with: mutate(json, &random, plain: plain).text.utf8)
        return output
    }

    func seeds(of packet: [UInt8], _ origin: SeedOrigin) -> [[UInt8]] { [] }

    private func mutate(_ json: JSONValue, _ random: inout SeededRandom, plain: ([UInt8]) -> [UInt8]) -> JSONValue {
        switch json {
        case .object(let members) where !random.oneIn(20):
            return .object(mutate(members, &random, plain: plain))
        case .array(let elements) where !random.oneIn(20):
            return .array(mutate(elements.map { ("", $0) }, &random, plain: plain).map(\.value))
        case .string(let text) where random.oneIn(2):
            return .string(String(decoding: plain(Array(text.utf8)).prefix(200), as: UTF8.self))
        case .number where random.oneIn(2):
            return .of((json.integer ?? 0) &+ Int64(random.below(9) - 4))
        default:
            return Self.edges[random.below(Self.edges.count)]
        }
    }

    /// - Parameter old: the members of an object, or the elements of a list with empty names.
    private func mutate(_ old: JSONMembers, _ random: inout SeededRandom, plain: ([UInt8]) -> [UInt8]) -> JSONMembers {
        var new = old
        let place = random.below(old.count)
        let namesakes = members.filter { !old.isEmpty && $0.name == old[place].name }
        switch old.isEmpty ? 0 : random.below(12) {
        case 0: new.insert(contentsOf: members.randomElement(using: &random).map { [$0] } ?? [], at: place)
        case 1: new.remove(at: place)
        case 2: new.insert(old[random.below(old.count)], at: place)
        case 3, 4: new[place] = namesakes.randomElement(using: &random) ?? old[place]
        default: new[place].value = mutate(old[place].value, &random, plain: plain)
        }
        return new
    }

    private static func value(in input: [UInt8]) -> (json: JSONValue, range: Range<Int>)? {
        guard let first = input.firstIndex(where: "{[".utf8.contains),
            let last = input[first...].lastIndex(where: "}]".utf8.contains),
            let json = try? JSONParser.parse(Array(input[first...last]))
        else { return nil }
        return (json, first..<(last + 1))
    }

    private static func members(in json: JSONValue) -> JSONMembers {
        var own: JSONMembers = (json.array ?? []).map { ("", $0) }
        if case .object(let members) = json { own = members }
        return own + own.flatMap { members(in: $0.value) }
    }
}
