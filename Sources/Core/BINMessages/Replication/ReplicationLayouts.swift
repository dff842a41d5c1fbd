import BINWire

/// The layouts in which one release sends its messages.
package struct ReplicationLayouts: Sendable {
    package let contact: ContactLayout?
    package let dialog: DialogLayout?
    /// The versions of contacts and dialogs, which also tell their ``LayoutRevision``; 0 in 2.1, which sends none.
    package let contactVersion: Int16
    package let dialogVersion: Int16
    /// The layout of profile counters; nil in 2.1, which does not send any.
    package let profile: DialogLayout?
    /// The layout of pipe counters; nil in 2.1, which does not send any.
    package let pipe: PipeLayout?
    /// The layout of sync packets; nil up to 2.3, which has no syncs.
    package let sync: ClustererLayout?

    package init(_ release: Release) {
        let releases = ReleaseSet(release)
        contact = ReplicationLayouts.layout(in: releases)
        dialog = ReplicationLayouts.layout(in: releases)
        contactVersion = contact.flatMap { ContactInsert.identity(in: $0, of: release)?.version } ?? 0
        dialogVersion = dialog.flatMap { DialogCreated.identity(in: $0, of: release)?.version } ?? 0
        profile = dialog == .a ? nil : dialog
        pipe = ReplicationLayouts.layout(in: releases)
        sync = ReplicationLayouts.layout(in: releases).flatMap { $0 == .a ? nil : $0 }
    }

    /// Returns the layout of the contacts with a version; nil for the versions before 3.1.3, which several layouts share.
    package static func contact(ofVersion version: Int32?) -> ContactLayout? {
        version == 5 ? .k : version == 3 ? .j : nil
    }

    /// Returns the latest layout that can carry the branch flags of a contact, which are bits up to 3.5, and names later.
    package static func contact(withFlagBits hasBits: Bool) -> ContactLayout { hasBits ? .j : .k }

    /// Returns a release that sends the contacts of ``contact(withFlagBits:)``.
    package static func release(withFlagBits hasBits: Bool) -> Release { hasBits ? Release(3, 5, 0) : Release(4, 0, 4) }

    /// Returns one release for each layout in which a contact may have been stored, newest first.
    package static func releases(storingFlagBits hasBits: Bool) -> [Release] {
        let revisions = hasBits ? [] : LayoutRevision.all.filter { $0.capability == CapabilityName.contacts }
        return revisions.reversed().map(\.since) + [release(withFlagBits: hasBits)]
    }

    private static func layout<Layout: WireLayout>(in releases: ReleaseSet) -> Layout? {
        Layout.allCases.first { $0.releases.overlaps(releases) }
    }
}
