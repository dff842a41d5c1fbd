/// A type of your own that is sent as a value of another type.
///
/// ```swift
/// struct Percent: FieldConvertible {
///     struct OutOfRange: Error {}
///     var value: Int32 = 0
///
///     init() {}
///
///     init(fieldValue: Int32) throws {
///         guard (0...100).contains(fieldValue) else { throw OutOfRange() }
///         value = fieldValue
///     }
///
///     func fieldValue() -> Int32 { value }
/// }
/// ```
public protocol FieldConvertible {
    /// The type in the packet: any type that a field can have.
    associatedtype FieldValue

    /// Converts a received value. An error refuses the packet with a ``ConversionFailure``.
    init(fieldValue: FieldValue) throws

    /// Returns the value to send. An error refuses the message with a ``ConversionFailure``.
    func fieldValue() throws -> FieldValue
}

/// The error of a ``FieldConvertible``, with the field in which it occurred.
public struct ConversionFailure: Error, CustomStringConvertible {
    /// The name of the message.
    public let message: String
    public let field: String
    /// The error that the conversion has thrown.
    public let cause: any Error

    public var description: String { "\(message): cannot convert the field \(field): \(cause)" }
}
