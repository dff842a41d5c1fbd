import BINMessages
import Phrases

extension DiagnosticRule {
    static let prematureAoRRemoval: Self = Self(
        "premature-aor-removal", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential,
        traits: [.ofPast],
        consequences: [.differentData],
        explanation: """
            A phone disappears from all nodes because it is called just as it registers. The phone's node replicates \
            the AoR and the contact in separate packets. If another node looks the phone up in between, that node \
            finds an AoR without a contact, considers the AoR a leftover, and removes it everywhere.

            The phone cannot be reached until it registers again.

            Do not call or message a phone through another node at the moment of its registration, for example to deliver \
            stored messages. Wait for a second.
            """
    ) { cluster in
        guard let first = cluster.prematureRemovals.first else { return [] }
        let count = Set(cluster.prematureRemovals.map(\.aor)).count
        return [
            Finding(
                .prematureAoRRemoval, .critical, Finding.Place(capability: CapabilityName.contacts),
                since: first.registered,
                summary:
                    "\(count.counted("phone")) disappeared right after registration, because another "
                    + "node removed \(count == 1 ? "it" : "them").",
                effect: "These phones cannot be reached until they register again.",
                evidence: cluster.prematureRemovals.suffix(3).flatMap { removal in
                    [
                        Finding.Evidence(
                            removal.registered, nil, "\(cluster.name(removal.registrar)) registers \"\(removal.aor)\""),
                        Finding.Evidence(removal.removed, nil, "\(cluster.name(removal.remover)) removes it"),
                    ]
                },
                remedy:
                    "Let nothing call or message a phone through another node in the very moment in "
                    + "which it registers. Each phone is back with its next REGISTER. To see who is registered:",
                commands: cluster.live.hasAgents ? ["opensips-bin contacts"] : [],
                calls: cluster.live.hasAgents ? [] : [.listPhones])
        ]
    }
}
