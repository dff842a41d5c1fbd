import ManagementProtocol
import ServerFacts

extension DiagnosticRule {
    static let unregisteredTrunks: Self = Self(
        "unregistered-trunks", drain: .explainsNothing, takeover: .unaffected, summary: .confidential, traits: [],
        explanation: """
            A server owns a sharing tag, but has not registered that tag's trunks (module uac_registrant).

            No other server registers these trunks, so calls from the provider fail. Without the parameter \
            enable_clustering, no server ever registers them. After a tag has moved, the new owner registers them only \
            when its timer next fires. A server retries a failed registration only after the registration's whole \
            lifetime.

            Set enable_clustering, and let failover move the tag: failover registers the trunks at once. If registration still \
            fails, check the credentials and the path to the provider.
            """
    ) { cluster in
        cluster.live.examined.sorted { $0.key < $1.key }.flatMap { id, server in
            server.latest.unregisteredTrunks.sorted { $0.key < $1.key }.compactMap { name, faults -> Finding? in
                guard cluster.live.servers[id]?.tags[name] == true, let slash = name.lastIndex(of: "/"),
                    cluster.id.map({ name.hasSuffix("/\($0)") }) ?? true
                else { return nil }
                let tag = String(name[..<slash])
                // After a takeover, the provider keeps the former registration while the server waits for its timer.
                let isWaiting =
                    server.latest.settings?.ignoresTagsOfTrunks == false
                    && faults.ranges(of: " (").count == faults.ranges(of: " (not tried)").count
                return Finding(
                    .unregisteredTrunks, isWaiting ? .notice : .critical, Finding.Place(node: id, tag: tag),
                    since: nil,
                    summary:
                        "\(cluster.name(id).capitalizedFirst) has the tag \(tag), but has not registered its trunks.",
                    effect: isWaiting
                        ? "It does so at its next timer. Until then, the provider calls the contact of the former owner."
                        : "Calls from the provider do not arrive.",
                    evidence: [Finding.Evidence(server.time, nil, "not registered: \(faults)")],
                    remedy: server.latest.settings?.ignoresTagsOfTrunks == true
                        ? "\(Trunk.remedyForIgnoredTags.capitalizedFirst)."
                        : "Check enable_clustering of uac_registrant, the credentials, and the way to the provider.")
            }
        }
    }
}
