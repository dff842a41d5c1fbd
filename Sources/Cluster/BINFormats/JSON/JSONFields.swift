import BINCapture
package import BINMessages
import BINWire

/// The fields of a packet, read from the JSON that ``FieldJSON`` writes.
package struct JSONFields: FieldSource {
    private let object: JSONValue
    let composer: PacketComposer

    /// - Parameter composer: composes packets that are nested in fields.
    package init(_ object: JSONValue, _ composer: PacketComposer) {
        self.object = object
        self.composer = composer
    }

    package func has(_ name: String) -> Bool { object[name] != nil && !isCompanion(name) }

    package func name(besides fields: ArraySlice<StaticString>) -> String? {
        guard case .object(let members) = object else { return nil }
        // Members usually have the order of the fields.
        var expected = fields.startIndex
        for index in members.indices {
            let found = members[index].name.withBytes { name in
                fields[expected...].firstIndex { name.isEqual($0) } ?? fields.firstIndex { name.isEqual($0) }
            }
            if let found {
                expected = found + 1
            } else if !isCompanion(members[index].name) {
                return members[index].name
            }
        }
        return nil
    }

    /// Returns whether a member only repeats the digits of a large integer.
    private func isCompanion(_ name: String) -> Bool {
        name.hasSuffix("Text") && exactDigits(String(name.dropLast(4))) != nil
    }

    /// Returns the digits that come as a text beside a large integer.
    private func exactDigits(_ name: String) -> String? {
        guard object[name] != nil, let digits = object[name + "Text"]?.string else { return nil }
        return Int128(digits).map { $0.magnitude >= 1 << 53 } == true ? digits : nil
    }

    /// Returns whether a large number is written as tools write a `Double`: exactly, with an exponent, or filled with zeros.
    private static func mayBeRounded(_ digits: String) -> Bool {
        if let number = Int64(digits), number.magnitude < 1 << 53 { return false }
        guard let whole = Int128(digits) else { return true }
        guard whole.magnitude >= 1 << 53 else { return false }
        let filling = digits.drop { $0 == "-" }.dropFirst(whole.magnitude < 100_000_000_000_000_000 ? 16 : 17)
        let isFilled = !filling.isEmpty && filling.allSatisfy { $0 == "0" }
        return isFilled || Double(exactly: whole) != nil
    }

    /// Returns the value of a field, and notes what to say if it does not fit.
    func value(_ name: String, _ expected: StaticString) -> JSONValue? {
        var value: JSONValue?
        if case .object(let members) = object {
            // Members usually have the order of the fields.
            let next = composer.latestMember + 1
            let isNext = next < members.count && members[next].name.hasBytes(of: name)
            if let index = isNext ? next : members.position(of: name) {
                composer.latestMember = index
                value = members[index].value
            }
        }
        if composer.notesFields { composer.latestField = (name, value, expected) }
        return value
    }

    package func integer(_ name: String, _ meaning: Meaning) -> Int64? {
        let kind: StaticString =
            meaning.flagNames == nil ? "a whole number in its range" : "a number or a list of known flags"
        guard var value = value(name, kind) else { return nil }
        if let digits = value.string {
            if meaning == .unixTime, let day = CaptureTime(day: digits) {
                return day.nanosecondsSinceEpoch / 1_000_000_000
            }
            // Many tools quote an integer of 64 bits, and the name of a member always has quotes.
            value = .number(digits)
        } else if case .number(let digits) = value, Self.mayBeRounded(digits), let exact = exactDigits(name) {
            // A number that differs from the rounded text was edited, and replaces the text.
            if Double(digits) == Double(exact) { value = .number(exact) }
        }
        if let names = meaning.flagNames, let array = value.array {
            let strings = array.compactMap(\.string)
            guard strings.count == array.count else { return nil }
            return names.value(of: strings).map(Int64.init)
        }
        if meaning == .boolean, case .bool(let isTrue) = value { return isTrue ? 1 : 0 }
        return meaning == .contactID || meaning == .bits ? value.bits64 : value.integer
    }

    package func bytes(_ name: String, _ meaning: Meaning) -> [UInt8]? {
        guard let value = value(name, "a text that is not too long, or the form that inspect --json prints") else {
            return nil
        }
        switch meaning {
        case .keyValues: return keyValues(value)
        case .flagNames:
            guard let names = value.array else { return value.bytes }
            let words = names.compactMap(\.string)
            return words.count == names.count ? Array(words.joined(separator: " ").utf8) : nil
        case .untypedVariables: return variables(value, .untyped)
        case .typedVariables: return variables(value, .typed)
        case .untypedProfiles: return profiles(value, .untyped)
        case .typedProfiles: return profiles(value, .typed)
        case .rawAddress: return address(value)
        case .chunks, .unsizedChunks: return composer.chunks(value, of: object, sized: meaning == .chunks)
        default: return value.bytes ?? composer.embedded(value)
        }
    }

    package func integers(_ name: String) -> [Int64]? {
        guard let array = value(name, "a list of whole numbers")?.array else { return nil }
        let integers = array.compactMap(\.integer)
        return integers.count == array.count ? integers : nil
    }

    package func texts(_ name: String) -> [[UInt8]]? {
        guard let array = value(name, "a list of texts")?.array else { return nil }
        let texts = array.compactMap(\.bytes)
        return texts.count == array.count ? texts : nil
    }

    package func records(_ name: String) -> [any FieldSource]? {
        value(name, "a list of objects")?.array?.map { JSONFields($0, composer) }
    }

    package func group(_ name: String) -> (any FieldSource)? {
        object[name].map { JSONFields($0, composer) }
    }

    /// Returns an object as compact JSON text. An empty object becomes an empty text, as in OpenSIPS packets.
    private func keyValues(_ value: JSONValue) -> [UInt8]? {
        guard case .object(let members) = value, value["hex"] == nil || members.count != 1 else { return value.bytes }
        guard !members.isEmpty else { return [] }
        // Servers and our JSON writer use different escapes, so the map is written again in the servers' form.
        let bytes = Array(value.text.utf8)
        return KeyValues(bytes.span.bytes).map { Array($0.text.utf8) }
    }

    private func variables(_ value: JSONValue, _ form: DialogText.Form) -> [UInt8]? {
        guard let list = value.array else { return value.bytes }
        var records: [DialogText.Record] = []
        for item in list {
            guard let name = item["name"]?.bytes, let content = item["value"] else { return nil }
            guard let type = (item["type"] ?? 1).integer.flatMap({ UInt8(exactly: $0) }) else { return nil }
            if type == DialogText.Record.booleanType, case .bool(let isTrue) = content {
                records.append(DialogText.Record(name: name, type: type, number: isTrue ? 1 : 0))
                continue
            }
            let bytes = content.integer.map { Array("\($0)".utf8) } ?? content.bytes ?? composer.embedded(content)
            guard let bytes, (DialogText.Record.stringType...DialogText.Record.booleanType).contains(type) else {
                return nil
            }
            let record = DialogText.Record(name: name, type: type, value: bytes)
            guard record.isReadable else { return nil }
            records.append(record)
        }
        return DialogText.write(records, form)
    }

    private func profiles(_ value: JSONValue, _ form: DialogText.Form) -> [UInt8]? {
        guard let list = value.array else { return value.bytes }
        var records: [DialogText.Record] = []
        for item in list {
            guard let name = item["name"]?.bytes, let content = item["value"]?.bytes else { return nil }
            let suffix = Array((item["suffix"]?.string ?? "").utf8)
            records.append(DialogText.Record(name: name + suffix, value: content))
        }
        return DialogText.write(records, form)
    }

    private func address(_ value: JSONValue) -> [UInt8]? {
        guard let family = value["family"]?.integer, let length = value["length"]?.integer else { return value.bytes }
        guard let text = value["address"]?.string else { return nil }
        var bytes: [UInt8] = []
        if length == 4 {
            bytes = text.split(separator: ".").compactMap { UInt8($0) }
        } else {
            for group in text.split(separator: ":") {
                guard let number = UInt16(group, radix: 16) else { return nil }
                bytes += [UInt8(number >> 8), UInt8(truncatingIfNeeded: number)]
            }
        }
        guard bytes.count == Int(length) else { return nil }
        bytes += value["unused"]?.bytes ?? [UInt8](repeating: 0, count: 16 - bytes.count)
        guard bytes.count == 16 else { return nil }
        return [family, length].flatMap { [UInt8](littleEndian: Int32(truncatingIfNeeded: $0)) } + bytes
    }
}
