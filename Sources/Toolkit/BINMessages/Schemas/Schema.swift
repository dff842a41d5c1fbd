import BINWire

/// The description of your own messages, for the option `--schema` of `opensips-bin` and for other languages.
public struct Schema: Sendable {
    package let messages: [MessageSchema]

    /// Describes each version of each message.
    /// - Throws: ``SchemaError`` if the tools could not use a declaration, for example because two fields have one name.
    public init(_ types: any CustomMessage.Type...) throws {
        messages = try types.flatMap { try $0.schemas }
        // The catalogue only checks the messages, so it needs no names.
        do { _ = try Catalogue.declared.adding(messages, lasting: { _ in "" }) } catch {
            throw SchemaError(error.cause, in: messages[error.message].name)
        }
    }

    /// The content of a schema file, in the format of `Spec/layouts.json`.
    public var json: String { SchemaJSON.file(messages) }
}

/// A mistake in the declaration of a message, or in a schema file.
public struct SchemaError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The place of the mistake, and its cause.
    public let description: String

    package init(_ cause: String, in place: String) { description = "\(place): \(cause)".printable }
}

extension CustomMessage {
    fileprivate static var schemas: [MessageSchema] {
        get throws {
            try checkDeclaration()
            return try (1...listing(.max).latest).map { version in
                MessageSchema(
                    name: messageName,
                    identity: .packet(capability, type: wireType, version: version, routing: .trailer),
                    framing: .v2_3, layouts: [("v\(version)", ReleaseSet())], fields: try listing(version).fields)
            }
        }
    }

    private static func listing(_ version: Int16) throws -> (fields: [FieldDeclaration], latest: Int16) {
        let coder = FieldCoder(listing: Self.self, version: version)
        try coder.check(Self.self)
        return (coder.declarations, coder.version)
    }
}
