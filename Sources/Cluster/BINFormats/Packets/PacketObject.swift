import BINCapture
import BINMessages
import BINWire
import Phrases

/// The members of a packet's JSON object, except its fields. A member of the wrong type is an error, not a default.
struct PacketObject {
    typealias Failure = PacketComposer.Failure

    private let object: JSONValue

    /// The members that `inspect --json` prints.
    private static let names = [
        "time", "transport", "source", "destination", "framing", "length", "version", "capability", "type", "message",
        "layout", "fields", "routing", "trailing", "error", "packets", "bytes",
    ]

    init(_ object: JSONValue) { self.object = object }

    /// Returns the identity of the packet. Without the member `version`, it has the version 1.
    func identity() throws(Failure) -> PacketIdentity {
        if object.array?.isEmpty == false {
            throw Failure("an array is not a packet; jq -c '.[]' prints its objects as lines")
        }
        let name = try capability()
        guard let capability = name else { throw Failure("the object has no capability") }
        guard let type: Int32 = try number("type") else { throw Failure("the object has no type") }
        let framing = try framing()
        let version: Int16 = try number("version") ?? 1
        return PacketIdentity(
            capability: capability, type: type, version: framing == .v2_1 ? nil : version, framing: framing,
            layouts: Self.layouts(in: try text("layout") ?? "").outer)
    }

    /// Returns the names in a text such as `C-F/U-J|U-K`: those of the packet, and those of its chunks.
    static func layouts(in text: String) -> (outer: [String], inner: [String]) {
        guard text.utf8.contains(where: { $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: "|") }) else {
            return (text.isEmpty ? [] : [text], [])
        }
        let parts = text.split(separator: "/", maxSplits: 1).map { $0.split(separator: "|").map(String.init) }
        return (parts.first ?? [], parts.count > 1 ? parts[1] : [])
    }

    private func capability() throws(Failure) -> String? {
        if let name = object["capability"]?.string, !name.mayHaveEscapes { return name }
        return if let bytes = object["capability"]?.bytes { String(wire: bytes) } else { try text("capability") }
    }

    var statesVersion: Bool { value("version") != nil }

    /// Returns the bytes of a packet that could not be read; nil for other packets.
    func damaged() throws(Failure) -> PacketComposer.Composed? {
        guard case .object? = object["error"] else { return nil }
        let bytes = object["capability"] == .null ? object["fields"]?.soleBody : object["bytes"]?.bytes
        guard let bytes else { return nil }
        return PacketComposer.Composed(bytes: bytes, framing: try framing(), origin: try origin())
    }

    func routing() throws(Failure) -> Routing? {
        guard let members = value("routing").map(PacketObject.init) else { return nil }
        guard let cluster: Int32 = try members.number("cluster"), let source: Int32 = try members.number("source"),
            let destination: Int32 = try members.number("destination")
        else { throw Failure("the routing lacks cluster, source or destination") }
        if let other: Int32 = try members.number("destinationCluster") {
            return Routing(bridgeFrom: cluster, to: other, source: source)
        }
        return Routing(cluster: cluster, source: source, destination: destination)
    }

    func origin() throws(Failure) -> PacketOrigin {
        PacketOrigin(
            time: try time(), transport: try transport(), source: try endpoint(text("source") ?? "127.0.0.1:5555"),
            destination: try endpoint(text("destination") ?? "127.0.0.2:5555"))
    }

    /// Returns the body of a packet that was shown as bytes, because its capability was unknown; nil for other packets.
    func unknownBody(_ catalogue: Catalogue) -> [UInt8]? {
        // A line that was printed without a schema is also valid with one.
        guard value("message") == nil, let name = object["capability"]?.bytes.map(String.init(wire:)),
            !(object["message"] == .null ? .declared : catalogue).has(capability: name)
        else {
            return nil
        }
        return object["fields"]?.soleBody
    }

    /// Refuses a member that resembles a missing one, whose default would take its place. Other members are ignored.
    func checkSpelling() throws(Failure) {
        guard case .object(let members) = object else { return }
        let names = Self.names
        var expected = 0
        for (name, _) in members.prefix(64) {
            // Members usually have the order of the names.
            if let index = names[expected...].firstIndex(where: { $0.hasBytes(of: name) }) {
                expected = index + 1
                continue
            }
            guard !names.contains(name) else { continue }
            let missing = names.filter { object[$0] == nil }
            let word = name.lowercased()
            // Short words resemble each other by chance.
            guard let meant = word.nearest(in: missing), meant == word || word.count > 5 else { continue }
            throw Failure("unknown member '\(name)': did you mean '\(meant)'?")
        }
    }

    /// Refuses an object whose packet would be another message than it names, or could not be decoded.
    func checkAgreement(of identity: PacketIdentity, with catalogue: Catalogue) throws(Failure) {
        var name: String { catalogue.messageNames(for: identity).joined(separator: " or ") }
        if let message = try text("message"), !catalogue.hasMessage(named: message, for: identity) {
            throw Failure(
                "message and type disagree: type \(identity.type ?? 0) is \(name), not \(message.prefix(60)); "
                    + "correct the type, or leave out the message")
        }
        switch (catalogue.hasTrailer(identity), value("routing") != nil) {
        case (true, false):
            throw Failure(#"\#(name) needs routing, such as "routing":{"cluster":1,"source":1,"destination":2}"#)
        case (false, true): throw Failure("\(name) has no routing in framing \(identity.framing); leave it out")
        default: break
        }
    }

    // MARK: Members

    private func framing() throws(Failure) -> Framing {
        // People also write the framing without quotes.
        switch value("framing").map({ $0.string ?? $0.text }) ?? "2.3" {
        case "2.1": return .v2_1
        case "2.2": return .v2_2
        case "2.3": return .v2_3
        case let other: throw Failure("there is no framing '\(other.prefix(60))'; there are 2.1, 2.2 and 2.3")
        }
    }

    private func transport() throws(Failure) -> CapturedTransport {
        switch try text("transport")?.lowercased() ?? "tcp" {
        case "tcp": return .tcp
        case "udp": return .udp
        case let other: throw Failure("there is no transport '\(other.prefix(60))'; there are tcp and udp")
        }
    }

    private func time() throws(Failure) -> CaptureTime {
        guard let value = object["time"] else { return CaptureTime(nanosecondsSinceEpoch: 0) }
        guard case .number(let text) = value, let time = CaptureTime(seconds: Self.withoutExponent(text)) else {
            throw Failure("the time \(value.text.prefix(60)) is not a number of seconds")
        }
        return time
    }

    /// Returns a number such as `1.5e3` as `1500.0`. A `Double` would lose the nanoseconds.
    private static func withoutExponent(_ number: String) -> String {
        guard number.utf8.contains(where: { $0 > UInt8(ascii: "9") }) else { return number }
        let halves = number.lowercased().split(separator: "e")
        guard halves.count == 2, let exponent = Int(halves[1]), (0...18).contains(exponent) else { return number }
        let parts = halves[0].split(separator: ".")
        let fraction = parts.dropFirst().joined() + String(repeating: "0", count: exponent + 1)
        return "\(parts[0])\(fraction.prefix(exponent)).\(fraction.dropFirst(exponent))"
    }

    private func endpoint(_ text: String) throws(Failure) -> IPEndpoint {
        guard let endpoint = IPEndpoint(text) else {
            throw Failure("'\(text.prefix(60))' is not an address and port, such as 127.0.0.1:5555 or [::1]:5555")
        }
        return endpoint
    }

    /// Returns a member; nil if it is missing or null.
    private func value(_ name: String) -> JSONValue? {
        let value = object[name]
        return if case .null? = value { nil } else { value }
    }

    private func text(_ name: String) throws(Failure) -> String? {
        guard let value = value(name) else { return nil }
        guard let text = value.string else { throw Failure("\(name) must be a string, not \(value.text.prefix(60))") }
        return text
    }

    private func number<Number: FixedWidthInteger>(_ name: String) throws(Failure) -> Number? {
        guard let value = value(name) else { return nil }
        guard let number = value.integer.flatMap({ Number(exactly: $0) }) else {
            let form = value.string != nil ? "without quotes" : "without decimals, from \(Number.min) to \(Number.max)"
            throw Failure("\(name) must be a number \(form), not \(value.text.prefix(60))")
        }
        return number
    }
}

extension JSONValue {
    /// The bytes of an object whose only member is `body`.
    var soleBody: [UInt8]? { withoutFirst("body") == .object([]) ? self["body"]?.bytes : nil }
}
