import BINWire

/// The first error of a ``FieldCoder``. The coder keeps it, so that declarations need no `try`.
indirect enum CodingFault: Sendable {
    case tooLong(field: StaticString?, limit: Int)
    case reading(DecodingFailure.Reason, offset: Int, field: StaticString?, cause: String? = nil)
    case conversion(any Error, field: StaticString)
    case declaration(String)
    case tooDeep

    func error<Custom: CustomMessage>(in message: Custom.Type) -> any Error {
        switch self {
        case .tooLong(let field, let limit):
            return MessageTooLong(message: Custom.messageName, field: field?.description, limit: limit)
        case .declaration(let cause): return SchemaError(cause, in: Custom.messageName)
        case .tooDeep: return SchemaError(SchemaLimits.tooDeep, in: Custom.messageName)
        case .conversion(let error, let field):
            return ConversionFailure(message: Custom.messageName, field: field.description, cause: error)
        case .reading(let reason, let offset, let field, let cause):
            var failure = DecodingFailure(
                reason, offset: offset, capability: Custom.capability, message: Custom.messageName,
                field: field?.description)
            failure.cause = cause
            return failure
        }
    }
}

/// The error for a message or a row that does not fit into a packet.
public struct MessageTooLong: Error, Hashable, Sendable, CustomStringConvertible {
    /// The name of the message.
    public let message: String
    /// The field at which the limit was reached; nil if only the end of the packet does not fit.
    public let field: String?
    /// The maximum size in bytes.
    public let limit: Int

    package init(message: String, field: String?, limit: Int) {
        self.message = message
        self.field = field
        self.limit = limit
    }

    public var description: String {
        "\(message) exceeds the limit of \(limit) bytes" + (field.map { " in its field '\($0)'" } ?? "")
    }
}
