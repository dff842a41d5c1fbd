/// A message as one release sends and reads it.
struct MessageRole: Sendable {
    let message: String
    let identity: MessageIdentity
    /// The fields that the release sends in this message.
    let fields: [FieldDeclaration]
    /// The Swift type of the message. Several types can have the same capability, packet type and name.
    let declaration: ObjectIdentifier
    /// Returns the fields that the release reads in a packet with the given version; nil if it drops the packet.
    let reading: @Sendable (Int16?) -> [FieldDeclaration]?
}

extension Message {
    /// Returns the role of the message in a release; nil if the release does not have it. Uses the first layout if the release has
    /// several.
    static func role(in release: Release) -> MessageRole? {
        guard let layout = Layout.allCases.first(where: { releases(in: $0).contains(release) }),
            let identity = identity(in: layout)
        else { return nil }
        return MessageRole(
            message: name.description, identity: identity, fields: Recorder.fields(of: Self.self, in: layout),
            declaration: ObjectIdentifier(Self.self),
            reading: { version in
                reading(version: version, in: layout).map { Recorder.fields(of: Self.self, in: $0) }
            })
    }
}
