import BINWire

/// The reason why a store could not be opened, read or written.
public struct StoreFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// One sentence that also names the store.
    public let description: String
    /// Whether the store rejected a record. If so, repeating the same write would fail again.
    public let concernsRecord: Bool

    package init(_ description: String, concernsRecord: Bool = false) {
        self.description = description
        self.concernsRecord = concernsRecord
    }
}

extension StoreFailure {
    init(unreadableProfilesOf callID: String) {
        self.init(
            "the profiles of the call \(String(callID.prefix(200)).printable) cannot be read, so calls cannot be counted"
        )
    }

    /// The refusal of data in a format that this build does not know.
    init(_ subject: String, hasVersion found: String, insteadOf known: Int) {
        self.init(
            "\(subject) has version \(found.prefix(20).filter { $0.isLetter || $0.isNumber }), but this build knows version \(known); nothing was changed"
        )
    }
}
