public import BINWire

/// The reason why a packet cannot be read, and the place of the error.
public struct DecodingFailure: Error, Hashable, Sendable {
    public enum Reason: Hashable, Sendable {
        case wire(WireError.Code)
        case undeclaredCapability
        /// The capability is declared, but has no message of this packet type.
        case undeclaredType(Int32)
        /// The message has no layout with this version.
        case undeclaredVersion(Int16)
        /// Encoding the decoded fields again gives other bytes.
        case reencodesDifferently
        /// The releases that the sender may run have no layout that fits the packet.
        case wrongRelease(ReleaseSet)
        /// A text is not UTF-8. Only ``ReplicationConsumer`` and ``CustomMessage`` report this.
        case notUTF8
    }

    public let reason: Reason
    /// The offset of the error in the packet, in bytes.
    public let offset: Int
    public let capability: String
    public let message: String?
    /// The name of the layout in which the packet was read; nil if none was chosen.
    public let layout: String?
    /// The name of the field that could not be read; nil if the error is not in a field.
    public let field: String?
    /// The cause in words, if it says more than ``reason``.
    var cause: String?

    public init(
        _ reason: Reason, offset: Int, capability: String, message: String? = nil, layout: String? = nil,
        field: String? = nil
    ) {
        self.reason = reason
        self.offset = offset
        self.capability = capability
        self.message = message
        self.layout = layout
        self.field = field
    }
}

extension DecodingFailure.Reason {
    /// The name of the reason, as in the test vectors.
    public var name: String {
        switch self {
        case .wire(let code): code.rawValue
        case .undeclaredCapability: "undeclaredCapability"
        case .undeclaredType: "undeclaredType"
        case .undeclaredVersion: "undeclaredVersion"
        case .reencodesDifferently: "reencodesDifferently"
        case .wrongRelease: "wrongRelease"
        case .notUTF8: "notUTF8"
        }
    }
}

extension DecodingFailure: CustomStringConvertible {
    /// Example: `dialog-dlg-repl deleted (D-K): callid at offset 31: a string runs past the end of the packet`.
    public var description: String {
        var words = capability
        if let message { words += " \(message)" }
        if let layout { words += " (\(layout))" }
        words += ": "
        if let field { words += "\(field) at offset \(offset): " }
        if let cause { return words + cause }
        switch reason {
        case .wire(let code): words += "\(code)"
        case .undeclaredCapability: words += "the capability is not declared"
        case .undeclaredType(let type): words += "type \(type) is not declared"
        case .undeclaredVersion(let version): words += "no layout has version \(version)"
        case .reencodesDifferently: words += "encoded again from its fields, the packet differs at offset \(offset)"
        case .wrongRelease(let releases): words += "the packet fits no layout of \(releases)"
        case .notUTF8: words += "the text is not UTF-8"
        }
        return words
    }
}
