import BINCluster
package import BINMessages
package import BINNode
import BINWire
import Logging
package import OpenSIPSBIN

extension TestCluster {
    /// Returns the configuration of node 9, which knows all servers.
    package func member() throws -> ClusterNode.Configuration {
        var member = MemberConfiguration(
            cluster: 1, node: 9, url: try BINEndpoint(parsing: address(of: 9)), release: .newest)
        member.nodes = try (1...Int32(servers.split(separator: ",").count)).map {
            NodeConfiguration(node: $0, url: try BINEndpoint(parsing: address(of: $0)))
        }
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger.logLevel = .critical
        return configuration
    }

    package func users(on server: Int32 = 1) -> Set<String> { names(in: records(of: .contact, on: server)) }
}

package func phone(_ number: Int) -> Contact {
    Contact(aor: "user\(number)", uri: "sip:\(number)@192.0.2.1", expiresIn: .seconds(3600))
}

package func users(_ numbers: some Sequence<Int>) -> Set<String> { Set(numbers.map { "user\($0)" }) }

/// Returns the addresses of record, or the Call-IDs.
package func names(in records: [ClusterRecord]) -> Set<String> {
    Set(records.map { $0.id.parts[$0.kind == .contact ? 1 : 0] })
}
