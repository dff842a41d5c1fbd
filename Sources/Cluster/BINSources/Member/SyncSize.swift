package import BINMessages
import BINTransport

/// What the number of a server's contacts means for their sync (GU-10).
package struct SyncSize: Sendable {
    /// About how long a busy server needs to prepare the sync; zero unless it has very many contacts.
    let effort: Duration
    /// Why the sync could break the links of the server, as a phrase after "because"; nil if it is safe.
    let obstacle: String?
    /// Whether a list of the contacts would block the management interface for a noticeable time.
    package let hasLongList: Bool

    /// The bytes of a usual contact with its address of record, and those that the sockets hold by default.
    private static let bytes = (contact: 300, sockets: 10_000_000)

    /// Returns the bytes that a server queues by default (TR-12).
    private static func queue(of release: Release?) -> Int {
        guard let release else { return 32_000_000 }
        return release < Release(3, 4, 10) || (Release(3, 5, 0)..<Release(3, 5, 3)).contains(release)
            ? 1_000_000 : 32_000_000
    }

    /// - Parameters:
    ///   - contacts: zero if the number is unknown.
    ///   - buffer: the bytes that the kernel can hold. Evaluated only for a large server, because that opens a socket.
    package init(contacts: Int = 0, release: Release? = nil, buffer: @autoclosure () -> Int = ReceiveBuffer.available) {
        effort = .seconds(min(contacts / 200_000 * 2, 10))
        hasLongList = contacts > 2000
        let safe = (Self.bytes.sockets + Self.queue(of: release)) / Self.bytes.contact
        let isSafe = contacts <= safe || contacts <= safe + buffer() / Self.bytes.contact
        let reason =
            "a sync of so many contacts could break the links of the server; "
            + "'sysctl -w net.core.rmem_max=\(ReceiveBuffer.requested)' gives it the buffer that it needs"
        obstacle = isSafe ? nil : reason
    }
}
