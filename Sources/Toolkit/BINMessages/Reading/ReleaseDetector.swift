package import BINWire

/// Derives the releases of nodes from their packets.
package struct ReleaseDetector: Sendable {
    private var interpreter = Interpreter()
    private var description = PacketDescription()

    package init() {}

    /// The releases that fit all packets from the sender of the latest one.
    package var releases: ReleaseSet { description.releases }

    /// Returns the newest release that fits all packets of the sender so far; nil if this packet cannot be read.
    package mutating func release(ofSenderOf bytes: RawSpan, _ header: PacketHeader) -> Release? {
        interpreter.interpret(bytes, header, from: .unspecified, into: &description)
        guard !description.hasFailure else { return nil }
        return Release.known.last { $0 <= .newest && description.releases.contains($0) }
    }
}
