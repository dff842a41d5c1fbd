import BINReplica
import BINWire
import ManagementProtocol
import Phrases
import ServerFacts

extension DiagnosticRule {
    package static let missingAddress: Self = Self(
        "missing-address", drain: .explainsNothing, takeover: .unaffected, summary: .plain, traits: [.ofServerItself],
        explanation: """
            A sharing tag and its floating address are on different hosts, or no host has the address. OpenSIPS does not \
            couple tag and address: whatever moves the address, such as keepalived, must also activate the tag.

            The tag's owner sends pings and probes from an address that its host lacks. These requests get no answer, \
            so the owner ends live calls, and marks working gateways as failed. The node with the address sends no \
            pings or probes.

            Activate the tag on the node that has the address. Let keepalived activate the tag in its notify_master script.
            """
    ) { cluster in
        let addresses = cluster.floatingAddresses
        guard !addresses.isEmpty else { return withdrawnAnycast(in: cluster) }
        let owners = cluster.live.tagStates.sorted { $0.key < $1.key }.flatMap { tag, states in
            states.filter(\.value).keys.sorted().compactMap {
                owner -> (finding: Finding, lacking: [FloatingAddress])? in
                let lacking = cluster.addresses(lackedBy: owner, of: tag, among: addresses)
                return lacking.isEmpty ? nil : (finding(owner, of: tag, lacks: lacking, in: cluster), lacking)
            }
        }
        let named = Set(owners.flatMap(\.lacking).map(\.address))
        let rest = addresses.filter { !named.contains($0.address) }
        return owners.map(\.finding) + holdersWithoutTag(of: rest, in: cluster)
            + unheldAddresses(rest, isAnyHeld: addresses.contains { !$0.holders.isEmpty }, in: cluster)
            + withdrawnAnycast(in: cluster)
    }

    private static func withdrawnAnycast(in cluster: ObservedCluster) -> [Finding] {
        let addresses = cluster.withdrawnAnycastAddresses
        let lacking = Set(addresses.flatMap { $0.states.filter { $1 == .missing }.keys })
        guard !lacking.isEmpty else { return [] }
        let isLost = cluster.knowsAllHosts && addresses.contains(where: \.holders.isEmpty)
        return [
            Finding(
                .missingAddress, isLost ? .critical : .warning,
                Finding.Place(node: lacking.count == 1 ? lacking.first : nil), since: nil,
                summary: "For anycast, \(addresses.phrase) must be on each host, but \(cluster.names(lacking)) "
                    + "lack\(lacking.count == 1 ? "s" : "") that.",
                effect: "Requests that the routers send to such a host reach no server.",
                evidence: addresses.evidence(in: cluster),
                remedy: "Add the address to these hosts, unless you have withdrawn it there for maintenance.")
        ]
    }

    private static func finding(
        _ owner: Int32, of name: String, lacks lacking: [FloatingAddress], in cluster: ObservedCluster
    ) -> Finding {
        let holders = Set(lacking.flatMap(\.holders))
        let whereabouts =
            holders.isEmpty
            ? (cluster.knowsAllHosts ? ", and so do all others" : "")
            : ", which is on \(cluster.names(holders))"
        var finding = Finding(
            .missingAddress, .critical, Finding.Place(node: owner, tag: tag(in: name)), since: nil,
            summary: "\(cluster.name(owner).capitalizedFirst) has the sharing tag \(tag(in: name)), but its host lacks "
                + "\(lacking.phrase)\(whereabouts).",
            effect: "It cannot send pings and probes from there, so it ends live calls, and marks gateways as failed. "
                + "Phones behind NAT get no pings.",
            evidence: lacking.evidence(in: cluster), remedy: restoration)
        if cluster.isKeptByAgents(lacking) {
            (finding.remedy, finding.commands) = (keptRemedy, [ObservedCluster.failoverStatus])
        } else if cluster.live.movedTags.keys.contains(tag(in: name)) {
            finding.remedy =
                "The agents move this tag, but not the address. Name it as 'address' of the tag, or correct the commands "
                + "'started' and 'ended'. Nothing else may move it."
        } else if holders.count == 1, let holder = holders.first {
            let remedy = cluster.remedy(forOwnerOf: name, holder: holder)
            finding.remedy =
                "Whatever moves the address must also move the tag, as notify_master of keepalived can. "
                + remedy.text
            finding.calls = remedy.calls
            if cluster.configurations.contains(where: { $0.node == owner && $0.knownTags[name] == true }) {
                finding.addToRemedy(
                    "The file of \(cluster.name(owner)) takes the tag at each start, so declare it as backup there.")
            }
        } else if !cluster.knowsAllHosts {
            finding.remedy = "If another host has the address, activate the tag there. Otherwise: " + restoration
        }
        return finding
    }

    private static let keptRemedy =
        "The agents keep this address on the host that has its tag, and nowhere else. This shows what hinders them:"

    private static let restoration =
        "Add the address to the host that shall serve it, or find out why keepalived or its like has not."

    /// Returns findings for hosts that have an address, but no tag. The owner is unknown, as after the loss of its host.
    private static func holdersWithoutTag(of addresses: [FloatingAddress], in cluster: ObservedCluster) -> [Finding] {
        let unowned = cluster.live.tagStates.filter { !$0.value.values.contains(true) }.keys
        return Set(addresses.flatMap(\.holders)).sorted().compactMap { holder in
            guard let tags = cluster.live.servers[holder]?.tags, !tags.values.contains(true),
                let name = unowned.filter({ tags[$0] != nil }).min()
            else { return nil }
            let held = addresses.filter { $0.holders.contains(holder) }
            let remedy = cluster.remedy(forOwnerOf: name, holder: holder)
            return Finding(
                .missingAddress, .critical, Finding.Place(node: holder, tag: tag(in: name)), since: nil,
                summary:
                    "\(cluster.name(holder).capitalizedFirst) has \(held.phrase), but not the sharing tag \(tag(in: name)).",
                effect: "It gets the traffic, but neither pings phones nor ends the calls that time out.",
                evidence: held.evidence(in: cluster), remedy: remedy.text, commands: remedy.commands,
                calls: remedy.calls)
        }
    }

    private static func unheldAddresses(
        _ addresses: [FloatingAddress], isAnyHeld: Bool, in cluster: ObservedCluster
    ) -> [Finding] {
        // A host reports only the addresses of its sockets. So an owner without such a socket may have the address.
        let owners = cluster.live.servers.filter { $1.tags.values.contains(true) }.keys
        let unheld = addresses.filter { floating in
            floating.holders.isEmpty
                && !(cluster.isKeptByAgents([floating])
                    && owners.contains { cluster.sockets(of: $0)?.lacks(floating.address) == true })
        }
        guard !unheld.isEmpty, cluster.knowsAllHosts else { return [] }
        let isKept = cluster.isKeptByAgents(unheld)
        return [
            Finding(
                .missingAddress, isAnyHeld && !isKept ? .warning : .critical, Finding.Place(), since: nil,
                summary: "The servers listen at \(unheld.phrase), which no host has.",
                effect: "Phones and callers that send there reach no server.", evidence: unheld.evidence(in: cluster),
                remedy: isKept ? keptRemedy : restoration, commands: isKept ? [ObservedCluster.failoverStatus] : [])
        ]
    }

    package static let duplicateAddress: Self = Self(
        "duplicate-address", drain: .explainsNothing, takeover: .unaffected, summary: .plain, traits: [.ofServerItself],
        explanation: """
            Two hosts have the same floating address on their network. The usual cause is a firewall that drops VRRP, \
            so keepalived becomes master on both hosts. If all hosts are meant to have the address, declare its socket \
            as anycast.

            A router sends each request to the host that last announced the address. So some requests reach a backup, \
            whose answers and pings compete with those of the owner.

            Remove the address from the host that does not have the sharing tag, and let VRRP pass.
            """
    ) { cluster in
        let shared = cluster.floatingAddresses.filter { $0.states.values.count { $0 == .announced } > 1 }
        guard !shared.isEmpty else { return [] }
        let holders = Set(shared.flatMap(\.holders))
        let owners = holders.filter { cluster.live.servers[$0]?.tags.values.contains(true) == true }
        let isKept = cluster.isKeptByAgents(shared)
        return [
            Finding(
                .duplicateAddress, .warning, Finding.Place(), since: nil,
                summary: "The hosts of \(cluster.names(holders)) each have \(shared.phrase).",
                effect: "Requests reach either host, and transactions fail whenever a router changes its choice.",
                evidence: shared.evidence(in: cluster),
                remedy: isKept
                    ? keptRemedy
                    : "Let VRRP pass between the hosts, or keep the address only on "
                        + (owners.count == 1
                            ? "\(cluster.names(owners)), which has the sharing tag. " : "one of them. ")
                        + "Removing it from a host ends the TCP connections and transactions that it has there.",
                commands: isKept ? [ObservedCluster.failoverStatus] : [])
        ]
    }
}

extension ObservedCluster {
    /// Returns the floating addresses that the owner of a tag needs, and that its host lacks.
    ///
    /// No setting of a server connects a tag with an address, and some tags belong to one host. So this takes evidence.
    /// - Parameter name: the tag with its cluster.
    fileprivate func addresses(
        lackedBy owner: Int32, of name: String, among addresses: [FloatingAddress]
    ) -> [FloatingAddress] {
        let tag = DiagnosticRule.tag(in: name)
        let own = addresses.filter { $0.states[owner] != nil }
        let lacking = own.filter { $0.states[owner] == .missing }
        if case let named?? = live.movedTags[tag] { return lacking.filter { $0.address == named } }
        let isOnlyTag = live.tagStates.count == 1
        let used = live.recordSockets.uses.filter { $1.tags.contains(tag) }.keys.compactMap(NodeSockets.address)
        let needed = lacking.filter {
            used.contains($0.address) || IPAddress(tag) == $0.address
                || isOnlyTag && live.hosts.haveMoved.contains($0.address)
        }
        guard needed.isEmpty, lacking.count == own.count else { return needed }
        return lacking.filter { address in
            isOnlyTag || address.holders.contains { live.servers[$0]?.tags.values.contains(true) == false }
        }
    }
}

extension [FloatingAddress] {
    fileprivate var phrase: String {
        "the address\(count == 1 ? "" : "es") \(map { "\($0.address)" }.listed(atMost: 3))"
    }

    fileprivate func evidence(in cluster: ObservedCluster) -> [Finding.Evidence] {
        prefix(3).flatMap { floating in
            floating.states.sorted { $0.key < $1.key }.prefix(6).map { node, state in
                let time = cluster.live.servers[node]?.time ?? cluster.end
                let verb = state == .missing ? "lacks" : "has"
                return Finding.Evidence(
                    time, nil, "node \(node) listens at \(floating.address), and its host \(verb) it")
            }
        }
    }
}
