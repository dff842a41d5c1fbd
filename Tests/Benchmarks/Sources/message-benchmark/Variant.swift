import BINToolkit

/// A way to configure the sender.
struct Variant: Sendable {
    /// The first variant is the default sender, with which the others are compared.
    static let all = [
        Variant(name: "default") { _ in },
        Variant(name: "acknowledged") { $0.acknowledged = true },
    ]

    let name: String
    let configure: @Sendable (inout PacketSender) -> Void
}
