// The rules whose findings come only from the files of servers: see ``SettingsReview`` and ``LogReview``.

extension DiagnosticRule {
    /// The rules that only logs give.
    static let fileRules: [DiagnosticRule] = [
        .serverCrash, .failedStart, .tlsFailure, .replicationError, .serverError, .unexplainedError, .sipError,
    ]

    static let wrongSetting: Self = Self(
        "wrong-setting", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        needsRestart: true,
        explanation: """
            A configuration lacks something that a feature in use needs, or two settings contradict each other. Examples are \
            a shared profile without its cluster, a misspelt sharing tag, and counters that expire before they are sent again.

            The server still starts, and the feature works only on one node, or not at all.

            Correct the named setting, and restart the server.
            """
    ) { _ in [] }

    static let declaredOwner: Self = Self(
        "declared-owner", drain: .explainsNothing, takeover: .unaffected, summary: .confidential, traits: [.advice],
        explanation: """
            A configuration declares a sharing tag as active, so each start of that server takes the tag from its owner.

            The floating address does not move with the tag, and the former owner can delete its running calls.

            Declare the tag as backup on all nodes.
            """
    ) { _ in [] }

    static let replicationError: Self = Self(
        "replication-error", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            The log of a server has an error about replication that belongs to no other rule.

            The change in question has not reached that server, or has not left it.

            Run the doctor on the server while the error recurs. The doctor then sees the links and packets, too.
            """
    ) { _ in [] }

    static let serverCrash: Self = Self(
        "server-crash", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            The log of a server shows that one of its processes has crashed, or was killed.

            The whole server stops. It loses the phones and calls that no other node or database has.

            Get a backtrace from the core dump, and look for a fix in the latest release of the branch.
            """
    ) { _ in [] }

    static let failedStart: Self = Self(
        "failed-start", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            The log of a server shows that it has given up its start, for example at a syntax error or a port in use.

            The server answers no SIP, and cannot take over from another node.

            Correct what the first error names. 'opensips -C' checks the syntax without a start.
            """
    ) { _ in [] }

    static let tlsFailure: Self = Self(
        "tls-failure", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            The log of a server shows that a TLS connection has failed, or that a certificate cannot be loaded.

            If the connection is a link with bins:, the nodes do not learn of each other's phones and calls. If the log does \
            not show such a link, the finding is a notice, because phones and scanners cause the same lines.

            Compare the certificates, the CAs and the TLS versions of both sides.
            """
    ) { _ in [] }

    static let serverError: Self = Self(
        "server-error", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            The log of a server has a known error that is not one of replication, such as a failed query or a full table of \
            connections.

            A server with such an error can fail phones and other nodes alike.

            Follow the remedy of the finding.
            """
    ) { _ in [] }

    static let unexplainedError: Self = Self(
        "unexplained-error", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            The log of a server has errors that the doctor does not know. The finding has their number and one example for \
            each function. The finding is a warning if a line is CRITICAL.

            The effect of these errors is unknown, so the log is not called clean.

            Read the lines around each error, and look up the function in the bug reports of OpenSIPS.
            """
    ) { _ in [] }

    static let sipError: Self = Self(
        "sip-error", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            The log of a server has errors about single SIP messages or SIP connections, as phones and scanners cause them.

            Those requests or replies have failed. The lines say nothing about the cluster, so the finding is a notice.

            If these errors are frequent, look at the SIP of the phone or peer.
            """
    ) { _ in [] }
}
