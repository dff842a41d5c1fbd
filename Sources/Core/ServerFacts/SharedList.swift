/// A command whose rows must be equal on all servers, and the way to read its answer (MI-16).
package struct SharedList: Sendable {
    /// The things for each of which the command is sent once.
    package enum Scope: Sendable {
        case whole
        /// The partitions of `drouting`, if it uses any.
        case partitions
        /// The shared collections of the cache.
        case collections
        /// The shared profiles of dialogs.
        case profiles
    }

    /// The rows in a sentence. This also names the list between agents.
    package let name: String
    /// The command up to 3.6, and from 4.0 on.
    package let command: (former: String, qualified: String)
    /// The members that lead from the result to the rows.
    package let path: [String]
    /// The members that name a row. They may belong to the objects around it.
    package let key: [String]
    /// The members that must be equal.
    package var fields: [String] = []
    /// The effect of a difference, as a sentence.
    package let effect: String
    package var scope = Scope.whole
    /// A member that shared rows have, with its values; any value if these are empty.
    package var condition: (member: String, values: Set<String>)?
    /// Whether traffic adds rows, so that the list can be very long.
    package var grows = false
    /// Whether a node may lack a row, because the answer does not tell which rows are shared.
    package var hasLocalRows = false
    /// Whether the only field is a count, which arrives a little late.
    package var isCount = false
    /// The state in which a gateway gets calls.
    package var usable: String?
    /// The way to make the rows equal, as a sentence.
    package var remedy = "Compare the settings of the module. The difference ends as these rows change or expire."

    private static let gatewayEffect = "A node sends calls to a gateway that has failed, or avoids one that works."

    private static func gatewayRemedy(_ command: String) -> String {
        "Set each state with \(command) on one node, which tells the others. If rows are missing, compare the tables, and reload."
    }

    static let gateways = SharedList(
        name: "gateways of drouting", command: ("dr_gw_status", "drouting:gw_status"), path: ["Gateways"], key: ["ID"],
        fields: ["State"], effect: gatewayEffect, scope: .partitions, usable: "Active",
        remedy: gatewayRemedy("dr_gw_status"))
    static let carriers = SharedList(
        name: "carriers of drouting", command: ("dr_carrier_status", "drouting:carrier_status"), path: ["Carriers"],
        key: ["ID"], fields: ["Enabled"], effect: gatewayEffect, scope: .partitions, usable: "yes",
        remedy: gatewayRemedy("dr_carrier_status"))
    static let dispatcher = SharedList(
        name: "gateways of dispatcher", command: ("ds_list", "dispatcher:list"),
        path: ["PARTITIONS", "SETS", "Destinations"], key: ["URI", "id", "name"], fields: ["state"],
        effect: gatewayEffect, usable: "Active", remedy: gatewayRemedy("ds_set_state"))
    static let balancer = SharedList(
        name: "gateways of load_balancer", command: ("lb_list", "load_balancer:list"), path: ["Destinations"],
        key: ["uri", "group"], fields: ["enabled"], effect: gatewayEffect, usable: "yes",
        remedy: gatewayRemedy("lb_status"))
    package static let balancerRows = SharedList(
        name: "row ids of load_balancer", command: balancer.command, path: balancer.path, key: balancer.key,
        fields: ["id"],
        effect: "Shared loads are counted by row id, so each node charges a call to another destination.",
        hasLocalRows: true, remedy: "Give each destination the same id in the table of each node, and run lb_reload.")
    static let profileCounts = SharedList(
        name: "call counts", command: ("profile_get_size", "dialog:profile_get_size"), path: ["Profile"], key: ["name"],
        fields: ["count"], effect: "Limits and loads do not count the calls of all nodes.", scope: .profiles,
        isCount: true, remedy: "Give the profile the suffix /b on each node, and compare the timers of its replication."
    )
    static let profileKinds = SharedList(
        name: "kinds of profiles", command: ("list_all_profiles", "dialog:list_all_profiles"), path: ["Profiles"],
        key: ["name"], fields: ["has value"],
        effect: "If the profile is shared, a count without a value crashes each server on which it has values.",
        hasLocalRows: true,
        remedy: "Compare profiles_with_value and profiles_no_value, and restart the node that differs.")
    static let pipes = SharedList(
        name: "pipes", command: ("rl_list", "ratelimit:list"), path: ["Pipes"], key: ["id"],
        fields: ["algorithm", "limit"], effect: "If the pipe is shared, the limit depends on the node.", grows: true,
        hasLocalRows: true, remedy: "Compare the arguments of rl_check() and default_algorithm.")
    package static let cache = SharedList(
        name: "keys of the cache", command: ("cache_fetch_chunk", "cachedb_local:fetch_chunk"), path: ["keys"],
        key: ["name"], effect: "The script finds a key on one node, but not on another.", scope: .collections,
        grows: true)
    package static let presentities = SharedList(
        name: "presence states", command: ("pres_phtable_list", "presence:phtable_list"), path: [],
        key: ["pres_uri", "event"], effect: "Watchers miss states that were published on another node.", grows: true)
    /// The states are those of an answered call.
    static let entities = SharedList(
        name: "calls of the B2BUA", command: ("b2be_list", "b2b_entities:list"), path: [], key: ["callid"],
        effect: "These calls end if their node fails.", condition: ("state", ["4", "5", "6"]), grows: true)
    package static let trunks = SharedList(
        name: "trunks", command: ("reg_list", "uac_registrant:list"), path: ["Records"], key: ["AOR", "registrar"],
        fields: ["shtag"], effect: "When its sharing tag moves, such a trunk registers twice, or not at all.",
        condition: ("shtag", []), remedy: "Compare the tables registrant and enable_clustering, and run reg_reload.")
}
