import BINMessages

/// A kind of data or work that servers share: its module, its capability, and the commands that list it (MI-16).
package struct SharedData: Sendable {
    /// The data in a sentence, such as `phones`.
    package let noun: String
    package let module: String
    /// Nil if the nodes only use sharing tags.
    package let capability: String?
    /// The parameter with the id of the cluster; nil if each row names its own.
    package let clusterParameter: String?
    /// A command that shows that the module is loaded; nil if it has none.
    package let command: String?
    /// The effect on a node that does not take part, as a clause.
    package let loss: String
    /// Whether that makes phones unreachable, or fails calls.
    package var isVital = false
    /// Phones and calls have no entry here: their copies are compared record by record.
    package var lists: [SharedList] = []

    /// Whether a lost packet leaves a difference for good, so that only a comparison shows that the sharing works.
    ///
    /// Servers repeat their counts and pipes every few seconds, and keep nothing of anycast messages and of pua.
    package var needsComparison: Bool { isVital || lists.contains { $0.role == .proof } }

    package static func named(_ capability: String) -> SharedData? { all.first { $0.capability == capability } }

    /// Returns the data of a capability in a sentence.
    package static func noun(of capability: String) -> String { named(capability)?.noun ?? capability }

    /// Returns what users notice if a node lacks the data of a capability.
    package static func loss(of capability: String) -> String {
        named(capability)?.loss ?? "data of \(capability) are missing"
    }

    package static let transactions = "tm-repl"
    package static let b2bua = "b2be-entities-repl"
    package static let cache = "cachedb-local-repl"
    package static let presence = "presence"

    /// In the order in which their loss harms users.
    package static let all: [SharedData] = [
        SharedData(
            noun: "phones", module: "usrloc", capability: CapabilityName.contacts, clusterParameter: "location_cluster",
            command: "ul_dump", loss: "phones that registered elsewhere cannot be reached", isVital: true),
        SharedData(
            noun: "calls", module: "dialog", capability: CapabilityName.dialogs,
            clusterParameter: "dialog_replication_cluster", command: "dlg_list",
            loss: "calls of other nodes are unknown, so they end if their node fails", isVital: true),
        SharedData(
            noun: "calls of the B2BUA", module: "b2b_entities", capability: b2bua,
            clusterParameter: "cluster_id", command: "b2be_list",
            loss: "B2BUA calls of other nodes are unknown, so they end if their node fails", isVital: true,
            lists: [.entities, .sessions]),
        SharedData(
            noun: "anycast messages", module: "tm", capability: transactions,
            clusterParameter: "tm_replication_cluster", command: "t_hash",
            loss: "replies and CANCELs for an anycast address do not reach their transaction"),
        SharedData(
            noun: "call counts", module: "dialog", capability: CapabilityName.profiles,
            clusterParameter: "profile_replication_cluster", command: "dlg_list",
            loss: "limits and loads count only its own calls", lists: [.profileCounts, .profileKinds]),
        SharedData(
            noun: "rate limits", module: "ratelimit", capability: CapabilityName.pipes,
            clusterParameter: "pipe_replication_cluster", command: "rl_list",
            loss: "rate limits count only its own requests", lists: [.pipes]),
        SharedData(
            noun: "gateways of drouting", module: "drouting", capability: "drouting-status-repl",
            clusterParameter: "cluster_id", command: "dr_gw_status", loss: gatewayLoss, lists: [.gateways, .carriers]),
        SharedData(
            noun: "gateways of dispatcher", module: "dispatcher", capability: "dispatcher-status-repl",
            clusterParameter: "cluster_id", command: "ds_list", loss: gatewayLoss, lists: [.dispatcher]),
        SharedData(
            noun: "gateways of load_balancer", module: "load_balancer", capability: "load_balancer-status-repl",
            clusterParameter: "cluster_id", command: "lb_list", loss: gatewayLoss, lists: [.balancer, .balancerRows]),
        SharedData(
            noun: "keys of the cache", module: "cachedb_local", capability: cache, clusterParameter: "cluster_id",
            command: "cache_remove_chunk", loss: "the script does not find keys that other nodes store",
            lists: [.cache, .cacheValues]),
        SharedData(
            noun: "presence states", module: "presence", capability: presence, clusterParameter: "cluster_id",
            command: "pres_phtable_list", loss: "watchers miss states that were published elsewhere",
            lists: [.presentities, .publications]),
        SharedData(
            noun: "publications of pua", module: "pua", capability: "pua", clusterParameter: "cluster_id", command: nil,
            loss: "states are published twice after a failover"),
        SharedData(
            noun: "trunks", module: "uac_registrant", capability: nil, clusterParameter: nil, command: "reg_list",
            loss: "a trunk registers twice, or not at all after a failover", lists: [.trunks]),
        table("rules of drouting", of: "drouting", reload: "dr_reload"),
        table("destinations of dispatcher", of: "dispatcher", reload: "ds_reload"),
        table("rules of dialplan", of: "dialplan", reload: "dp_reload"),
        SharedData(
            noun: "NAT pings", module: "nathelper", capability: nil, clusterParameter: "cluster_id", command: nil,
            loss: "pings do not follow the sharing tag"),
        SharedData(
            noun: "keepalives", module: "nat_traversal", capability: nil, clusterParameter: "cluster_id", command: nil,
            loss: "keepalives do not follow the sharing tag"),
    ]

    /// Returns a routing table, which each server loads by itself.
    private static func table(_ noun: String, of module: String, reload: String) -> SharedData {
        SharedData(
            noun: noun, module: module, capability: nil, clusterParameter: nil, command: reload,
            loss: "calls take another route, or find none", lists: [.table(noun, of: module, reload: reload)])
    }

    private static let gatewayLoss = "gateways keep a state that other nodes have changed"
}
