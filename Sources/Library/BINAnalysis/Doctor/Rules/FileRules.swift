// The rules whose findings come only from the files of servers: see ``SettingsReview`` and ``LogReview``.

extension DiagnosticRule {
    /// The rules that only logs give.
    static let fileRules: [DiagnosticRule] = [.replicationError]

    static let wrongSetting = DiagnosticRule(
        "wrong-setting", needsRestart: true,
        explanation: """
            A configuration lacks something that a feature in use needs, or two settings contradict each other. Examples are \
            a shared profile without its cluster, a misspelt sharing tag, and counters that expire before they are sent again.

            The server starts all the same, and the feature works only on one node, or not at all.

            Correct the named setting, and restart the server.
            """
    ) { _ in [] }

    static let replicationError = DiagnosticRule(
        "replication-error",
        explanation: """
            The log of a server has an error about replication that belongs to no other rule.

            The change in question has not reached that server, or has not left it.

            Run the doctor on the server while the error recurs. It then sees the links and packets, too.
            """
    ) { _ in [] }
}
