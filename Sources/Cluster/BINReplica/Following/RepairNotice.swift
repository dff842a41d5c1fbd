/// The generic message which tells a member that a server has got records from an agent or a program (HE-33).
package struct RepairNotice: Equatable, Sendable {
    package let server: Int32
    package let capability: String

    /// The tag of the generic message.
    package static let tag = Array("ext-repaired".utf8)

    package init(about capability: String, on server: Int32) { (self.server, self.capability) = (server, capability) }

    /// Returns nil if a generic message is not a notice.
    package init?(tag: [UInt8], message: [UInt8]) {
        guard tag == Self.tag else { return nil }
        let words = String(decoding: message.prefix(100), as: UTF8.self).split(separator: " ")
        guard words.count >= 2, let server = Int32(words[0]) else { return nil }
        self.init(about: String(words[1]), on: server)
    }

    /// The text of the generic message.
    package var message: [UInt8] { Array("\(server) \(capability)".utf8) }
}
