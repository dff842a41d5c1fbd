// The rules whose findings only an agent makes, about the floating addresses that it keeps and probes.

extension DiagnosticRule {
    package static let unreachableAddress: Self = Self(
        "unreachable-address", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            A floating address has stopped answering the SIP probes of a backup, although the address's owner passes \
            its own checks.

            Either phones do not reach the owner, or they would not reach that backup after a takeover. The agents \
            cannot tell which, so they do not move the sharing tag.

            Check the firewalls and the network of both hosts. If phones are not served, move the tag.
            """
    ) { _ in [] }

    package static let contestedAddress: Self = Self(
        "contested-address", drain: .explainsNothing, takeover: .unaffected, summary: .confidential, traits: [],
        consequences: [.duplicateAddress],
        explanation: """
            Something has removed a floating address from its owner, or added it to another host, and the agent has \
            undone the change. After three such changes within a minute, the finding is a warning.

            At each change, the requests of phones can get lost for a moment.

            Find the program that moves the address, such as keepalived, and disable it.
            """
    ) { _ in [] }

    package static let unprobedServer: Self = Self(
        "unprobed-server", drain: .explainsNothing, takeover: .hindersNamedServer, summary: .confidential, traits: [],
        explanation: """
            A server has never answered the SIP probes of its agent, or has no UDP socket for them.

            If the server's SIP workers get stuck, the agent may not notice, so the sharing tags may not move.

            Let the routing script answer OPTIONS requests from the server's own host, or switch the probes off with \
            `sip: none`.
            """
    ) { _ in [] }
}
