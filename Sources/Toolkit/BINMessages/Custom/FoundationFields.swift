public import FoundationEssentials

// Core uses only these three value types of Foundation, and only in this file.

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
            unsafe withUnsafeBytes(of: value.uuid) { unsafe write($0.bytes) }
        } else if isListing {
            declare(FieldDeclaration(name: "\(name)", form: .uuid))
        } else {
            readBytes(name, size: 16) { value = UUID(uuid: unsafe $0.unsafeLoadUnaligned(as: uuid_t.self)) }
        }
    }

    /// Declares bytes, which are sent like an array of `UInt8`.
    public mutating func field(_ name: StaticString, _ value: inout Data) {
        if isWriting {
            unsafe value.withUnsafeBytes { unsafe write($0.bytes) }
        } else if isListing {
            declare("\(name)", .text, .opaque)
        } else {
            readBytes(name) { bytes in value = unsafe bytes.withUnsafeBytes { unsafe Data($0) } }
        }
    }
}

extension Date: BuiltInValue {
    @usableFromInline
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self? {
        coder.code(value ?? Date(timeIntervalSinceReferenceDate: 0)) { $0.field(name, &$1) }
    }
}

extension UUID: BuiltInValue {
    @usableFromInline
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self? {
        // `UUID()` would ask the system for random bytes.
        coder.code(value ?? UUID(uuid: (0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0))) { $0.field(name, &$1) }
    }
}

extension Data: BuiltInValue {
    @usableFromInline
    static func code(_ name: StaticString, _ value: Self?, _ coder: inout FieldCoder) -> Self? {
        coder.code(value ?? Data()) { $0.field(name, &$1) }
    }
}
