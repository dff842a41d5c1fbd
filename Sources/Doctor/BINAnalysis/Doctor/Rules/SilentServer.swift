package import BINCapture

extension DiagnosticRule {
    static let silentServer: Self = Self(
        "silent-server", drain: .explainsOwnHost, takeover: .hindersNamedServer, summary: .plain, traits: [],
        consequences: [
            .failedCheck, .missingLoopbackNode, .healingStopped, .failoverStopped, .scriptStateStopped,
        ],
        explanation: """
            The management interface of a server does not answer, or refuses requests. The server may be stopped, \
            hung, or busy with a long command.

            The server's data and sharing tags are not checked. If no other server can be asked, nothing about the \
            cluster is known.

            Look at the server. If it works, correct the address or the login.
            """
    ) { cluster in
        cluster.live.silences.sorted { $0.key < $1.key }.map { id, evidence in
            let isBlind = cluster.live.servers.isEmpty
            return Finding(
                .silentServer, isBlind ? .critical : .warning, Finding.Place(node: id), since: evidence.time,
                summary: "Node \(id) cannot be asked\(isBlind ? ", so the state of the cluster is unknown" : "").",
                effect:
                    "If the server has stopped or hangs, phones cannot register there, and its calls have lost their server.",
                evidence: [evidence], remedy: "Look at node \(id). If it works, correct the address or the login:",
                commands: ["systemctl status opensips"])
        }
    }
}

extension Finding {
    /// Creates the finding of a service that has never reached its server, and so does not know its node id.
    package init(noServerSince time: CaptureTime, _ reason: String) {
        self.init(
            .silentServer, .critical, Place(), since: time,
            summary: "The server of this machine cannot be asked, so the state of the cluster is unknown.",
            effect: "If the server has stopped or hangs, phones cannot register here.",
            evidence: [Evidence(time, nil, reason)],
            remedy: "Look at the server. If it works, name its management interface as 'mi' in the configuration file:",
            commands: ["systemctl status opensips"])
    }
}
