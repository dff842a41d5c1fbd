import BINWire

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

    private static func layout<Layout: WireLayout>(in releases: ReleaseSet) -> Layout? {
        Layout.allCases.first { $0.releases.overlaps(releases) }
    }
}
