/// The keys below `agent`.
enum AgentKey: String, SettingKey {
    case http
    case tokenFile = "token-file"
    case readTokenFile = "read-token-file"
    case tokenFor = "token-for"
    case keyFile = "key-file"
    case listen, neighbours, row, site, groups, sip
    case stopUnlinks = "stop-unlinks"

    var help: SettingHelp {
        switch self {
        case .http: SettingHelp("the address of the page and the API", default: "`127.0.0.1:5580`")
        case .tokenFile: SettingHelp("the file with the token. Addresses beyond loopback need one")
        case .readTokenFile: SettingHelp("the file with the token that only reads", default: "set by the package")
        case .tokenFor: SettingHelp("`writes` if local users may read without a token", default: "`all`")
        case .keyFile: SettingHelp("the file with the keys that all agents share", default: "set by the package")
        case .listen:
            SettingHelp(
                "the address for other agents, such as `bin:10.0.0.1:5581`. Theirs are expected at the same port",
                default: "that of the server, port 5581")
        case .neighbours: SettingHelp("the addresses of agents that listen elsewhere. One is enough")
        case .row:
            SettingHelp(
                "the loopback node, such as `9=bin:127.0.0.1:5566`, or `none`", default: "the one that the server lists"
            )
        case .stopUnlinks:
            SettingHelp("whether the server's stop script runs `agent unlink`", default: "`false`")
        case .site: SettingHelp("the site of this node, for shared values", default: "from `failover`")
        case .groups: SettingHelp("the groups of this node, for shared values")
        case .sip:
            SettingHelp(
                "the address that the scripts of other servers get for this one", default: "that of `listen`, port 5060"
            )
        }
    }
}

/// The keys below `heal`.
enum HealKey: String, SettingKey {
    case mode, kinds, restore
    case removalLimit = "removal-limit"
    case matchingMode = "matching-mode"
    case readers

    var help: SettingHelp {
        switch self {
        case .mode: SettingHelp("`on`, `report` or `off`", default: "`report`")
        case .kinds:
            SettingHelp("the kinds of records to heal: `contacts`, `dialogs`, `gateways` and `cache`", default: "all")
        case .restore:
            SettingHelp(
                "the records that return although no running server has them: `none`, `contacts` or `all`",
                default: "`contacts` beside a plain `registrar` without a limit of contacts, otherwise `none`")
        case .removalLimit:
            SettingHelp("the share of one kind that repairs may remove within ten minutes, in percent", default: "20")
        case .matchingMode:
            SettingHelp("the `matching_mode` of `usrloc`, if the agent cannot read `opensips.cfg`", default: "detected")
        case .readers: SettingHelp("the ids of members that change no records, and so need no agent")
        }
    }
}

/// The keys of an item of `tags`.
enum TagKey: String, SettingKey {
    case name, preference, address, interface, policy
    case backAfter = "back-after"
    case started, ended

    var help: SettingHelp {
        switch self {
        case .name: SettingHelp("the sharing tag. A tag of another cluster is written `vip/2`")
        case .preference: SettingHelp("the ids of the servers that may own the tag, the best one first")
        case .address: SettingHelp("the floating address, such as `10.0.0.100/24`")
        case .interface: SettingHelp("the network interface of that address")
        case .policy:
            SettingHelp(
                "`available` gives each side of a partition an owner, and needs no witness", default: "`quorum`")
        case .backAfter:
            SettingHelp("the seconds without a failure after which a better server gets the tag back", default: "never")
        case .started: SettingHelp("a command that runs when this server gets the tag")
        case .ended: SettingHelp("a command that runs when this server has lost the tag")
        }
    }
}

/// The keys below `failover`.
enum FailoverKey: String, SettingKey {
    case witnesses, sites, lease, check
    case lastResort = "last-resort"
    case sip

    var help: SettingHelp {
        switch self {
        case .witnesses:
            SettingHelp("further voters, each with `id`. One without a server also has `ip`, and may have `port`")
        case .sites: SettingHelp("the ids of the servers and witnesses of each site")
        case .lease: SettingHelp("the seconds for which a majority grants a tag", default: "2")
        case .check:
            SettingHelp("a command that must succeed on an owner. It runs twice per second, for at most two seconds")
        case .lastResort: SettingHelp("a command that stops a server which does not give a tag up")
        case .sip:
            SettingHelp(
                "the server's own address for OPTIONS requests, or `none` for no probes at all",
                default: "a UDP socket of the server")
        }
    }
}

/// The keys below `programs`.
enum ProgramKey: String, SettingKey {
    case publish, leases, history

    var help: SettingHelp {
        switch self {
        case .publish: SettingHelp("whether programs may publish contacts, counts and messages", default: "`false`")
        case .leases: SettingHelp("the leases for programs, each with `name` and the `nodes` that vote")
        case .history: SettingHelp("the megabytes of changes per kind that the agent keeps for programs", default: "64")
        }
    }
}

/// The keys below `notify`.
enum NotifyKey: String, SettingKey {
    case command, timeout
    case perMinute = "per-minute"
    case severity

    var help: SettingHelp {
        switch self {
        case .command: SettingHelp("the command, which gets the finding as JSON on its standard input")
        case .timeout: SettingHelp("the seconds that the command may take", default: "10")
        case .perMinute: SettingHelp("the number of notifications per minute. Further ones wait", default: "10")
        case .severity: SettingHelp("the lowest severity that counts", default: "`warning`")
        }
    }
}

/// The keys below `state`.
enum StateKey: String, SettingKey {
    case cache, prefix

    var help: SettingHelp {
        switch self {
        case .cache: SettingHelp("the cache of the server that gets the shared values", default: "`local`")
        case .prefix: SettingHelp("the prefix of their keys", default: "`cluster/`")
        }
    }
}
