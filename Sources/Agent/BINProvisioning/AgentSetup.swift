import BINFormats
import BINMessages
import BINWire
package import ManagementProtocol

/// The settings that `agent setup` wants in a configuration file. It keeps those that an operator has chosen.
package struct AgentSetup: Sendable {
    package struct Tag: Sendable {
        package let name: String
        package let cluster: Int32
        package let preference: [Int32]
        package let address: TagAddress?

        package init(_ name: String, in cluster: Int32, preference: [Int32], address: TagAddress?) {
            self.name = name
            self.cluster = cluster
            self.preference = preference
            self.address = address
        }
    }

    package var heals = true
    package var tag: Tag?
    package var witness: (id: Int32, host: String)?
    /// The row as which the agent introduces itself to a server without a table of nodes.
    package var row: LoopbackNode?
    package var management: String?
    /// The files that the configuration must name, because no service passes them on.
    package var keyFile: String?
    package var tokenFile: String?
    package var readTokenFile: String?
    /// Whether the token is new. Users of this machine then read without it, as before.
    package var addsToken = false

    package init() {}

    private static func quoted(_ text: String) -> String {
        text.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._\/-]*/) == nil ? JSONValue.string(text).text : text
    }

    package func apply(to text: inout ConfigurationText) throws(ProvisioningError) {
        let former = try text.settings
        if let management, former.management != [try? ManagementAddress(parsing: management)] {
            try text.set("mi", to: [Self.quoted(management)])
        }
        if heals, !text.has("heal") { try text.set("heal", to: ["report"]) }
        if let keyFile, former.agent.keyFile == nil {
            try text.set("key-file", below: "agent", to: [Self.quoted(keyFile)])
        }
        if let tokenFile, former.agent.tokenFile == nil {
            try text.set("token-file", below: "agent", to: [Self.quoted(tokenFile)])
        }
        if let readTokenFile, former.agent.readTokenFile == nil {
            try text.set("read-token-file", below: "agent", to: [Self.quoted(readTokenFile)])
        }
        if addsToken, !former.agent.opensReads, former.agent.http?.isLoopback != false {
            try text.set("token-for", below: "agent", to: ["writes"])
        }
        if let row, former.agent.row == nil { try text.set("row", below: "agent", to: [Self.quoted("\(row)")]) }
        if let tag { try set(tag, in: &text, after: former) }
        if let (id, host) = witness { try set(witness: id, at: host, in: &text, after: former) }
        _ = try text.settings
    }

    private func set(_ tag: Tag, in text: inout ConfigurationText, after former: Provisioning) throws(ProvisioningError)
    {
        let (tags, name) = (former.failover.common.tags, WireName(tag.name))
        let same = tags.first { $0.name == name }
        if let same, same.preference == tag.preference, same.address == tag.address ?? same.address { return }
        // Only a tag that an earlier set-up could have written is replaced.
        var plain = FailoverPlan.Tag(name: name, preference: same?.preference ?? [])
        plain.address = same?.address
        guard former.tags.isEmpty, former.failover.planFile == nil, tags.isEmpty || tags == [plain] else {
            throw ProvisioningError("the key 'tags' has other settings; change it by hand, or leave out --tag")
        }
        var lines = ["", "  - name: \(Self.quoted("\(tag.name)/\(tag.cluster)"))", "    preference: \(tag.preference)"]
        if let address = tag.address ?? same?.address {
            lines += ["    address: \(Self.quoted("\(address)"))", "    interface: \(Self.quoted(address.interface))"]
        }
        try text.set("tags", to: lines)
    }

    private func set(witness id: Int32, at host: String, in text: inout ConfigurationText, after former: Provisioning)
        throws(ProvisioningError)
    {
        let witnesses = former.failover.common.nodes
        if witnesses.contains(where: { $0.id == id && $0.gossip.host == host }) { return }
        guard witnesses.count + former.failover.voters.count < 2 else {
            throw ProvisioningError(
                "the key 'witnesses' has other settings; change it by hand, or leave out --witness-ip")
        }
        try text.set("witnesses", below: "failover", to: ["[{id: \(id), ip: \(Self.quoted(host))}]"])
    }
}
