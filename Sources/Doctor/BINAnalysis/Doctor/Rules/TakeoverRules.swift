import BINCapture
import BINMessages
import BINReplica
import BINWire
import ManagementProtocol
import Phrases

// The rules about what a takeover leaves behind.

extension DiagnosticRule {
    static let lostConnections: Self = Self(
        "lost-connections", drain: .explainsNothing, takeover: .unaffected, summary: .plain, traits: [],
        explanation: """
            The owner of the sharing tags lacks the connections of phones on TCP, TLS or WebSocket. No setting moves \
            these connections in a takeover. If all servers are active, each such phone is connected to only one of \
            them.

            Phones that accept no incoming connection, such as those behind NAT, cannot be called until they register \
            again.

            Make such phones register often or send keepalives. Active servers must pass calls for these phones to the \
            server with the connection.
            """
    ) { cluster in
        let owners = cluster.live.servers.filter { $0.value.tags.values.contains(true) }.keys
        guard owners.count == 1, let id = owners.first else { return boundPhones(in: cluster) }
        guard let server = cluster.live.examined[id], let open = server.latest.sipConnections,
            let phones = cluster.live.connectedPhones[id]
        else { return [] }
        // An agent also knows the phones that have registered since the connections were listed.
        let lacking = phones.ends(missingAmong: open).values.filter {
            cluster.live.localNode == nil || $0.registered < server.time.adding(seconds: -1).secondsSinceEpoch
        }
        guard !lacking.isEmpty else { return [] }
        return [
            Finding(
                .lostConnections, .notice, Finding.Place(node: id, capability: CapabilityName.contacts), since: nil,
                summary:
                    "\(cluster.name(id).capitalizedFirst) has no connection to \(phonesByTransport(lacking.map { ($0.socket, $0.count) })).",
                effect:
                    "Unless they accept connections, they cannot be called until they register again. Their running calls get no BYE.",
                evidence: [
                    Finding.Evidence(
                        cluster.end, nil, "it has the sharing tag, and \(open.count.counted("SIP connection"))")
                ],
                remedy:
                    "After a takeover, wait for the phones. Shorten that time with a lower max_expires of registrar, or with "
                    + "keepalives of the phones. Without a takeover, check tcp_connection_lifetime and tcp_persistent_flag."
            )
        ]
    }

    /// Returns a finding if active servers share phones that only one of them can call.
    private static func boundPhones(in cluster: ObservedCluster) -> [Finding] {
        let sharing = cluster.live.servers.filter { $0.value.capabilities[CapabilityName.contacts] != nil }
        let isStandby = sharing.values.contains { !$0.tags.isEmpty && !$0.tags.values.contains(true) }
        guard sharing.count > 1, !isStandby,
            let phones = cluster.live.connectedPhones.values.map(\.ends.values).max(by: { $0.count < $1.count }),
            !phones.isEmpty
        else { return [] }
        return [
            Finding(
                .lostConnections, .notice, Finding.Place(capability: CapabilityName.contacts), since: nil,
                summary:
                    "Only the server with the connection can call \(phonesByTransport(phones.map { ($0.socket, $0.count) })).",
                effect:
                    "Behind NAT, they do not ring if a call comes to another server, unless the script passes it on.",
                evidence: [Finding.Evidence(cluster.end, nil, "their contacts have no Path")],
                remedy: "Store a Path that leads to the server of each phone, or let one server serve all phones.")
        ]
    }

    static let blockedRestart: Self = Self(
        "blocked-restart", drain: .explainsNothing, takeover: .unaffected, summary: .plain, traits: [.ofServerItself],
        explanation: """
            A server listens at a floating address, but its host lacks the sysctl ip_nonlocal_bind.

            The server cannot start while another host has the address. So after a takeover, it cannot return as the \
            backup.

            Set the sysctl on each host.
            """
    ) { cluster in
        cluster.live.examined.keys.sorted().compactMap { id in
            guard let address = cluster.addressThatBlocksRestart(of: id) else { return nil }
            let setting = "net.ipv\(address.isIPv6 ? 6 : 4).ip_nonlocal_bind"
            return Finding(
                .blockedRestart, .warning, Finding.Place(node: id), since: nil,
                summary: "\(cluster.name(id).capitalizedFirst) could not start while another host has \(address).",
                effect: "After a takeover, it does not return as the backup.",
                evidence: [Finding.Evidence(cluster.end, nil, "\(setting) is 0 on its host")],
                remedy: "Run this on its host:",
                commands: [
                    "echo \(setting)=1 | sudo tee -a /etc/sysctl.d/90-opensips.conf", "sudo sysctl \(setting)=1",
                ])
        }
    }
}

/// Returns a phrase such as `6 phones on TCP and 1 phone on WebSocket`.
func phonesByTransport(_ counts: [(socket: String, count: Int)]) -> String {
    let names = ["tcp": "TCP", "tls": "TLS"]
    let sums = Dictionary(
        counts.map { (names[$0.socket.prefix { $0 != ":" }.lowercased()] ?? "WebSocket", $0.count) },
        uniquingKeysWith: +)
    return sums.sorted { $0.key < $1.key }.map { "\($1.counted("phone")) on \($0)" }.listed
}

extension ObservedCluster {
    /// Returns a floating address at which a server listens, although its host lets it do so only while it has the address.
    func addressThatBlocksRestart(of node: Int32) -> IPAddress? {
        guard let versions = live.examined[node]?.latest.localBindsOnly, !versions.isEmpty,
            let sockets = sockets(of: node)
        else { return nil }
        let bound = sockets.addresses.subtracting(sockets.advertisedAddresses)
        return addressOwners.map(\.address).first { bound.contains($0) && versions.contains($0.isIPv6 ? 6 : 4) }
    }
}
