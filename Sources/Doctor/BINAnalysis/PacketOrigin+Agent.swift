package import BINCapture
import BINWire

extension PacketOrigin {
    /// Whether a packet takes the way from an agent to its server (GU-8). Repairs have an old layout in each release (HE-14).
    package var mayBeFromAgent: Bool { source.address.isLoopback && !destination.address.isLoopback }
}
