import BINWire

/// The first error of a ``FieldCoder``. The coder keeps it, so that declarations need no `try`.
enum CodingFault {
    case writing(WireError)
    case reading(DecodingFailure.Reason, offset: Int, field: StaticString?)
    case declaration(String)

    func error<Custom: CustomMessage>(in message: Custom.Type) -> any Error {
        switch self {
        case .writing(let error): error
        case .declaration(let cause): SchemaError(cause, in: Custom.messageName)
        case .reading(let reason, let offset, let field):
            DecodingFailure(
                reason, offset: offset, capability: Custom.capability, message: Custom.messageName,
                field: field?.description)
        }
    }
}
