import NIOHTTP1

extension AgentRoute {
    static let all = programs + gossip + operations + healing + failover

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

    private static let programs = [
        Self(
            .GET, "/v1/cluster", .programs, "getCluster", "The servers, and whether the copy is current",
            [kinds, flag("epochs", "Also give a number for each run of each server.")], gives: .json("Cluster")),
        Self(
            .GET, "/v1/changes", .programs, "followChanges", "An endless stream of the records and their changes",
            [kinds, text("after", "The cursor from which to go on.")] + subject, gives: .lines("Change")),
        Self(
            .GET, "/v1/records", .programs, "listRecords", "The records of a kind, or one count",
            [
                Parameter(name: "kind", type: "string", meaning: "contact, dialog, profile or pipe.", isRequired: true),
                subject[0], text("table", "The table of aor."),
                text("name", "Give only the count of this profile or pipe."),
                text("value", "The value of that profile."),
            ], gives: .lines("Change"), .json("Count")),
        Self(
            .GET, "/v1/signals", .programs, "followSignals",
            "An endless stream of messages, gateway states and cache entries",
            [text("kinds", "Some of message, gateway and cache, separated by commas.")], gives: .lines("signal")),
        Self(
            .PUT, "/v1/published", .programs, "publishContacts", "Register contacts on all servers", publishing,
            body: .json("Publication"), gives: .json("Confirmation")),
        Self(
            .DELETE, "/v1/published", .programs, "removeContacts", "Remove contacts from all servers", publishing,
            body: .json("Publication"), gives: .json("Confirmation")),
        Self(
            .PUT, "/v1/own-counts", .programs, "setCounts", "Set counts of a program for ten seconds", [program],
            body: .json("OwnCounts"), gives: .json("Confirmation")),
        Self(
            .PUT, "/v1/messages", .programs, "sendMessage", "Send a generic message to a server",
            [
                Parameter(name: "node", type: "integer", meaning: "The server.", isRequired: true),
                text("tag", "A text that the reply has, too."),
                flag("reply", "The message answers the request with that tag."),
            ],
            body: .text, gives: .json("Confirmation")),
        Self(.GET, "/v1/leases", .programs, "listLeases", "The leases and their holders", gives: .json("Leases")),
        Self(
            .PUT, "/v1/leases/{name}", .programs, "takeLease", "Ask for a lease, or renew it", [program],
            gives: .json("Grant")),
        Self(
            .DELETE, "/v1/leases/{name}", .programs, "releaseLease", "Give a lease up, or stop waiting for it",
            [program],
            gives: .json("Confirmation")),
    ]

    private static let gossip = [
        Self(
            .GET, "/state", .gossip, "listState", "The shared state of all members",
            [text("key", "Only this key.")] + selection,
            gives: .json("Object")),
        Self(.GET, "/state/{key}", .gossip, "getValue", "One shared value", selection, gives: .text),
        Self(
            .PUT, "/state/{key}", .gossip, "setValue", "Set a shared value, which ends with this agent",
            [number("lifetime", "The seconds after which it ends.")], body: .text, gives: .text),
        Self(.DELETE, "/state/{key}", .gossip, "deleteValue", "Delete a shared value", gives: .text),
        Self(.GET, "/members", .gossip, "listMembers", "The members of the gossip", selection, gives: .json("Object")),
        Self(.GET, "/owners", .gossip, "listOwners", "The owners of all tags and leases", gives: .json("Object")),
        Self(
            .GET, "/events", .gossip, "followGossip", "An endless stream of the events of the gossip",
            [number("packets", "1 adds the packets.")], gives: .events),
    ]

    private static let operations = [
        Self(.GET, "/healthz", .health, "getHealth", "Whether the agent can do its work; needs no token", gives: .text),
        Self(.GET, "/openapi.json", .description, "getDescription", "This description", gives: .json("Object")),
        Self(.GET, "/metrics", .doctor, "getMetrics", "The metrics for Prometheus", gives: .text),
        Self(
            .GET, "/findings", .doctor, "getDoctorFindings", "The findings as doctor --http serves them",
            gives: .json("Object")),
        Self(
            .POST, "/v1/agents", .agents, "askAgent", "Pass a request of the command line to any agent", body: .bytes,
            gives: .bytes),
        Self(
            .GET, "/v1/history", .history, "getHistory",
            "The findings, takeovers, repairs and planned work of all agents",
            [
                number("since", "Seconds since 1970; by default a day ago."), number("until", "Seconds since 1970."),
                number("limit", "The largest number of entries."),
            ], gives: .json("History")),
        Self(.GET, "/v1/report", .report, "getReport", "The support report", gives: .json("Object")),
        Self(.GET, "/v1/keys", .keys, "listKeys", "The fingerprints of the keys of all agents", gives: .json("Object")),
        Self(.POST, "/v1/notify", .notify, "testNotification", "Run the command of notify with a test", gives: .text),
        Self(
            .GET, "/v1/planned", .planned, "listOrders", "The orders of operators",
            gives: .json("Object")),
        Self(
            .PUT, "/v1/planned/drain/{node}", .planned, "drain", "Drain a host", terms + [force], gives: .json("Order")),
        Self(.DELETE, "/v1/planned/drain/{node}", .planned, "endDrain", "End a drain", [force], gives: .json("Order")),
        Self(
            .PUT, "/v1/planned/silence/{rule}", .planned, "silence", "Silence the findings of a rule",
            terms + [number("node", "Only those about this node.")], gives: .json("Order")),
        Self(
            .DELETE, "/v1/planned/silence/{rule}", .planned, "endSilence", "End a silence",
            [number("node", "Its node.")],
            gives: .json("Order")),
        Self(
            .PUT, "/v1/planned/pause", .planned, "pause", "Pause failover",
            terms + [flag("needed", "Only if a tag would have no owner without this agent.")], gives: .json("Order")),
        Self(.DELETE, "/v1/planned/pause", .planned, "endPause", "End the pause", [force], gives: .json("Order")),
        Self(
            .PUT, "/v1/planned/alone/{node}", .planned, "ownAlone", "Let this server own its tags without a majority",
            terms,
            gives: .json("Order")),
        Self(.DELETE, "/v1/planned/alone/{node}", .planned, "endAlone", "End that order", gives: .json("Order")),
    ]

    private static let healing = [
        Self(
            .GET, "/v1/repairs", .healing, "listRepairs", "The latest repairs, and the state of the healing",
            subject + [number("limit", "The largest number of repairs.")], gives: .json("Repairs")),
        Self(
            .POST, "/v1/repairs/resume", .healing, "resumeRepairs",
            "Let removals go on that have stopped at their limit", gives: .text),
        Self(
            .POST, "/v1/repairs/forget", .healing, "forgetRecords",
            "Keep the agents from restoring the present records",
            body: .json("Object"), gives: .json("Object")),
        Self(
            .POST, "/v1/repairs/plan", .healing, "planRepairs",
            "List or write the repairs that make all servers equal to one",
            [
                Parameter(name: "node", type: "integer", meaning: "The server that is right.", isRequired: true),
                text("kind", "contact, dialog or gateway."), flag("apply", "Write the repairs."),
            ] + subject,
            body: .json("Object"), gives: .json("Object")),
    ]

    private static let failover = [
        Self(
            .GET, "/failover", .failover, "getFailover", "The tags with their owners, and the voters",
            gives: .json("Failover")),
        Self(
            .PUT, "/tags/{tag}", .failover, "moveTag", "Move a tag to the server whose id is the body", body: .text,
            gives: .text),
        Self(.PUT, "/drained/{node}", .failover, "withdrawServer", "Withdraw a server from all tags", gives: .text),
        Self(.DELETE, "/drained/{node}", .failover, "returnServer", "Let a server have tags again", gives: .text),
    ]
}
