import BINCluster
import BINManagement
import BINMember
public import BINMessages
public import BINReplica
import BINSources
package import ManagementProtocol

/// The servers of a cluster, and whether the copy of their records is current.
public struct ClusterStatus: Hashable, Sendable {
    public struct Server: Hashable, Sendable, Identifiable {
        /// The state of a server. Later versions may add others.
        public struct State: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
            public let rawValue: String

            public init(rawValue: String) { self.rawValue = rawValue }

            /// It answers this program or its agent.
            public static let up = State(rawValue: "up")
            /// It does not answer its agent, or the other servers do not reach it.
            public static let down = State(rawValue: "down")
            /// The server has not answered the program or its agent. Reports of other servers do not prove that it runs.
            public static let unknown = State(rawValue: "unknown")

            public var description: String { rawValue }
        }

        public let id: Int32
        public package(set) var state: State
        /// Its address in the cluster, such as `bin:10.0.0.1:5555`; nil if that is unknown.
        public package(set) var address: String?
        /// Nil unless its management interface has told it.
        public package(set) var release: Release?
        /// The sharing tags that are active on it; nil if they are unknown.
        public package(set) var tags: [String]?

        package init(id: Int32, state: State) { (self.id, self.state) = (id, state) }
    }

    /// The servers, ordered by id.
    public let servers: [Server]
    /// Why the copy may be stale; nil if it is current.
    public let gap: ClusterGap?

    public var isCurrent: Bool { gap == nil }
}

extension Cluster {
    /// Returns the servers with their states and sharing tags, and whether the copy is current. It does not wait for that.
    /// - Parameter kinds: the kinds of records whose copy is meant; none for those that are in use.
    public func status(of kinds: ClusterRecord.Kind...) async throws(ClusterError) -> ClusterStatus {
        try await status(of: kinds)
    }

    /// Returns the status for kinds in an array.
    public func status(of kinds: [ClusterRecord.Kind]) async throws(ClusterError) -> ClusterStatus {
        try await access.status(of: kinds)
    }
}

extension ClusterStatus.Server {
    static func all(in source: any ClusterSource) async -> [Self] {
        if let servers = source.answeringServers {
            let answers = servers.map { ($0.id ?? 0, (Array($0.clusters.values), $0.release)) }
            let silent = source.servers.filter { id in !answers.contains { $0.0 == id } }
            return all(Dictionary(answers) { first, _ in first }, silent: silent, without: [])
        }
        guard let member = source.memberSource else { return [] }
        let (snapshot, peers) = (await member.node.snapshot, member.roster.peers.filter(\.isServer))
        let tags = snapshot.tags.filter { $0.holder != nil }
        return peers.map { peer in
            let isDown = !peer.isAlive && peers.contains(where: \.isSettled)
            var server = Self(id: peer.id, state: peer.isLinked ? .up : isDown ? .down : .unknown)
            server.address = snapshot.nodes.first { $0.node == peer.id }.map { "\($0.url)" }
            // A server announces its tags only once for each node id.
            if peer.isLinked, !tags.isEmpty {
                server.tags = tags.filter { $0.holder == peer.id }.map { "\($0.name)" }.sorted()
            }
            return server
        }
    }

    /// Returns the servers that have answered, and the nodes that they list.
    /// - Parameters:
    ///   - silent: the servers whose management interface is known to fail.
    ///   - guests: the listed nodes that are not servers.
    package static func all(
        _ answers: [Int32: (listings: [ClusterListing], release: Release?)], silent: [Int32], without guests: Set<Int32>
    ) -> [Self] {
        let listings = answers.values.flatMap(\.listings)
        let rows = listings.compactMap { $0.loopbackRow?.node }
        let ids = Set(listings.flatMap(\.peers.keys)).subtracting(guests).subtracting(rows)
        return ids.union(answers.keys).union(silent).sorted().map { id in
            let views = listings.compactMap { $0.peers[id] }
            let isDown = silent.contains(id) || !views.contains(where: \.isReachable)
            var server = Self(id: id, state: answers[id] != nil ? .up : isDown ? .down : .unknown)
            server.address = views.compactMap(\.url).first.map { "\($0)" }
            (server.release, server.tags) = (answers[id]?.release, answers[id]?.listings.flatMap(\.activeTags).sorted())
            return server
        }
    }
}
