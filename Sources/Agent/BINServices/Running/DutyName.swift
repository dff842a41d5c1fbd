/// A ``Duty`` of an agent, named after the resource that it opens.
package enum DutyName: Hashable, Sendable {
    case server, capture, gossip, failover, healingLog, mirror, scriptState, files, runtimeFolder, http

    /// The longest time between two attempts. It is shorter for the duties without which a tag gets no owner.
    var longestPause: Duration { [.server, .gossip, .failover].contains(self) ? .seconds(2) : .seconds(5) }

    /// The words about a failure.
    package struct Texts {
        /// The name of the step in `agent check`.
        package let step: String
        /// The work of the duty, as a phrase after "the agent cannot".
        package let work: String
        package let effect: String
        package let remedy: String
        /// The beginning of the line in the log.
        var complaint: String
        var recovery: String

        init(_ step: String, cannot work: String, effect: String, remedy: String) {
            self.step = step
            self.work = work
            self.effect = effect
            self.remedy = remedy + " The agent tries again by itself."
            complaint = "warning: the agent cannot \(work), and tries again"
            recovery = "the agent can \(work) again"
        }
    }

    package var texts: Texts {
        let freePort = "End the program that has the port, or give this host the address."
        switch self {
        case .server:
            var texts = Texts(
                "server", cannot: "reach its server", effect: "The agent knows nothing about the cluster.",
                remedy: "Start OpenSIPS, or name its management interface as 'mi' in the configuration file.")
            texts.complaint = "waiting for the server"
            texts.recovery = "the wait for the server has ended"
            return texts
        case .capture:
            return Texts(
                "capture", cannot: "read the traffic",
                effect: "Faults of the links are found later, or not at all.", remedy: "Fix that cause.")
        case .gossip:
            return Texts(
                "key", cannot: "talk to other agents",
                effect: "It does not vote, moves no sharing tag, and neither compares nor heals its server.",
                remedy: "Fix that cause: its address must be on this host, and its TCP and UDP port must be free.")
        case .failover:
            return Texts(
                "tags", cannot: "move sharing tags", effect: "Its server does not take over after a failure.",
                remedy: freePort)
        case .healingLog:
            return Texts(
                "heal", cannot: "save its log of changes",
                effect: "Healing goes on. After a restart of the agent, it cannot heal what happened before.",
                remedy: "Make room on the disk, or make the file writable. Move a file of a later version away.")
        case .mirror:
            return Texts(
                "mirror", cannot: "open its mirror", effect: "Programs that read the mirror get outdated records.",
                remedy: "Fix that cause: start Redis, make room on the disk, or move a damaged file away.")
        case .scriptState:
            return Texts(
                "state", cannot: "share the state of the script",
                effect: "The script reads outdated values, and its writes reach no other server.",
                remedy: "Fix that cause.")
        case .files:
            return Texts(
                "files", cannot: "use its folder",
                effect:
                    "After its next restart, it lacks a part of its history, its drains and silences, its log of changes, or its votes. "
                    + "It does not vote while it can neither write nor remove the file of its votes.",
                remedy:
                    "Make room on the disk, or make the folder writable. Delete a renamed file once you no longer need it."
            )
        case .runtimeFolder:
            return Texts(
                "reload", cannot: "use its runtime folder",
                effect: "Only SIGHUP reloads the agent, and fencing needs a valid configuration file.",
                remedy: "Create the folder, make it writable for the agent, or make room in it.")
        case .http:
            return Texts(
                "http", cannot: "serve its page",
                effect: "Commands, programs and monitoring do not reach this agent.", remedy: freePort)
        }
    }
}
