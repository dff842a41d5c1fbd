import BINWire
public import FoundationEssentials

// This module uses Foundation only in this file.

extension FieldCoder {
    /// Declares a point in time. It is sent without rounding.
    public mutating func field(_ name: StaticString, _ value: inout Date) {
        var seconds = value.timeIntervalSinceReferenceDate
        field(name, &seconds)
        value = Date(timeIntervalSinceReferenceDate: seconds)
        refineDeclaration { $0.form = .date }
    }

    /// Declares a UUID, which is sent as a string of 16 bytes.
    public mutating func field(_ name: StaticString, _ value: inout UUID) {
        if isWriting {
            unsafe withUnsafeBytes(of: value.uuid) { unsafe write($0.bytes, as: name) }
        } else if isListing {
            declare(FieldDeclaration(name: "\(name)", form: .uuid))
        } else {
            readBytes(name, size: 16) { value = UUID(uuid: unsafe $0.unsafeLoadUnaligned(as: uuid_t.self)) }
        }
    }

    /// Declares bytes, which are sent like an array of `UInt8`.
    public mutating func field(_ name: StaticString, _ value: inout Data) {
        if isWriting {
            unsafe value.withUnsafeBytes { unsafe write($0.bytes, as: name) }
        } else if isListing {
            declare("\(name)", .text, .opaque)
        } else {
            readBytes(name) { bytes in value = unsafe bytes.withUnsafeBytes { unsafe Data($0) } }
        }
    }
}

extension Date: BuiltInValue {
    @usableFromInline static var blank: Self { Date(timeIntervalSinceReferenceDate: 0) }

    @usableFromInline mutating func code(_ name: StaticString, _ coder: inout FieldCoder) { coder.field(name, &self) }
}

extension UUID: BuiltInValue {
    /// `UUID()` would ask the system for random bytes.
    @usableFromInline static var blank: Self { UUID(uuid: (0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0)) }

    @usableFromInline mutating func code(_ name: StaticString, _ coder: inout FieldCoder) { coder.field(name, &self) }
}

extension Data: BuiltInValue {
    @usableFromInline static var blank: Self { Data() }

    @usableFromInline mutating func code(_ name: StaticString, _ coder: inout FieldCoder) { coder.field(name, &self) }
}

extension URL: BuiltInValue {
    @usableFromInline static var yieldsToConversion: Bool { true }
    @usableFromInline static let blank = URL(filePath: "/")

    @usableFromInline
    mutating func code(_ name: StaticString, _ coder: inout FieldCoder) {
        coder.code(name, &self, .plain, text: { $0.absoluteString.withBytes($1) }) {
            $0.validatedString().flatMap { URL(string: $0) }
        }
    }
}

extension Decimal: BuiltInValue {
    @usableFromInline static var yieldsToConversion: Bool { true }
    @usableFromInline static var blank: Self { Decimal() }

    @usableFromInline
    mutating func code(_ name: StaticString, _ coder: inout FieldCoder) {
        coder.code(name, &self, .decimal, text: { $0.withText($1) }) { Decimal(exactly: $0) }
    }

    /// Foundation's own conversion to a text takes a hundred times as long, so it serves only long significands.
    private func withText(_ body: (RawSpan) -> Void) {
        // Safe: the 20 bytes of a decimal are plain numbers. The comparison below shows whether these are its significand.
        let digits = unsafe withUnsafeBytes(of: self) { unsafe $0.loadUnaligned(fromByteOffset: 4, as: UInt64.self) }
        guard !isNaN, Decimal(digits) == significand.magnitude else { return description.withBytes(body) }
        ExactNumber(isNegative: sign == .minus, significand: UInt128(digits), exponent: exponent).withText(body)
    }

    /// Returns nil unless the text is a number that a decimal holds without rounding, or `NaN`.
    private init?(exactly text: RawSpan) {
        guard let number = ExactNumber(text) else {
            guard text.isEqual("NaN") else { return nil }
            self = .nan
            return
        }
        if let digits = UInt64(exactly: number.significand), Int8(exactly: number.exponent) != nil {
            self.init(sign: number.isNegative ? .minus : .plus, exponent: number.exponent, significand: Decimal(digits))
        } else {
            guard let decimal = Decimal(string: number.text), decimal.description == number.text else { return nil }
            self = decimal
        }
    }
}

extension DecodingFailure: LocalizedError {
    public var errorDescription: String? { description }
}

extension ConversionFailure: LocalizedError {
    public var errorDescription: String? { description }
}

extension MessageTooLong: LocalizedError {
    public var errorDescription: String? { description }
}

extension SchemaError: LocalizedError {
    public var errorDescription: String? { description }
}
