package import BINCapture
package import BINMessages
import BINWire

/// The value of a field that a schema declares as a floating-point or decimal number, a duration, a date or a UUID.
package enum FormValue {
    case double(Double)
    case float(Float)
    /// The seconds since 2001.
    case date(Double)
    case uuid([UInt8])
    /// The text of a decimal or a duration. It may be invalid.
    case exact([UInt8], FieldForm)

    /// The seconds from 1970 to 2001.
    private static let epoch: Int64 = 978_307_200

    /// Returns nil for a field of another form.
    package init?(_ node: FieldNode, _ bytes: RawSpan) {
        let bits = UInt64(bitPattern: node.value)
        switch node.form {
        case .double: self = .double(Double(bitPattern: bits))
        case .float: self = .float(Float(bitPattern: UInt32(truncatingIfNeeded: bits)))
        case .date: self = .date(Double(bitPattern: bits))
        case .uuid: self = .uuid((try? node.text.bytes(in: bytes).array) ?? [])
        case .decimal, .duration: self = .exact((try? node.text.bytes(in: bytes).array) ?? [], node.form)
        default: return nil
        }
    }

    /// Parses a value as people or ``json`` write it. A date is a date and time, or the seconds since 1970.
    package init?(_ text: String, as form: FieldForm) {
        // A number that is too large must not become an infinity.
        func isInRange(_ number: some FloatingPoint) -> Bool { number.isFinite || !text.contains(where: \.isNumber) }
        switch form {
        case .double:
            guard let number = Double(text), isInRange(number) else { return nil }
            self = .double(number)
        case .float:
            guard let number = Float(text), isInRange(number) else { return nil }
            self = .float(number)
        case .date:
            if let time = CaptureTime(text: text[...]) ?? CaptureTime(text: "\(text) 00:00") {
                let (seconds, nanoseconds) = time.nanosecondsSinceEpoch.quotientAndRemainder(dividingBy: 1_000_000_000)
                self = .date(Double(seconds - Self.epoch) + Double(nanoseconds) / 1e9)
            } else {
                // A larger number is probably in milliseconds.
                guard let seconds = Double(text), seconds.isFinite ? seconds.magnitude < 1e11 : isInRange(seconds)
                else {
                    return nil
                }
                self = .date(seconds - Double(Self.epoch))
            }
        case .uuid:
            guard let bytes = [UInt8](hexadecimal: text.filter { $0 != "-" }), bytes.count == 16 else { return nil }
            self = .uuid(bytes)
        case .decimal where text == "NaN": self = .exact(Array(text.utf8), form)
        case .decimal, .duration:
            guard let number = ExactNumber(typed: text), form == .decimal ? number.fitsDecimal : number.duration != nil
            else { return nil }
            // A text that needs no change keeps its bytes.
            let isPlain = text.withBytes { ExactNumber($0) != nil }
            self = .exact(Array((isPlain ? text : number.text).utf8), form)
        default: return nil
        }
    }

    /// Parses a value that a person has typed. A date of few digits is a day, such as 20270301, and no second of 1970.
    package init?(typed text: String, as form: FieldForm) {
        let isDay = form == .date && (2...8).contains(text.count) && text.utf8.allSatisfy { (48...57).contains($0) }
        guard isDay else {
            self.init(text, as: form)
            return
        }
        guard let day = CaptureTime(day: text) else { return nil }
        self = .date(Double(day.nanosecondsSinceEpoch / 1_000_000_000 - Self.epoch))
    }

    /// The content of the field's string.
    var bytes: [UInt8] {
        switch self {
        case .double(let number), .date(let number): [UInt8](littleEndian: number.bitPattern)
        case .float(let number): [UInt8](littleEndian: number.bitPattern)
        case .uuid(let bytes), .exact(let bytes, _): bytes
        }
    }

    /// Whether the value has a place in the order of its form.
    package var isOrdered: Bool { number != nil || exactNumber != nil }

    /// Returns -1, 0 or 1 if this value is below, equal to or above another one of its form; nil if they have no order.
    package func compare(with other: FormValue) -> Int? {
        func order<Number: Comparable>(_ left: Number?, _ right: Number?) -> Int? {
            guard let left, let right else { return nil }
            return left < right ? -1 : left > right ? 1 : left == right ? 0 : nil
        }
        return order(exactNumber, other.exactNumber) ?? order(number, other.number)
    }

    private var exactNumber: ExactNumber? {
        if case .exact(let bytes, _) = self { ExactNumber(bytes.span.bytes) } else { nil }
    }

    /// The value of a floating-point number or a date.
    package var number: Double? {
        switch self {
        case .double(let number), .date(let number): number
        case .float(let number): Double(number)
        case .uuid, .exact: nil
        }
    }

    /// Returns the value for people. A date that no calendar shows is given in seconds since 1970.
    package func text(by clock: WallClock = .local) -> String {
        if let number, !number.isFinite { return number.isNaN ? "NaN" : number < 0 ? "-Infinity" : "Infinity" }
        switch self {
        case .double(let number): return "\(number)"
        case .float(let number): return "\(number)"
        case .date(let seconds):
            guard let (whole, fraction) = Self.split(seconds, decimals: 6) else {
                return "\(seconds + Double(Self.epoch))"
            }
            return clock.text(secondsSinceEpoch: whole, fraction: fraction)
        case .exact(let bytes, _): return String(printing: bytes.span.bytes, limit: FieldText.longestText)
        case .uuid(let bytes):
            var digits: [UInt8] = []
            digits.reserveCapacity(36)
            for (index, byte) in bytes.enumerated() {
                if (4...10).contains(index), index % 2 == 0 { digits.append(UInt8(ascii: "-")) }
                digits.append((byte >> 4).hexadecimalDigit)
                digits.append((byte & 15).hexadecimalDigit)
            }
            return String(decoding: digits, as: UTF8.self)
        }
    }

    /// The value in JSON: a number or a string that gives the same bytes again, and otherwise the bytes themselves.
    var json: JSONValue {
        func isExact(_ text: String, _ form: FieldForm) -> Bool { FormValue(text, as: form)?.bytes == bytes }
        let form: FieldForm
        switch self {
        case .uuid: return .string(text())
        case .exact(_, let own): form = own
        // Swift prints the shortest text that gives a finite number again.
        case .double(let number) where number.isFinite: return .number("\(number)")
        case .double: form = .double
        case .float: form = .float
        case .date(let seconds) where seconds.isFinite:
            // In a `Double`, the seconds since 1970 have fewer decimals than those since 2001.
            let decimals = (6...9).lazy.compactMap { Self.split(seconds, decimals: $0) }.map { "\($0)\($1)" }
            let shifted = "\(seconds + Double(Self.epoch))"
            if let text = decimals.first(where: { isExact($0, .date) }) { return .number(text) }
            return isExact(shifted, .date) ? .number(shifted) : ["hex": .string(bytes.hexadecimal)]
        case .date: form = .date
        }
        let text = text()
        guard isExact(text, form) else { return ["hex": .string(bytes.hexadecimal)] }
        return number?.isFinite == true ? .number(text) : .string(text)
    }

    /// Returns the seconds since 1970 and the fraction after them, such as `.25`; nil beyond 30,000 years.
    private static func split(_ seconds: Double, decimals: Int) -> (whole: Int64, fraction: String)? {
        guard seconds.magnitude < 1e12 else { return nil }
        let (whole, unit) = (seconds.rounded(.down), (0..<decimals).reduce(Int64(1)) { unit, _ in unit * 10 })
        let (carry, parts) = Int64(((seconds - whole) * Double(unit)).rounded()).quotientAndRemainder(dividingBy: unit)
        var shortened = unit + parts
        while shortened > 1, shortened % 10 == 0 { shortened /= 10 }
        return (Int64(whole) + carry + epoch, parts == 0 ? "" : "." + "\(shortened)".dropFirst())
    }
}

extension CaptureTime {
    /// The local midnight at which a day such as 2027-03-01 or 20270301 begins; nil for other texts.
    package init?(day text: String) {
        guard let day = text.wholeMatch(of: /(\d{4})-?(\d\d)-?(\d\d)/) else { return nil }
        self.init(text: "\(day.1)-\(day.2)-\(day.3) 00:00")
    }
}
