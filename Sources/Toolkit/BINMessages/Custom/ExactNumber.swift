import BINWire

/// A decimal number without rounding. Decimals and durations are sent as its text (UM-15).
package struct ExactNumber: Hashable, Sendable {
    package let isNegative: Bool
    /// The digits, without zeros at their end.
    package let significand: UInt128
    /// The power of ten by which the digits are multiplied.
    package let exponent: Int

    /// The maximum length of a text in bytes. No decimal of Foundation needs half as many.
    private static let longestText = 400

    package init(isNegative: Bool, significand: UInt128, exponent: Int) {
        var digits = significand
        var power = significand == 0 ? 0 : exponent
        while digits != 0 {
            var shorter = digits
            guard shorter.removeLastDigit() == 0 else { break }
            digits = shorter
            power += 1
        }
        self.isNegative = isNegative && digits != 0
        self.significand = digits
        self.exponent = power
    }

    /// Parses a text such as `-12.50`. Returns nil for any other form, and if the digits need more than 128 bits.
    package init?(_ text: RawSpan) {
        guard (1...Self.longestText).contains(text.byteCount) else { return nil }
        let start = text.uint8(uncheckedAt: 0) == UInt8(ascii: "-") ? 1 : 0
        var digits: UInt128 = 0
        // Zeros count only if another digit follows, so that those at the end cannot overflow.
        var zeros = 0
        var point: Int?
        for index in start..<text.byteCount {
            let byte = text.uint8(uncheckedAt: index)
            let isBetweenDigits = index > start && index + 1 < text.byteCount
            if byte == UInt8(ascii: "."), point == nil, isBetweenDigits {
                point = index
            } else if byte == UInt8(ascii: "0") {
                zeros += 1
            } else {
                let digit = byte &- UInt8(ascii: "0")
                guard digit <= 9, let shifted = digits.times(tenToThe: exchange(&zeros, with: 0) + 1),
                    shifted <= .max - UInt128(digit)
                else { return nil }
                digits = shifted + UInt128(digit)
            }
        }
        guard text.byteCount > start else { return nil }
        let decimals = point.map { text.byteCount - $0 - 1 } ?? 0
        self.init(isNegative: start == 1, significand: digits, exponent: zeros - decimals)
    }

    /// Parses a number that a person or a JSON tool has written. It may have an exponent, as in `1e-05`.
    package init?(typed text: String) {
        let parts = text.lowercased().split(separator: "e", maxSplits: 1, omittingEmptySubsequences: false)
        guard let number = String(parts[0]).withBytes({ ExactNumber($0) }),
            let power = parts.count == 1 ? 0 : Int8(parts[1])
        else { return nil }
        self.init(
            isNegative: number.isNegative, significand: number.significand, exponent: number.exponent + Int(power))
    }

    /// The shortest text without an exponent.
    package var text: String {
        var text = ""
        withText { text = String(ascii: $0) }
        return text
    }

    func withText(_ body: (RawSpan) -> Void) {
        let decimals = max(0, -exponent)
        // A significand has at most 39 digits. The others are the sign, the point and a leading zero.
        let room = abs(exponent) + 42
        // Safe: each store is checked against the room, and only the stored bytes are read.
        unsafe withUnsafeTemporaryAllocation(byteCount: room, alignment: 1) { bytes in
            var (rest, start, place) = (significand, room, 0)
            func prepend(_ byte: UInt8) {
                start -= 1
                precondition(start >= 0, "the room fits each number")
                unsafe bytes[start] = byte
            }
            while rest != 0 || place <= decimals {
                if place == decimals, decimals > 0 { prepend(UInt8(ascii: ".")) }
                prepend(UInt8(ascii: "0") + (place < exponent ? 0 : rest.removeLastDigit()))
                place += 1
            }
            if isNegative { prepend(UInt8(ascii: "-")) }
            body(unsafe bytes.bytes.extracting(droppingFirst: start))
        }
    }
}

extension ExactNumber: Comparable {
    package static func < (left: Self, right: Self) -> Bool {
        guard left.isNegative == right.isNegative else { return left.isNegative }
        return left.isNegative ? right.hasSmallerMagnitude(than: left) : left.hasSmallerMagnitude(than: right)
    }

    private func hasSmallerMagnitude(than other: Self) -> Bool {
        let common = min(exponent, other.exponent)
        guard let own = significand.times(tenToThe: exponent - common) else { return false }
        return other.significand.times(tenToThe: other.exponent - common).map { own < $0 } ?? true
    }
}

extension ExactNumber {
    /// Creates the number of seconds in a duration.
    init(_ duration: Duration) {
        let attoseconds = duration.attoseconds
        self.init(isNegative: attoseconds < 0, significand: attoseconds.magnitude, exponent: -18)
    }

    /// Whether a `Decimal` holds the number exactly.
    package var fitsDecimal: Bool {
        exponent >= Int8.min && significand.times(tenToThe: max(0, exponent - Int(Int8.max))) != nil
    }

    /// The duration of this many seconds; nil if a `Duration` cannot hold it exactly.
    package var duration: Duration? {
        guard exponent >= -18, let magnitude = significand.times(tenToThe: exponent + 18) else { return nil }
        let duration = Int128(exactly: magnitude).map { Duration(attoseconds: isNegative ? -$0 : $0) }
        // Printing a duration traps if its seconds need more than 64 bits.
        return duration.flatMap { (Duration.seconds(Int64.min) ... .seconds(Int64.max)).contains($0) ? $0 : nil }
    }
}

extension UInt128 {
    @inline(__always)
    fileprivate mutating func removeLastDigit() -> UInt8 {
        // A division of 64 bits is several times as fast.
        let rest = self <= UInt128(UInt64.max) ? UInt128(UInt64(truncatingIfNeeded: self) / 10) : self / 10
        defer { self = rest }
        return UInt8(truncatingIfNeeded: self &- rest &* 10)
    }

    /// Returns nil after an overflow.
    @inline(__always)
    fileprivate func times(tenToThe power: Int) -> UInt128? {
        var product = self
        for _ in 0..<power where product != 0 {
            guard product <= .max / 10 else { return nil }
            product &*= 10
        }
        return product
    }
}
