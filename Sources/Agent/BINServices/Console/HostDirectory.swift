import BINAnalysis
import BINNode
import LibC
import NIOCore
import NIOPosix

/// The host names of the nodes of a live cluster. A node keeps its name after it has stopped.
final class HostDirectory: Sendable {
    private struct State {
        var names: [Int32: String] = [:]
        /// The nodes whose address was looked up.
        var asked: Set<Int32> = []
    }

    private let state = SharedValue(State())

    /// The names by node id.
    var names: [Int32: String] { state.act { $0.names } }

    /// Notes the names in the URLs of the nodes.
    ///
    /// A server lists the URLs of all nodes except its own (MI-7). If those have names, its address is looked up once.
    func note(_ cluster: ObservedCluster, _ nodes: [ClusterPicture.Node]) {
        let listed = cluster.hostNames
        guard !listed.isEmpty else { return }
        state.act { $0.names.merge(listed) { $1 } }
        for node in nodes where cluster.live.servers[node.id] != nil {
            guard let address = node.address,
                state.act({ $0.names[node.id] == nil && $0.asked.insert(node.id).inserted })
            else { continue }
            NIOThreadPool.singleton.submit { [state] _ in
                guard let name = HostDirectory.name(of: address) else { return }
                state.act { $0.names[node.id] = $0.names[node.id] ?? name }
            }
        }
    }

    /// Asks the resolver of the system for the name of an IP address. Blocks the thread.
    private static func name(of address: String) -> String? {
        guard let socket = try? SocketAddress(ipAddress: address, port: 0) else { return nil }
        var name = [CChar](repeating: 0, count: 256)
        let status = socket.withSockAddr { getnameinfo($0, socklen_t($1), &name, 256, nil, 0, NI_NAMEREQD) }
        return status == 0 ? String(validating: name.prefix { $0 != 0 }, as: UTF8.self) : nil
    }
}
