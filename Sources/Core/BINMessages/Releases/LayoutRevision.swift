/// A layout that came after the last case of its enum. Released enums get no further case, because that would break the
/// `switch` of a program.
///
/// OpenSIPS raises the version in the header with each change of a layout. So a later layout is the last case with a higher version,
/// and a message declares its further fields with a condition on ``FieldVisitor/packetVersion``.
package struct LayoutRevision: Sendable {
    /// The name in the specification, such as `U-L`.
    package let name: String
    package let capability: String
    /// The version in the header, which is also the data version of sync packets.
    package let version: Int16
    /// The first release that sends this layout.
    package let since: Release

    /// All revisions, oldest first. So far, the enums have the layouts of all releases.
    package static let all: [LayoutRevision] = []
}

extension [LayoutRevision] {
    /// Returns the revision in which a release sends the packets of a capability; nil if it sends a case of the enum.
    package func sent(by release: Release, of capability: String?) -> LayoutRevision? {
        last { $0.capability == capability && $0.since <= release }
    }

    /// Returns whether a release reads a revision with this version. Servers read their own version, and earlier ones.
    package func isRead(_ version: Int16?, of capability: String?, by release: Release) -> Bool {
        contains { $0.capability == capability && $0.version == version && $0.since <= release }
    }

    /// Divides the releases of a layout by the revision that they send. The first part has no revision.
    func divide(_ releases: ReleaseSet, of capability: String) -> [(revision: LayoutRevision?, releases: ReleaseSet)] {
        let own = filter { $0.capability == capability }
        guard !own.isEmpty else { return [(nil, releases)] }
        let parts = ([nil] + own).map { revision in
            let senders = releases.releases.filter { sent(by: $0, of: capability)?.version == revision?.version }
            return (revision: revision, releases: senders.reduce(ReleaseSet()) { $0.union(ReleaseSet($1)) })
        }
        return parts.filter { !$0.releases.isEmpty }
    }
}

extension Message {
    /// Returns the identity with which a release sends the message. `layout` is that of the release.
    package static func identity(in layout: Layout, of release: Release) -> MessageIdentity? {
        guard var identity = identity(in: layout) else { return nil }
        if let revision = LayoutRevision.all.sent(by: release, of: identity.capability) {
            identity.version = revision.version
        }
        return identity
    }

    /// Like ``reading(version:in:)``, but also knows the revisions that a release reads. `layout` is that of the release.
    @inlinable @inline(__always)
    package static func reading(version: Int16?, in layout: Layout, of release: Release) -> Layout? {
        reading(version: version, in: layout) ?? (readsRevision(version, in: layout, release) ? layout : nil)
    }

    @usableFromInline
    static func readsRevision(_ version: Int16?, in layout: Layout, _ release: Release) -> Bool {
        LayoutRevision.all.isRead(version, of: identity(in: layout)?.capability, by: release)
    }
}
