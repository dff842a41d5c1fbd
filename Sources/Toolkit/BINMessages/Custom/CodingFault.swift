import BINWire

/// The first error of a ``FieldCoder``. The coder keeps it, so that declarations need no `try`.
enum CodingFault {
    case writing(WireError)
    case reading(DecodingFailure.Reason, offset: Int, field: StaticString?, cause: String? = nil)
    case conversion(any Error, field: StaticString)
    case declaration(String)

    func error<Custom: CustomMessage>(in message: Custom.Type) -> any Error {
        switch self {
        case .writing(let error): return error
        case .declaration(let cause): return SchemaError(cause, in: Custom.messageName)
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
