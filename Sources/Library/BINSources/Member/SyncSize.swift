import BINTransport

/// What the number of a server's contacts means for their sync (GU-10).
struct SyncSize: Sendable {
    /// Zero if the number is unknown.
    var contacts = 0

    /// The bytes of a usual contact with its address of record, and those that the queue of a server and the sockets hold by default.
    private static let bytes = (contact: 300, held: 42_000_000)

    /// About how long a busy server needs to prepare the sync; zero unless it has very many contacts.
    var effort: Duration { .seconds(min(contacts / 200_000 * 2, 10)) }

    /// Returns why the sync could break the links of the server, as a phrase after "because"; nil if it is safe.
    /// - Parameter buffer: the ``ReceiveBuffer/available`` bytes.
    func obstacle(buffer: @autoclosure () -> Int) -> String? {
        let safe = Self.bytes.held / Self.bytes.contact
        guard contacts > safe, contacts > safe + buffer() / Self.bytes.contact else { return nil }
        return "a sync of so many contacts could break the links of the server; "
            + "'sysctl -w net.core.rmem_max=\(ReceiveBuffer.requested)' gives it the buffer that it needs"
    }
}
