package import BINMessages

/// The rules by which a release applies received dialogs (Spec/dialog.md, receiver rules).
package struct DialogRules: Hashable, Sendable {
    /// The way in which a receiver finds the dialog of a packet (DL-18).
    package enum LookUp: Hashable, Sendable {
        /// Releases 2.1–2.3 compare the Call-ID and both tags, in either order.
        case tagsInEitherOrder
        /// Releases 2.4–3.1.5 and 3.2.0–3.2.2 compare the Call-ID and both tags, in the given order.
        case tags
        /// Releases 3.1.6+, 3.2.3+ and 3.3+ compare the dialog id (DL-4), or the tags if the packet has no id.
        case id
    }

    package var lookUp: LookUp
    /// Whether updates of an ended dialog are ignored, as in 2.4.7+, 3.0.1 and later (DL-21).
    package var ignoresUpdatesOfEnded: Bool
    /// Whether updates replace contacts and SDPs, as in 2.4.9+, 3.0.4 and later (DL-21).
    package var updatesSessions: Bool
    /// Whether updates replace the advertised contacts, as in 3.0.4+ and 3.1.0–3.1.1 (DL-21).
    package var updatesAdvertisedContacts: Bool
    /// Whether the end of a sync deletes dialogs that the sync did not confirm, as in 3.2 and later (DL-25).
    package var dropsUnsynced: Bool
    /// The number of hash buckets: a power of two, and the same on all nodes (DL-4).
    package var buckets: UInt32

    /// Creates the rules of a release. If `buckets` is not a power of two, the default of 4096 is used.
    package init(_ release: Release, buckets: UInt32 = 4096) {
        let isPatched = release.isFrom((3, 3, 0), backports: (3, 1, 6), (3, 2, 3))
        lookUp = release < Release(2, 4, 0) ? .tagsInEitherOrder : isPatched ? .id : .tags
        ignoresUpdatesOfEnded =
            release.major == 2 ? release >= Release(2, 4, 7) : release >= Release(3, 0, 1)
        updatesSessions = release.major == 2 ? release >= Release(2, 4, 9) : release >= Release(3, 0, 4)
        updatesAdvertisedContacts = release >= Release(3, 0, 4) && release < Release(3, 1, 2)
        dropsUnsynced = release >= Release(3, 2, 0)
        self.buckets = buckets > 0 && buckets & (buckets - 1) == 0 ? buckets : 4096
    }
}

/// The limits of a ``DialogStore``.
public struct DialogLimits: Hashable, Sendable {
    public var dialogs = 1_000_000
    /// The maximum memory of all dialogs in bytes.
    public var bytes = 2 << 30
    /// How long a dialog is kept after its timeout, in seconds. Usually, its owner deletes it earlier.
    public var grace: UInt64 = 60

    public init() {}
}
