/// The layouts in which one release sends its messages.
package struct ReplicationLayouts: Sendable {
    package let contact: ContactLayout?
    package let dialog: DialogLayout?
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

    private static func layout<Layout: WireLayout>(in releases: ReleaseSet) -> Layout? {
        Layout.allCases.first { $0.releases.overlaps(releases) }
    }
}
