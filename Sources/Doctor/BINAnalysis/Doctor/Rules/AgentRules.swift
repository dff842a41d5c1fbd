// The rules whose findings only an agent makes, about its own duties and about the other agents.

extension DiagnosticRule {
    package static let wrongKey: Self = Self(
        "wrong-key", drain: .explainsNothing, takeover: .hindersAll, summary: .plain, traits: [],
        consequences: [.silentAgent, .healingStopped],
        explanation: """
            An agent gets packets that none of its keys decrypts, and does not hear the agent of another server.

            The two agents neither compare nor heal each other's servers, and do not count each other's votes.

            Copy the same key file to each host, and restart the agent whose file has changed.
            """
    ) { _ in [] }

    package static let silentAgent: Self = Self(
        "silent-agent", drain: .explainsOwnHost, takeover: .unaffected, summary: .plain, traits: [.linkEffect],
        consequences: [.healingStopped],
        explanation: """
            A witness, or the agent of another server, has been silent for half a minute. It was stopped, it fails at \
            each start, or a firewall blocks its port.

            The silent agent's server is not checked or healed, and the agent does not vote on sharing tags.

            Start the agent, or look at its journal.
            """
    ) { _ in [] }

    package static let missingLoopbackNode: Self = Self(
        "missing-loopback-node", drain: .explainsOwnHost, takeover: .hindersNamedServer, summary: .plain,
        traits: [.ofEachAgent], consequences: [.healingStopped, .failoverStopped],
        explanation: """
            An agent joins its own server as a node at a loopback address, but their link does not come up. This \
            loopback node has the wrong address family or URL scheme, another program has its port, or the server has \
            disabled the node. The agent also keeps the link down as long as joining could make a server delete calls, \
            or make OpenSIPS 4.0 hang at shutdown.

            The agent cannot heal its server, or take a sharing tag from it.

            A server connects from its BIN socket, so the loopback node's URL must match that socket: [::1] for IPv6, \
            and bins: for TLS. `opensips-bin agent check` prints the URL that fits.
            """
    ) { _ in [] }

    package static let failedCommand: Self = Self(
        "failed-command", drain: .explainsNothing, takeover: .hindersNamedServer, summary: .plain,
        traits: [.ofEachAgent], consequences: [.missingAddress],
        explanation: """
            A host cannot add, remove or announce the address of a sharing tag, or the command `started` of the tag has failed \
            there. The agent tries three times, and then leaves the tag to another server for five minutes. If no server can \
            take the tag, the agent keeps it, and goes on trying.

            The failing host lacks whatever the command sets up, such as the floating address.

            Check the network interface's name, or run the command by hand to see its error. The command must also \
            succeed if its work is already done, so write `ip addr replace` instead of `ip addr add`.
            """
    ) { _ in [] }

    package static let failedCheck: Self = Self(
        "failed-check", drain: .explainsOwnHost, takeover: .hindersNamedServer, summary: .confidential, traits: [],
        explanation: """
            A server does not answer the SIP probes of its agent, the interface of a floating address has lost its \
            network, or the failover's `check` command fails.

            The server's sharing tags move to a server that passes these checks. No tag moves to the failing server.

            Look at the server's log and its routing script, check the interface, or run the command by hand.
            """
    ) { _ in [] }

    package static let failoverStopped: Self = Self(
        "failover-stopped", drain: .explainsOwnHost, takeover: .hindersAll, summary: .plain, traits: [.ofEachAgent],
        explanation: """
            An agent is configured to move sharing tags, but cannot. It has no loopback node, its server lacks a \
            configured tag, or the agents have different settings for the tags. Pausing failover without a time limit \
            also causes this finding after an hour.

            The agent's server cannot take over after a failure.

            `opensips-bin agent check` names the missing step. Give all agents the same lines for `tags` and `failover`.
            """
    ) { _ in [] }

    package static let healingStopped: Self = Self(
        "healing-stopped", drain: .explainsPeers, takeover: .unaffected, summary: .plain, traits: [.ofEachAgent],
        explanation: """
            An agent is configured to heal, but does not. It has reached the limit on how many records it may remove, \
            cannot save its log of changes, lacks the log of another server, or cannot heal this kind of cluster.

            Differences from the next partition or restart will not be repaired.

            `opensips-bin agent check` prints the next step.
            """
    ) { _ in [] }

    package static let mirrorStopped: Self = Self(
        "mirror-stopped", drain: .explainsOwnHost, takeover: .unaffected, summary: .confidential,
        traits: [.ofEachAgent],
        explanation: """
            An agent cannot open or write its mirror in SQLite or Redis. Or the servers have lost most of the mirrored \
            contacts, and the mirror keeps them on purpose.

            Programs that read the mirror get outdated records.

            Fix the database. The agent then writes the missing changes by itself.
            """
    ) { _ in [] }

    package static let scriptStateStopped: Self = Self(
        "script-state-stopped", drain: .explainsOwnHost, takeover: .hindersNamedServer, summary: .confidential,
        traits: [.ofEachAgent],
        explanation: """
            Routing scripts share values through the agents. An agent cannot copy these values into its server's \
            cache, or does not receive those that its server's script writes.

            The routing script of that server reads outdated values, or none.

            Load the modules that the finding names. `opensips-bin agent check` shows the state.
            """
    ) { _ in [] }

    package static let failedDuty: Self = Self(
        "failed-duty", drain: .explainsNothing, takeover: .unaffected, summary: .confidential, traits: [.ofEachAgent],
        explanation: """
            An agent cannot open one of its ports, its runtime folder, or the capture of the traffic.

            The finding names the one function that has stopped.

            Fix the cause, such as another program that has the port. The agent tries again by itself.
            """
    ) { _ in [] }

    package static let storageFailure: Self = Self(
        "storage-failure", drain: .explainsNothing, takeover: .unaffected, summary: .plain, traits: [],
        explanation: """
            An agent cannot write one of its files, or has found one damaged. The agent renames a damaged file, and \
            begins a new one.

            Failover and healing go on. After its next restart, the agent lacks a part of its history, of its drains \
            and silences, of its log of changes, or of its votes. If the agent can neither write nor remove the file \
            that records its votes, it stops voting.

            Make room on the disk, or make the folder writable. Delete a file whose name ends in .damaged once you no longer need it.
            """
    ) { _ in [] }

    package static let failedNotification: Self = Self(
        "failed-notification", drain: .explainsNothing, takeover: .unaffected, summary: .plain, traits: [.ofEachAgent],
        explanation: """
            The command `notify` of an agent has failed, or has not ended in time.

            The operator has missed at least one notification from that host.

            The journal has the output of the command. Correct the command, and test it with `opensips-bin agent notify`.
            """
    ) { _ in [] }
}
