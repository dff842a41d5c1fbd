import BINMessages
import BINWire

/// The context of a decoded message: its packet and layout, its sender, and the time of arrival.
struct MessageContext<Layout>: ~Escapable {
    /// The packet that contains the texts of the message.
    let packet: RawSpan
    let layout: Layout
    let sender: Int32
    /// The time of arrival in seconds since 1970.
    let now: UInt64
    /// Whether a record comes as a change, and not in a sync or a list.
    let isChange: Bool

    @_lifetime(copy packet)
    init(_ packet: RawSpan, _ layout: Layout, sender: Int32, now: UInt64, isChange: Bool = false) {
        self.packet = packet
        self.layout = layout
        self.sender = sender
        self.now = now
        self.isChange = isChange
    }

    @_lifetime(copy self)
    func bytes(_ text: Text) -> RawSpan {
        // `try` never fails here, because the texts of a decoded message always lie inside its packet.
        if let bytes = try? text.bytes(in: packet) { return bytes }
        return packet.extracting(first: 0)
    }
}

typealias ContactMessage = MessageContext<ContactLayout>
typealias DialogMessage = MessageContext<DialogLayout>

extension RawSpan {
    /// Returns the name of a counter; nil if it is not UTF-8, unless `keepsAll` is true.
    func name(keepingAll keepsAll: Bool) -> String? {
        keepsAll || validatedString() != nil ? String(wire: self) : nil
    }
}
