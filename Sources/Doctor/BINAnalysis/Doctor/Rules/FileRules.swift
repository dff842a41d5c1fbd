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
            A configuration lacks something that a feature in use needs, or two settings contradict each other. \
            Examples are a shared profile without a replication cluster, a misspelt sharing tag, and counters that \
            expire before they are sent again.

            The server still starts, and the feature works only on one node, or not at all.

            Correct the setting that the finding names, and restart the server.
            """
    ) { _ in [] }

    static let declaredOwner: Self = Self(
        "declared-owner", drain: .explainsNothing, takeover: .unaffected, summary: .confidential, traits: [.advice],
        explanation: """
            A server's configuration declares a sharing tag as active, so the server takes the tag from its owner at \
            each start.

            The floating address does not move with the tag, and the former owner can delete its running calls.

            Declare the tag as backup on all nodes.
            """
    ) { _ in [] }

    static let replicationError: Self = Self(
        "replication-error", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            A server's log has an error about replication that belongs to no other rule.

            That server has failed to receive or send a change.

            Run the doctor on the server while the error recurs.
            """
    ) { _ in [] }

    static let serverCrash: Self = Self(
        "server-crash", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            A server's log shows that one of its processes has crashed, or was killed.

            The whole server stops. It loses the phones and calls that no other node or database has.

            Get a backtrace from the core dump, and look for a fix in the latest release of the branch.
            """
    ) { _ in [] }

    static let failedStart: Self = Self(
        "failed-start", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            A server's log shows that it failed to start, for example because of a syntax error or a port in use.

            The server answers no SIP, and cannot take over from another node.

            Fix the first error in the log. 'opensips -C' checks the syntax without starting the server.
            """
    ) { _ in [] }

    static let tlsFailure: Self = Self(
        "tls-failure", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            A server's log shows that a TLS connection has failed, or that a certificate cannot be loaded.

            If the connection is a cluster link (bins:), the nodes do not learn of each other's phones and calls. If \
            the log does not show such a link, the finding is a notice, because phones and scanners cause the same \
            errors.

            Compare the certificates, the CAs and the TLS versions of both sides.
            """
    ) { _ in [] }

    static let serverError: Self = Self(
        "server-error", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            A server's log has a known error unrelated to replication, such as a failed query or a full table of \
            connections.

            A server with such an error may fail to serve both phones and other nodes.
            """
    ) { _ in [] }

    static let unexplainedError: Self = Self(
        "unexplained-error", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            A server's log has errors that the doctor does not know. The finding is a warning if a line is CRITICAL.

            The effect of these errors is unknown.

            Read the lines around each error, and look up the function that logged it in the bug reports of OpenSIPS.
            """
    ) { _ in [] }

    static let sipError: Self = Self(
        "sip-error", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            A server's log has errors about individual SIP messages or connections, typically from phones or scanners.

            The affected requests or replies have failed. These errors say nothing about the cluster, so the finding \
            is a notice.

            If these errors are frequent, inspect the SIP messages of the phone or peer.
            """
    ) { _ in [] }
}
