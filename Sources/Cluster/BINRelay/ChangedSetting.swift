public import BINMessages

/// A setting that must be equal on all servers of a cluster, or that a new release needs.
public struct ChangedSetting: Hashable, Sendable {
    /// The OpenSIPS module; `core` for the server itself and `system` for the operating system.
    public let module: String
    public let name: String
    /// The first release with the new value; nil if no release changed the setting.
    public let since: Release?
    /// The default, or the meaning, before and after the change; empty if no release changed the setting.
    public let before: String
    public let after: String
    /// What to do, and what happens if the setting differs.
    public let advice: String

    private init(
        _ module: String, _ name: String, since: Release? = nil, from before: String = "", to after: String = "",
        _ advice: String
    ) {
        self.module = module
        self.name = name
        self.since = since
        self.before = before
        self.after = after
        self.advice = advice
    }
}

extension ChangedSetting {
    /// Returns the settings that matter for an upgrade between two releases.
    static func settings(from old: Release, to new: Release) -> [ChangedSetting] {
        all.filter { setting in setting.since.map { old < $0 && $0 <= new } ?? true }
    }

    /// The first release whose settings were compared with those of its successors.
    static let firstCompared = Release(3, 1, 0)

    /// The differences between 3.1.17, 3.2.19, 3.3.10, 3.4.18, 3.5.9, 3.6.8 and 4.0.1 in clusterer, usrloc, registrar,
    /// nathelper, dialog, ratelimit and proto_bin. Each is dated to the first point release that has it.
    private static let all = [
        ChangedSetting(
            "usrloc", "use_domain", since: Release(4, 0, 0), from: "0", to: "1",
            """
            Set it explicitly. It decides whether a phone is stored as alice or as alice@example.com. Servers with different \
            values do not find each other's phones.
            """),
        ChangedSetting(
            "core", "branch flags", since: Release(3, 6, 0), from: "sent as bits", to: "sent as names",
            """
            Use the same names in the same order. Otherwise phones get the wrong flags, for example those that request pings. \
            At log_level 4, a server logs 'New flag: [ NAME : BIT ][1]' for each of them when it starts.
            """),
        ChangedSetting(
            "nathelper", "natping_interval, ping_nated_only, sipping_bflag",
            """
            Use the same values, and the same pinging_mode of usrloc. Servers divide the phones among themselves. If one of them \
            does not ping, its share of the phones gets no pings.
            """),
        ChangedSetting(
            "registrar", "allow_dup_cseq", since: Release(4, 0, 0), from: "0", to: "1",
            """
            Set it to 0 until the upgrade is complete. Otherwise phones that repeat their CSeq can refresh their registration \
            only at the new servers.
            """),
        ChangedSetting(
            "system", "net.unix.max_dgram_qlen", since: Release(4, 0, 0), from: "any value", to: "at least 512",
            """
            Check it on the hosts of the new servers; containers often have 10. If it is too small, servers lose packets and \
            connections when many phones register at once, and when they get all registrations at their start.
            """),
        ChangedSetting(
            "usrloc", "db_mode, shared_pinging", since: Release(4, 0, 0), from: "deprecated", to: "removed",
            "Use working_mode_preset and pinging_mode. Otherwise the new release does not start."),
        ChangedSetting(
            "proto_bin", "bin_async_local_connect_timeout", since: Release(4, 0, 0), from: "100", to: "removed",
            "Delete it, and that of proto_bins. Otherwise the new release does not start."),
        ChangedSetting(
            "dialog", "table dialog", since: Release(3, 4, 0), from: "version 11", to: "version 12",
            """
            If dialogs are stored in a database, give the new servers a table of their own (table_name). A server does not start \
            with a table of another version.
            """),
        ChangedSetting(
            "dialog", "event_id_format", since: Release(3, 2, 0), from: "0", to: "removed",
            "Delete it. Otherwise the new release does not start."),
    ]
}
