import AgentProtocol
import BINSources
import BINWeb
import NIOHTTP1
import OpenSIPSBIN

extension AgentRoute {
    static let all = programs + gossip + operations + joining + healing + failover + control

    private static func text(_ name: String, _ meaning: String) -> Parameter {
        .init(name: name, type: "string", meaning: meaning)
    }
    private static func number(_ name: String, _ meaning: String) -> Parameter {
        .init(name: name, type: "integer", meaning: meaning)
    }
    private static func flag(_ name: String, _ meaning: String) -> Parameter {
        .init(name: name, type: "boolean", meaning: meaning)
    }

    private static let kinds = text("kinds", "Some of contact, dialog, profile and pipe, separated by commas.")
    private static let program = Parameter(
        name: "program", type: "string", meaning: "A name that no other program uses.", isRequired: true)
    private static let subject = [text("aor", "Only this address of record."), text("callid", "Only this Call-ID.")]
    private static let publishing = [
        text("tables", "The contact tables of the servers, if not only location, separated by commas."),
        flag("check", "Change nothing, but give the error that the change would."),
        flag("skips-down", "A server that is down may miss the change."),
    ]
    private static let selection = [
        number("node", "Only this member."), text("site", "Only this site."), text("group", "Only this group."),
    ]
    private static let terms = [
        text("reason", "The reason, which all hosts show."), number("seconds", "The time after which it ends."),
    ]
    private static let force = flag("force", "Skip the checks.")

    // MARK: Programs

    private static let programs = [
        Self(
            .GET, ProgramRoute.cluster, needs: .records, .programs, "getCluster",
            "The servers, and whether the copy is current",
            [kinds, flag("epochs", "Also give a number for each run of each server.")], gives: .json("Cluster")
        ) { await $0.passToPrograms($1) },
        Self(
            .GET, ProgramRoute.changes, needs: .records, .programs, "followChanges",
            "An endless stream of the records and their changes",
            [kinds, text("after", "The cursor from which to go on.")] + subject, gives: .lines("Change")
        ) { await $0.passToPrograms($1) },
        Self(
            .GET, ProgramRoute.records, needs: .records, .programs, "listRecords",
            "The records of a kind, or one count",
            [
                Parameter(name: "kind", type: "string", meaning: "contact, dialog, profile or pipe.", isRequired: true),
                subject[0], text("table", "The table of aor."),
                text("name", "Give only the count of this profile or pipe."),
                text("value", "The value of that profile."),
            ], gives: .lines("Change"), .json("Count")
        ) { await $0.passToPrograms($1) },
        Self(
            .GET, ProgramRoute.signals, needs: .records, .programs, "followSignals",
            "An endless stream of messages, gateway states and cache entries",
            [text("kinds", "Some of message, gateway and cache, separated by commas.")], gives: .lines("signal")
        ) { await $0.passToPrograms($1) },
        Self(
            .PUT, ProgramRoute.published, needs: .write, .programs, "publishContacts",
            "Register contacts on all servers", publishing,
            body: .json("Publication"), gives: .json("Confirmation")
        ) { await $0.passToPrograms($1) },
        Self(
            .DELETE, ProgramRoute.published, needs: .write, .programs, "removeContacts",
            "Remove contacts from all servers",
            publishing, body: .json("Publication"), gives: .json("Confirmation")
        ) { await $0.passToPrograms($1) },
        Self(
            .PUT, ProgramRoute.counts, needs: .write, .programs, "setCounts", "Set counts of a program for ten seconds",
            [program],
            body: .json("OwnCounts"), gives: .json("Confirmation")
        ) { await $0.passToPrograms($1) },
        Self(
            .PUT, ProgramRoute.messages, needs: .write, .programs, "sendMessage", "Send a generic message to a server",
            [
                Parameter(name: "node", type: "integer", meaning: "The server.", isRequired: true),
                text("tag", "A text that the reply has, too."),
                flag("reply", "The message answers the request with that tag."),
            ], body: .text, gives: .json("Confirmation")
        ) { await $0.passToPrograms($1) },
        Self(
            .PUT, ProgramRoute.leases + "{name}", needs: .write, .programs, "takeLease", "Ask for a lease, or renew it",
            [program],
            gives: .json("Grant")
        ) { await $0.passToPrograms($1) },
        Self(
            .DELETE, ProgramRoute.leases + "{name}", needs: .write, .programs, "releaseLease",
            "Give a lease up, or stop waiting for it", [program], gives: .json("Confirmation")
        ) { await $0.passToPrograms($1) },
        listLeases,
    ]

    package static let listLeases = Self(
        .GET, ProgramRoute.leaseList, needs: .status, .programs, "listLeases", "The leases and their holders",
        gives: .json("Leases")
    ) { await $0.passToPrograms($1) }

    // MARK: Gossip

    private static let gossip = [
        Self(
            .GET, GossipRoute.state, needs: .records, .gossip, "listState", "The shared state of all members",
            [text("key", "Only this key.")] + selection, gives: .json("Object")
        ) { await $0.passToGossip($1) },
        Self(
            .GET, GossipRoute.values + "{key}", needs: .records, .gossip, "getValue", "One shared value", selection,
            gives: .text
        ) {
            await $0.passToGossip($1)
        },
        Self(
            .PUT, GossipRoute.values + "{key}", needs: .write, .gossip, "setValue",
            "Set a shared value, which ends with this agent",
            [number("lifetime", "The seconds after which it ends.")], body: .text, gives: .text
        ) { await $0.passToGossip($1) },
        Self(
            .DELETE, GossipRoute.values + "{key}", needs: .write, .gossip, "deleteValue", "Delete a shared value",
            gives: .text
        ) {
            await $0.passToGossip($1)
        },
        Self(
            .GET, GossipRoute.members, needs: .status, .gossip, "listMembers", "The members of the gossip", selection,
            gives: .json("Object")
        ) { await $0.passToGossip($1) },
        Self(
            .GET, GossipRoute.owners, needs: .status, .gossip, "listOwners", "The owners of all tags and leases",
            gives: .json("Object")
        ) { await $0.passToGossip($1) },
        Self(
            .GET, GossipRoute.events, needs: .records, .gossip, "followGossip",
            "An endless stream of the events of the gossip",
            [number("packets", "1 adds the packets.")], gives: .events
        ) { await $0.passToGossip($1) },

    ]

    // MARK: Operations

    private static let operations = [
        Self(
            .GET, "/healthz", needs: .health, .health, "getHealth", "Whether the agent can do its work; needs no token",
            gives: .text
        ) { await $0.health($1) },
        Self(
            .GET, "/openapi.json", needs: .status, .description, "getDescription", "This description",
            gives: .json("Object")
        ) {
            _, _ in description
        },
        Self(.GET, "/metrics", needs: .metrics, .doctor, "getMetrics", "The metrics for Prometheus", gives: .text) {
            await $0.passToDoctor($1)
        },
        Self(
            .GET, "/findings", needs: .status, .doctor, "getDoctorFindings",
            "The findings as doctor --http serves them",
            gives: .json("Object")
        ) { await $0.passToDoctor($1) },
        Self(
            .POST, AgentMessage.path, needs: .records, .agents, "askAgent",
            "Pass a request of the command line to any agent",
            body: .bytes, gives: .bytes
        ) { await $0.passToAgent($1) },
        getHistory, getStories, getReport, listKeys, testNotification, listOrders, drain, endDrain, silence, endSilence,
        pause,
        endPause, ownAlone, endAlone,
    ]

    package static let getHistory = Self(
        .GET, "/v1/history", needs: .records, .history, "getHistory",
        "The findings, takeovers, repairs and planned work of all agents",
        [
            number("since", "Seconds since 1970; by default a day ago."), number("until", "Seconds since 1970."),
            number("limit", "The largest number of entries."),
        ], gives: .json("History")
    ) { await ClusterHistory.respond(to: $1, $0.agent) }
    package static let getStories = Self(
        .GET, "/v1/stories", needs: .records, .history, "getStories",
        "The story of a user or call on each server, with its present records", subject, gives: .json("Object")
    ) { await HostStories.respond(to: $1, $0.agent) }
    package static let getReport = Self(
        .GET, "/v1/report", needs: .status, .report, "getReport", "The support report", gives: .json("Object")
    ) { site, _ in await site.report() }
    package static let listKeys = Self(
        .GET, "/v1/keys", needs: .status, .keys, "listKeys", "The fingerprints of the keys of all agents",
        gives: .json("Object")
    ) { site, _ in await site.keys() }
    package static let testNotification = Self(
        .POST, "/v1/notify", needs: .write, .notify, "testNotification", "Run the command of notify with a test",
        gives: .text
    ) { site, _ in await site.testNotification() }
    package static let listOrders = Self(
        .GET, "/v1/planned", needs: .status, .planned, "listOrders", "The orders of operators", gives: .json("Object")
    ) { site, _ in site.planned.list() }
    package static let drain = Self(
        .PUT, "/v1/planned/drain/{node}", needs: .write, .planned, "drain", "Drain a host", terms + [force],
        gives: .json("Order")
    ) { await $0.planned.give(.drain, $1) }
    package static let endDrain = Self(
        .DELETE, "/v1/planned/drain/{node}", needs: .write, .planned, "endDrain", "End a drain", [force],
        gives: .json("Order")
    ) { await $0.planned.end(.drain, $1) }
    package static let silence = Self(
        .PUT, "/v1/planned/silence/{rule}", needs: .write, .planned, "silence", "Silence the findings of a rule",
        terms + [number("node", "Only those about this node.")], gives: .json("Order")
    ) { await $0.planned.give(.silence, $1) }
    package static let endSilence = Self(
        .DELETE, "/v1/planned/silence/{rule}", needs: .write, .planned, "endSilence", "End a silence",
        [number("node", "Its node.")],
        gives: .json("Order")
    ) { await $0.planned.end(.silence, $1) }
    package static let pause = Self(
        .PUT, "/v1/planned/pause", needs: .write, .planned, "pause", "Pause failover",
        terms + [flag("needed", "Only if a tag would have no owner without this agent.")], gives: .json("Order")
    ) { await $0.planned.give(.pause, $1) }
    package static let endPause = Self(
        .DELETE, "/v1/planned/pause", needs: .write, .planned, "endPause", "End the pause", [force],
        gives: .json("Order")
    ) { await $0.planned.end(.pause, $1) }
    package static let ownAlone = Self(
        .PUT, "/v1/planned/alone/{node}", needs: .write, .planned, "ownAlone",
        "Let this server own its tags without a majority",
        terms, gives: .json("Order")
    ) { await $0.planned.give(.alone, $1) }
    package static let endAlone = Self(
        .DELETE, "/v1/planned/alone/{node}", needs: .write, .planned, "endAlone", "End that order",
        gives: .json("Order")
    ) { await $0.planned.end(.alone, $1) }

    // MARK: Joining

    private static let joining = [surveyJoining, listNodeTables, notePreparedTable, reloadNodeTable, endFailedSync]

    package static let surveyJoining = Self(
        .GET, JoinSurvey.path, needs: .status, .agents, "surveyJoining",
        "Whether a new node can make a server delete calls",
        [number("cluster", "The id of the cluster.")], gives: .json("Object")
    ) { site, request in await site.withJoining { await $0.survey(request) } }
    package static let listNodeTables = Self(
        .GET, "/v1/node-tables", needs: .status, .agents, "listNodeTables",
        "The state of the loopback node on each host",
        gives: .json("Object")
    ) { site, _ in await site.withJoining { await $0.list() } }
    package static let notePreparedTable = Self(
        .PUT, "/v1/node-tables/own", needs: .write, .agents, "notePreparedTable",
        "Note that the table of this server has the loopback node", gives: .text
    ) { site, _ in await site.withJoining { $0.notePrepared() } }
    package static let reloadNodeTable = Self(
        .POST, NodeTableKeeper.Step.reload.path, needs: .write, .agents, "reloadNodeTable",
        "Let a server read its table of nodes again, which restarts its links",
        [Parameter(name: "node", type: "integer", meaning: "The server.", isRequired: true)], gives: .json("Object")
    ) { site, request in await site.withJoining { await $0.take(.reload, request) } }
    package static let endFailedSync = Self(
        .POST, NodeTableKeeper.Step.endSync.path, needs: .write, .agents, "endFailedSync",
        "End a sync of calls that a server has requested in vain",
        [Parameter(name: "node", type: "integer", meaning: "The server.", isRequired: true)], gives: .json("Object")
    ) { site, request in await site.withJoining { await $0.take(.endSync, request) } }

    // MARK: Healing

    private static let healing = [
        listRepairs, resumeRepairs, forgetRecords, planRepairs,
    ]

    package static let listRepairs = Self(
        .GET, "/v1/repairs", needs: .records, .healing, "listRepairs",
        "The latest repairs, and the state of the healing",
        subject + [number("limit", "The largest number of repairs.")], gives: .json("Repairs")
    ) { site, request in await site.withHealers { try await $0.list(request) } }
    package static let resumeRepairs = Self(
        .POST, "/v1/repairs/resume", needs: .write, .healing, "resumeRepairs",
        "Let removals go on that have stopped at their limit",
        gives: .text
    ) { site, _ in await site.withHealers { try await $0.resume() } }
    package static let forgetRecords = Self(
        .POST, "/v1/repairs/forget", needs: .write, .healing, "forgetRecords",
        "Keep the agents from restoring the present records",
        body: .json("Object"), gives: .json("Object")
    ) { site, request in await site.withHealers { try await $0.forget(request) } }
    package static let planRepairs = Self(
        .POST, "/v1/repairs/plan", needs: .write, .healing, "planRepairs",
        "List or write the repairs that make all servers equal to one",
        [
            Parameter(
                name: "node", type: "string",
                meaning: "The id of the server that is right, or 'serving' for the one that serves each record.",
                isRequired: true),
            number("since", "With 'serving': a Unix time at which the servers were equal."),
            text("kind", "contact, dialog or gateway."), flag("apply", "Write the repairs."),
        ] + subject, body: .json("Object"), gives: .json("Object")
    ) { site, request in await site.withHealers { try await $0.plan(request) } }

    // MARK: Failover

    private static let failover = [
        getFailover, moveTag, withdrawServer, returnServer,
        Self(
            .GET, FailoverRoute.serving + "{tag}", needs: .health, .failover, "getServing",
            "Status 200 only on the sound owner of a tag, for load balancers; needs no token", gives: .text
        ) { await $0.passToFailover($1) },
    ]

    package static let getFailover = Self(
        .GET, FailoverRoute.status, needs: .status, .failover, "getFailover",
        "The tags with their owners, and the voters",
        gives: .json("Failover")
    ) { await $0.passToFailover($1) }
    package static let moveTag = Self(
        .PUT, FailoverRoute.tags + "{tag}", needs: .write, .failover, "moveTag",
        "Move a tag to the server whose id is the body",
        body: .text, gives: .text
    ) { await $0.moveTag($1) }
    package static let withdrawServer = Self(
        .PUT, FailoverRoute.drained + "{node}", needs: .write, .failover, "withdrawServer",
        "Withdraw a server from all tags",
        gives: .text
    ) { await $0.passToFailover($1) }
    package static let returnServer = Self(
        .DELETE, FailoverRoute.drained + "{node}", needs: .write, .failover, "returnServer",
        "Let a server have tags again",
        gives: .text
    ) { await $0.passToFailover($1) }

    // MARK: Control

    private static let control = [reload, unlink]

    package static let reload = Self(
        .POST, "/control/reload", needs: .control, .control, "reload", "Apply the files of settings, keys and tokens",
        body: .json("Object"), gives: .text
    ) { await $0.control.reload($1) }
    package static let unlink = Self(
        .POST, "/control/unlink", needs: .control, .control, "unlink", "Prepare for the stop of the server",
        gives: .text
    ) { site, _ in await site.control.unlink() }
}
