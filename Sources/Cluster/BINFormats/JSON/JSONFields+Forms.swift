package import BINMessages
import BINWire

extension JSONFields: FormSource {
    package func integer(_ field: FieldLabel, cases: [Int64: String]) -> Int64? {
        let name = field.name.description
        switch field.form {
        case .double, .date:
            return content(field, size: 8).map { Int64(bitPattern: $0.span.bytes.uint64(uncheckedAt: 0)) }
        case .float:
            return content(field, size: 4).map { Int64(Int32(bitPattern: $0.span.bytes.uint32(uncheckedAt: 0))) }
        default:
            if let number = integer(name, field.meaning) { return number }
            guard !cases.isEmpty, let word = value(name, "a whole number, or the name of a case")?.string else {
                return nil
            }
            return cases.first { $0.value == word }?.key
        }
    }

    package func bytes(_ field: FieldLabel) -> [UInt8]? { content(field, size: field.form == .uuid ? 16 : nil) }

    package func records(_ field: FieldLabel) -> [any FieldSource]? {
        let name = field.name.description
        func element(_ value: JSONValue) -> JSONFields { JSONFields(.object([(name, value)]), composer) }
        func entry(_ key: JSONValue, _ value: JSONValue) -> JSONFields {
            JSONFields(.object([(name + "Key", key), (name, value)]), composer)
        }
        switch field.form {
        case .optional: return value(name, "a value or null").map { $0 == .null ? [] : [element($0)] }
        case .list: return value(name, "a list")?.array?.map(element)
        default:
            let value = value(name, #"an object, or a list of {"key":…,"value":…}"#)
            if case .object(let members)? = value { return members.map { entry(.string($0), $1) } }
            let entries = value?.array?.compactMap { pair in
                pair["key"].flatMap { key in pair["value"].map { entry(key, $0) } }
            }
            return entries?.count == value?.array?.count ? entries : nil
        }
    }

    /// Returns the content of the string that carries a number, a date or a UUID.
    /// - Parameter size: nil for any.
    private func content(_ field: FieldLabel, size: Int?) -> [UInt8]? {
        let expected: StaticString =
            switch field.form {
            case .date: #"seconds since 1970 (not milliseconds), or a time such as "2026-11-22 12:01:56Z""#
            case .uuid: "a UUID of 32 hexadecimal digits"
            case .decimal: #"a decimal number of up to 38 digits, such as "0.0125""#
            case .duration: #"a number of seconds with up to 18 decimals, such as "1.5""#
            default: #"a number in its range, "NaN", "Infinity" or "-Infinity""#
            }
        let value = value(field.name.description, expected)
        switch value {
        case .number(let text)?: return FormValue(text, as: field.form)?.bytes
        case .string(let text)?: return FormValue(typed: text, as: field.form)?.bytes
        default: return value?.bytes.flatMap { $0.count == size ?? $0.count ? $0 : nil }
        }
    }
}
