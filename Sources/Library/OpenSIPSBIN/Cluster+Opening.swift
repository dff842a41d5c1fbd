package import BINManagement
package import BINMember
import BINMessages
import BINReplica
import BINSources
import BINTransport
import BINWire
import ClusterProtocol
import Logging

extension Cluster {
    /// Joins a cluster as a member, calls `body`, and leaves.
    ///
    /// > Warning: Each node that comes up makes servers with a backup sharing tag sync their dialogs, unless their
    /// > parameter `cluster_auto_sync` is 0. ``observe(_:options:_:)`` has no such effect.
    /// - Parameters:
    ///   - servers: one or more servers, such as `1=bin:sip1:5555, 2=bin:sip2:5555`. One must answer. It names the others.
    ///   - id: the node id of this program. No other node may have it.
    ///   - address: the address of this program, such as `bin:app1:5555`. The servers connect to it.
    /// - Throws: ``ClusterError``, or the error of `body`.
    public nonisolated(nonsending) static func join<Result>(
        _ servers: String, as id: Int32, listeningOn address: String, options: Options = Options(),
        _ body: nonisolated(nonsending) (Cluster) async throws -> Result
    ) async throws -> Result {
        var member = MemberConfiguration(
            cluster: options.cluster, node: id, url: try endpoint(address), release: options.release ?? .newest)
        member.nodes = try nodes(servers)
        (member.discoversNodes, member.admitsStrangers) = (true, false)
        var configuration = ClusterNode.Configuration(member: member)
        configuration.listen = try options.bindAddress.map(endpoint)
        configuration.logger.logLevel = .error
        #if TLS
            configuration.tls = options.tls
        #endif
        return try await join(configuration, options, body)
    }

    package nonisolated(nonsending) static func join<Result>(
        _ configuration: ClusterNode.Configuration, _ options: Options,
        _ body: nonisolated(nonsending) (Cluster) async throws -> Result
    ) async throws -> Result {
        let follower = LiveFollower(options.follower)
        let outlet = try Outlet(configuration, follower, options)
        let cluster = Cluster(follower: follower, options: options, outlet: outlet)
        defer { follower.end() }
        async let failure: SocketFailure? = {
            defer { follower.end() }
            do { try await outlet.node.run() } catch { return SocketFailure(error) }
            return nil
        }()
        if await !outlet.node.waitUntilListening(), let failure = await failure {
            throw ClusterError(.unavailable, "\(SessionError.cannotJoin(configuration.member.url, failure))")
        }
        async let _: Void = outlet.repeatCounts()
        try await outlet.reachAny(of: configuration.member.nodes.filter(\.isEnabled).map(\.node))
        return try await body(cluster)
    }

    /// Follows the server of this machine without joining its cluster, while `body` runs. Publishing is not possible.
    ///
    /// This reads the server's traffic, so it needs libpcap, root or `CAP_NET_RAW`, and links without TLS.
    /// - Parameter management: the management interface, such as `fifo:/run/opensips/opensips_fifo`; nil to find it.
    /// - Throws: ``ClusterError``, or the error of `body`.
    public nonisolated(nonsending) static func observe<Result>(
        _ management: String? = nil, options: Options = Options(),
        _ body: nonisolated(nonsending) (Cluster) async throws -> Result
    ) async throws -> Result {
        let group: ServerGroup
        do {
            group = try await ServerGroup(management.map { [(nil, try ManagementClient(address: $0))] } ?? [])
        } catch {
            throw ClusterError(management == nil ? .unavailable : .invalidSetting, "\(error)")
        }
        return try await observe(group, options, body)
    }

    package nonisolated(nonsending) static func observe<Result>(
        _ group: ServerGroup, _ options: Options, _ body: nonisolated(nonsending) (Cluster) async throws -> Result
    ) async throws -> Result {
        let follower = LiveFollower(options.follower)
        let source: LocalSource
        do { source = try await LocalSource(follower, of: group) } catch {
            throw ClusterError(.unavailable, "\(error)")
        }
        defer { follower.end() }
        async let _: Void = source.run()
        return try await body(Cluster(follower: follower, options: options, outlet: nil))
    }

    static func endpoint(_ text: String) throws(ClusterError) -> BINEndpoint {
        if let url = try? BINEndpoint(parsing: text), let url = BINEndpoint(nodeURL: "\(url)") { return url }
        throw ClusterError(
            .invalidSetting, "'\(text.printable)' is not the address of a node, such as bin:10.0.0.1:5555")
    }

    private static func nodes(_ list: String) throws(ClusterError) -> [NodeConfiguration] {
        let entries = list.split { $0 == "," || $0.isWhitespace }
        return try (entries.isEmpty ? [""] : entries).map { entry throws(ClusterError) in
            let parts = entry.split(separator: "=", maxSplits: 1)
            guard parts.count == 2, let id = Int32(parts[0]) else {
                let reason = "'\(String(entry).printable)' is not a server with its id, such as 1=bin:10.0.0.1:5555"
                throw ClusterError(.invalidSetting, reason)
            }
            return NodeConfiguration(node: id, url: try endpoint(String(parts[1])))
        }
    }
}
