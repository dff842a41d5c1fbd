package import BINWire

extension Interpreter {
    /// Returns the capability of the packet that a dialog variable holds; nil for variables without a packet.
    private static func capability(inVariable name: String) -> String? {
        switch name {
        case "siprecX_ctx": "siprec"
        case "_rtp_relay_ctx_": "rtp_relay_ctx"
        default: nil
        }
    }

    /// Describes the packet in a dialog variable of the modules siprec or rtp_relay (Spec/dialog-contexts.md).
    /// - Parameters:
    ///   - value: the value of the variable, with escapes resolved.
    ///   - releases: the releases that the sender may run.
    /// - Returns: the description, with offsets in `value`; nil unless `value` is exactly one packet without errors.
    package static func embeddedPacket(
        inVariable name: RawSpan, value: RawSpan, releases: ReleaseSet = .all
    ) -> (header: PacketHeader, description: PacketDescription)? {
        // Most variables contain short texts. Comparing the first bytes is faster than comparing names.
        guard value.byteCount >= Framing.v2_3.minimumLength, value.uint32(uncheckedAt: 0) == Framing.magic,
            let variable = name.validatedString(), let expected = capability(inVariable: variable),
            let header = try? PacketHeader(datagram: value, framing: .v2_3),
            header.capability.string(in: value) == expected
        else { return nil }
        var description = PacketDescription()
        var interpreter = Interpreter()
        interpreter.interpret(
            value, header, from: .unspecified, knowing: releases, listsFields: true, into: &description)
        var writer = PacketWriter()
        description.verify(value, header, using: &writer)
        return description.hasFailure ? nil : (header, description)
    }
}
