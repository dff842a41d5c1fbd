/// A command whose rows must be equal on all servers, and the way to read its answer (MI-16).
package struct SharedList: Sendable {
    /// The things for each of which the command is sent once.
    package enum Scope: Equatable, Sendable {
        case whole
        /// The partitions of `drouting`, if it uses any.
        case partitions
        /// The shared collections of the cache.
        case collections
        /// The shared profiles of dialogs.
        case profiles
        /// Once, for the status reports of a module.
        case reports(String)
    }

    /// The part that a list has in the verdict on its data. A difference is a finding in each.
    package enum Role: Sendable {
        /// The data work only if these rows are equal.
        case proof
        /// Equal rows show that the data work, but so do their packets.
        case sign
        /// Equal rows show nothing.
        case check
    }

    /// The way in which the fields become the value of a row.
    package enum Form: Sendable {
        case text
        /// The field may be a secret, so the value is a short hash of it.
        case hash
        /// The field is an array, and the value is the number of its answered legs.
        case legs
        /// The field is an array of status reports, and the value is the latest one that counts the loaded rows.
        case loadedRows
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
    package var role = Role.proof
    package var form = Form.text
    /// Whether a difference in the first list of the data shows in this one, too.
    package var isDetail = false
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

    /// The name of the array in an answer whose elements can be read one by one; nil if the answer is read at once.
    package var longArray: String? { grows && scope == .whole && role != .sign ? path.first ?? "result" : nil }

    private static let gatewayEffect = "A node sends calls to a gateway that has failed, or avoids one that works."

    private static let cacheRemedy =
        "Store or remove each key again on the node that is right; the value on the others is then lost. Compare "
        + "cache_collections, too. Otherwise the difference ends as these keys change or expire."

    private static func gatewayRemedy(_ command: String) -> String {
        "Set each state with \(command) on one node, which tells the others. If rows are missing, compare the tables, and reload."
    }

    /// Returns the list with the numbers of rows that a module has loaded into each partition. It exists from 3.3 on.
    static func table(_ name: String, of module: String, reload: String) -> SharedList {
        SharedList(
            name: name, command: ("sr_list_reports", "status_report:reports"), path: [], key: ["Name"],
            fields: ["Reports"],
            effect: "After a takeover, calls take another route, or find none.", role: .check, form: .loadedRows,
            scope: .reports(module),
            remedy: "Compare the tables. Then run \(reload) on each node: a reload does not reach the others.")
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
        role: .check, hasLocalRows: true,
        remedy: "Give each destination the same id in the table of each node, and run lb_reload.")
    static let profileCounts = SharedList(
        name: "call counts", command: ("profile_get_size", "dialog:profile_get_size"), path: ["Profile"], key: ["name"],
        fields: ["count"], effect: "Limits and loads do not count the calls of all nodes.", role: .sign,
        scope: .profiles,
        isCount: true, remedy: "Give the profile the suffix /b on each node, and compare the timers of its replication."
    )
    static let profileKinds = SharedList(
        name: "kinds of profiles", command: ("list_all_profiles", "dialog:list_all_profiles"), path: ["Profiles"],
        key: ["name"], fields: ["has value"],
        effect: "If the profile is shared, a count without a value crashes each server on which it has values.",
        role: .check, hasLocalRows: true,
        remedy: "Compare profiles_with_value and profiles_no_value, and restart the node that differs. "
            + "That ends the calls which no other node has.")
    static let pipes = SharedList(
        name: "pipes", command: ("rl_list", "ratelimit:list"), path: ["Pipes"], key: ["id"],
        fields: ["algorithm", "limit"], effect: "If the pipe is shared, the limit depends on the node.", role: .sign,
        grows: true,
        hasLocalRows: true, remedy: "Compare the arguments of rl_check() and default_algorithm.")
    package static let cache = SharedList(
        name: "keys of the cache", command: ("cache_fetch_chunk", "cachedb_local:fetch_chunk"), path: ["keys"],
        key: ["name"], effect: "The script finds a key on one node, but not on another, or with another value.",
        scope: .collections,
        grows: true, remedy: cacheRemedy)
    package static let cacheValues = SharedList(
        name: "values of the cache", command: cache.command, path: cache.path, key: cache.key, fields: ["value"],
        effect: "The script reads another value on each node.", form: .hash, isDetail: true, scope: .collections,
        grows: true, hasLocalRows: true,
        remedy: cacheRemedy)
    package static let presentities = SharedList(
        name: "presence states", command: ("pres_phtable_list", "presence:phtable_list"), path: [],
        key: ["pres_uri", "event"], effect: "Watchers miss states that were published on another node.", grows: true)
    static let publications = SharedList(
        name: "ETags of presence states", command: presentities.command, path: [], key: presentities.key + ["etag"],
        effect: "Watchers see an earlier state on one node, which also refuses the next PUBLISH.", role: .check,
        isDetail: true, grows: true)
    /// The states are those of an answered call.
    package static let entities = SharedList(
        name: "calls of the B2BUA", command: ("b2be_list", "b2b_entities:list"), path: [], key: ["callid"],
        effect: "These calls end if their node fails.", condition: ("state", ["4", "5", "6"]), grows: true)
    /// A call that rings is only on its own node.
    package static let sessions = SharedList(
        name: "sessions of the B2BUA", command: ("b2b_list", "b2b_logic:list"), path: ["Tuples"], key: ["key"],
        fields: ["BRIDGE_ENTITIES"],
        effect: "After a takeover, a BYE or re-INVITE of these calls does not reach the other side.", role: .check,
        form: .legs, isDetail: true, grows: true, hasLocalRows: true,
        remedy:
            "Look for errors of b2b_logic in the log of the node that lacks a leg. Use 3.4.17, 3.6.4 or later on all "
            + "nodes, and db_mode 0. A restart for that ends the calls that only this node holds in full.")
    package static let trunks = SharedList(
        name: "trunks", command: ("reg_list", "uac_registrant:list"), path: ["Records"], key: ["AOR", "registrar"],
        fields: ["shtag"], effect: "When its sharing tag moves, such a trunk registers twice, or not at all.",
        role: .check, condition: ("shtag", []),
        remedy: "Compare the tables registrant and enable_clustering, and run reg_reload.")
}
