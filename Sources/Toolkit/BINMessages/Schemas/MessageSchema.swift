package import BINWire

/// One entry of a schema file: a message in one version.
package struct MessageSchema: Sendable {
    package let name: String
    package let identity: MessageIdentity
    package let framing: Framing
    package let layouts: [(name: String, releases: ReleaseSet)]
    package let fields: [FieldDeclaration]

    package init(
        name: String, identity: MessageIdentity, framing: Framing, layouts: [(name: String, releases: ReleaseSet)],
        fields: [FieldDeclaration]
    ) {
        (self.name, self.identity, self.framing, self.layouts, self.fields) = (name, identity, framing, layouts, fields)
    }

    package init(_ candidate: MessageCandidate) {
        self.init(
            name: "\(candidate.name)", identity: candidate.identity, framing: candidate.framing,
            layouts: candidate.layouts, fields: candidate.fields)
    }
}

/// The limits that bound the time and memory for a schema and for its packets.
package enum SchemaLimits {
    package static let megabytes = 4
    package static let messages = 1024
    /// The number of fields in one message, at all depths.
    static let fields = 256
    /// The number of lists, groups and conditions around a field.
    static let depth = 8
    static let nameBytes = 64
    /// The number of named values of one field.
    package static let cases = 1024
    /// The number of elements in a list. Each takes at least two bytes.
    static let elements = PacketCapacity.elements(ofAtLeast: 2)

    /// Names appear without escapes in JSON, filters and terminals.
    static func isName(_ name: String) -> Bool {
        (1...nameBytes).contains(name.utf8.count)
            && name.unicodeScalars.allSatisfy {
                $0.properties.isAlphabetic || "0123456789-_.:".unicodeScalars.contains($0)
            }
    }

    static let tooDeep = "fields may be nested at most \(depth) levels deep"
}

/// The reason why a message cannot be added to a catalogue.
package struct SchemaFault: Error {
    package let cause: String
    /// The index of the message in its schema.
    package var message = 0
    /// The index of the field at each depth; empty if the fault concerns the whole message.
    package var fields: [Int] = []
}
