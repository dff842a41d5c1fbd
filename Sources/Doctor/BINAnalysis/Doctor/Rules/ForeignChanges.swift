import BINMessages
import Phrases

extension DiagnosticRule {
    static let foreignChanges: Self = Self(
        "foreign-changes", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [.ofPast],
        explanation: """
            A node on which no phone registers removes or changes the phones of other nodes. All nodes apply these \
            changes, so their data are equal but wrong.

            The usual cause is a backup that pings phones behind NAT. Such phones answer only the address at which \
            they registered, so the backup gets no answer and removes them. The removed phones cannot be reached until \
            they register again. An operator who removes phones by hand also causes this finding.

            Let only a sharing tag's owner ping phones: set cluster_id and cluster_sharing_tag of nathelper, or \
            pinging_mode "ownership" with a tag in save().
            """
    ) { cluster in
        cluster.owners.found.map { node, seen in
            let signs = [(seen.removals, "removes"), (seen.changes, "changes the socket or address of")].compactMap {
                attempts, verb in
                attempts.map { (attempts: $0, verb: verb) }
            }
            let returns =
                seen.returns > 0
                ? [Finding.Evidence(untimed: "\(seen.returns) of them registered again", at: cluster.end)] : []
            return Finding(
                .foreignChanges, seen.returns > 0 ? .critical : .warning,
                Finding.Place(node: node, capability: CapabilityName.contacts),
                since: signs.map(\.attempts.first).min(),
                summary:
                    "\(cluster.name(node).capitalizedFirst) \(signs.map(\.verb).listed) phones of \(cluster.name(seen.owner)), "
                    + "such as \(seen.example), but registers none itself.",
                effect: "If these phones have not left, they cannot be reached until they register again.",
                evidence: signs.map {
                    $0.attempts.evidence(nil, "\(cluster.name(node)) \($0.verb) a phone that has not expired")
                } + returns,
                remedy:
                    "Look for NAT pings with remove_on_timeout_bflag on \(cluster.name(node)). Let only the owner of a tag ping:",
                commands: ["modparam(\"usrloc\", \"pinging_mode\", \"ownership\")"])
        }
    }
}
