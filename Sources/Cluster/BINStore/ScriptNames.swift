package import BINMessages
package import BINReplica
import BINWire

/// The names and sizes in the script of the servers that their tables need, but their packets lack.
package struct ScriptNames: Sendable {
    /// The branch flags in the order of their bits.
    package var branchFlags: [String]
    /// The dialog flags in the order of their bits.
    package var dialogFlags: [String]
    /// The address of each tagged socket, such as `udp:192.0.2.1:5060` for `udp:phones`.
    package var sockets: [String: String]
    /// The number of hash buckets for dialogs, a power of two; nil if it is unknown.
    package let dialogBuckets: UInt32?

    /// - Parameter dialogHashSize: the parameter `hash_size` of `dialog`. Servers round it down to a power of two.
    package init(
        branchFlags: [String] = [], dialogFlags: [String] = [], sockets: [String: String] = [:],
        dialogHashSize: Int32? = nil
    ) {
        dialogBuckets = dialogHashSize.map { 1 << (31 - max(1, $0).leadingZeroBitCount) }
        self.branchFlags = branchFlags
        self.dialogFlags = dialogFlags
        self.sockets = sockets
    }

    /// Returns the names of the bits in a mask, and the bits without a name.
    static func names(of mask: Int32, in order: [String]) -> (names: [String], rest: Int32) {
        let known = order.prefix(32).enumerated().filter { mask & 1 << $0.offset != 0 }
        return (known.map(\.element), known.reduce(mask) { $0 & ~(1 << $1.offset) })
    }

    /// Returns the mask of some names; nil if one is unknown.
    static func mask(of names: [String], in order: [String]) -> Int32? {
        let bits = names.compactMap { order.prefix(32).firstIndex(of: $0) }
        return bits.count == names.count ? bits.reduce(0) { $0 | 1 << $1 } : nil
    }

    /// Returns a stored call with the tags of its sockets. Lists of servers have the addresses, which others refuse.
    package func replicated(_ dialog: Dialog) -> Dialog {
        var dialog = dialog
        for socket: WritableKeyPath<DialogState, Text> in [\.caller.socket, \.callee.socket] {
            let address = dialog.text(socket)
            if let tagged = sockets.first(where: { $0.value == address })?.key { dialog.replace(socket, by: tagged) }
        }
        return dialog
    }

    /// Returns a stored contact in the form that all servers accept: with the tag of its socket, and both forms of its flags.
    package func replicated(_ contact: Contact) -> Contact {
        var (contact, flags) = (contact, contact.branchFlags)
        if let tagged = sockets.first(where: { $0.value == contact.socket })?.key { contact.socket = tagged }
        if flags.bits == 0 {
            flags.bits = Self.mask(of: flags.names, in: branchFlags) ?? 0
        } else if flags.names.isEmpty, case (let names, 0) = Self.names(of: flags.bits, in: branchFlags) {
            flags.names = names
        }
        contact.branchFlags = flags
        return contact
    }
}
