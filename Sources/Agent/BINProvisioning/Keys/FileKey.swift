/// The keys at the top of a configuration file.
enum FileKey: String, SettingKey {
    case heal, tags, failover, mirror, state, programs, notify, agent, mi
    case sipAddress = "sip-address"
    case certificate, key, trust, flags
    case dialogFlags = "dialog-flags"
    case dialogHashSize = "dialog-hash-size"
    case sockets, cluster, id, listen
    case own = "self"
    case nodes, release, closed, enabled, priority
    case pingRetries = "ping-retries"
    case allowDialogSync = "allow-dialog-sync"
    case joinWarning = "join-warning"
    case relays, seed, capabilities, permissions
    case bridgesIn = "bridges-in"
    case bridgesOut = "bridges-out"
    case version

    var help: SettingHelp {
        switch self {
        case .heal: SettingHelp("`on`, `report` or `off`, or the keys of `heal`", default: "`off`")
        case .tags:
            SettingHelp(
                "the sharing tags that the agents move, or the path of a plan. For `join`, each has `name` and may have `active`"
            )
        case .failover: SettingHelp("the voters and checks for these tags")
        case .mirror: SettingHelp("the SQLite file or the Redis URL of a mirror")
        case .state:
            SettingHelp(
                "`on` gives the routing script the shared values. It may also have the keys of `state`",
                default: "`off`")
        case .programs: SettingHelp("the writes and leases that the agent permits to programs")
        case .notify: SettingHelp("a command that runs for findings, takeovers and restarts, or the keys of `notify`")
        case .agent: SettingHelp("the addresses and credentials of the agent")
        case .mi:
            SettingHelp(
                "the address of a server's management interface, or a list of them", default: "found on this machine")
        case .sipAddress:
            SettingHelp("the SIP address of this node. In a federation, nodes with the same one form a site")
        case .certificate: SettingHelp("the PEM file with the certificate for `bins:`")
        case .key: SettingHelp("the PEM file with its private key")
        case .trust: SettingHelp("the PEM file with the trusted root certificates")
        case .flags:
            SettingHelp("the branch flags of servers up to 3.5, in the order of their bits, such as `[NAT, SIPPING]`")
        case .dialogFlags: SettingHelp("the flags of dialogs, in the order of their bits")
        case .dialogHashSize:
            SettingHelp(
                "the `hash_size` of the module `dialog`, for a mirror from which a server starts", default: "detected")
        case .sockets: SettingHelp("the tagged sockets, for such a mirror. Each is written as in `opensips.cfg`")
        case .cluster: SettingHelp("the id of the cluster", default: "1")
        case .id: SettingHelp("the node id of commands that join the cluster")
        case .listen: SettingHelp("the address at which the servers reach these commands, such as `bin:10.0.0.10:5555`")
        case .own: SettingHelp("`id` and `url`, as another spelling of `id` and `listen`")
        case .nodes:
            SettingHelp(
                "the servers to join, each with `id` and `url`. Each may have `release`, `enabled`, `sip-address`, `priority`, `ping-retries`, and the `addresses` from which it may connect"
            )
        case .release:
            SettingHelp(
                "the release of the servers, such as `3.4.18`. `join` needs it, and so does joining servers before 3.3",
                default: "detected")
        case .closed:
            SettingHelp(
                "whether only the listed nodes are admitted",
                default: "`true` for `relay`, and for `join` without `--serve`")
        case .enabled: SettingHelp("whether this node takes part in the cluster", default: "`true`")
        case .priority:
            SettingHelp("the rank of this node as a route for others. The lowest is preferred", default: "50")
        case .pingRetries: SettingHelp("how often other nodes repeat an unanswered PING", default: "3")
        case .allowDialogSync:
            SettingHelp("whether nodes may join without evidence that it is harmless", default: "`false`")
        case .joinWarning: SettingHelp("ignored")
        case .relays: SettingHelp("the `id` and `url` of each relay, if there are several")
        case .seed:
            SettingHelp(
                "for `join`: whether the node calls its data complete if no other node has any", default: "`false`")
        case .capabilities:
            SettingHelp(
                "for `join`: a list of names. An item may instead have `name`, `announce`, `sync`, `serve`, `donors`, `own-site-only` and `silence-limit`"
            )
        case .permissions:
            SettingHelp(
                "for `join`: what peers may do, with `commands`, `remove-nodes`, `yield-tags` and `messages`",
                default: "nothing")
        case .bridgesIn:
            SettingHelp(
                "for `join`: the clusters that may send here, each with `cluster`, `addresses` and `capabilities`")
        case .bridgesOut:
            SettingHelp(
                "for `join`: the clusters to send to, each with `cluster`, `urls`, and the `tag` that must be active")
        case .version: SettingHelp("the version of the format", default: "1")
        }
    }
}
