import BINCluster
import BINFormats
import BINManagement
import BINMember
import BINMessages
import BINSources
import BINWire
import Logging
import NIOHTTP1
import Scheduling

extension Cluster {
    /// Uses the agents of a cluster while `body` runs. The servers do not notice the program.
    ///
    /// If an agent fails, streams and calls go on with the next one. Publishing needs the permission of the agents.
    /// - Parameters:
    ///   - agents: the addresses of their API, such as `sip1:5580, sip2:5580`; nil for the agent of this machine.
    ///   - token: the content of their token file. On their machine, root needs none, and neither does a user who only
    ///     reads, and may use the server's management interface.
    /// - Throws: ``ClusterError``, or the error of `body`.
    public nonisolated(nonsending) static func connect<Result>(
        _ agents: String? = nil, token: String? = nil, options: Options = Options(),
        _ body: nonisolated(nonsending) (Cluster) async throws -> Result
    ) async throws -> Result {
        let access = AgentAccess(try AgentClient(agents, token: token, options), options)
        defer { access.client.end() }
        _ = try await access.client.ask(AgentRequest(.GET, ProgramRoute.cluster))
        async let _: Void = access.repeatCounts()
        async let _: Void = access.renewContacts()
        return try await Cluster(access: access, timeout: options.timeout).releasingContacts(after: body)
    }

    private nonisolated(nonsending) func releasingContacts<Result>(
        after body: nonisolated(nonsending) (Cluster) async throws -> Result
    ) async throws -> Result {
        do {
            let result = try await body(self)
            await releaseContacts()
            return result
        } catch {
            await releaseContacts()
            throw error
        }
    }

    /// Joins a cluster as a member, calls `body`, and leaves.
    ///
    /// A new node can make servers delete calls. So if they share dialogs, the agent of this machine must show that joining
    /// is harmless, or ``Options/allowsDialogSync`` must be set. ``connect(_:token:options:_:)`` needs neither.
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
        member.permissions.removesNodes = true
        member.sipAddress = options.sipAddress ?? ""
        if !options.allowsDialogSync, !MemberConfiguration.environmentAllowsDialogSync {
            do {
                let consent = "the option allowsDialogSync (allow_dialog_sync in C and Python)"
                try await member.requireHarmlessJoin(by: [{ await surveyOfLocalAgent(options) }], unless: consent)
            } catch {
                throw ClusterError(.refused, "cannot join: \(error)")
            }
        }
        var configuration = ClusterNode.Configuration(member: member)
        configuration.listen = try options.bindAddress.map(endpoint)
        configuration.logger.logLevel = .error
        configuration.logger = options.logger ?? configuration.logger
        #if TLS
            configuration.tls = options.tls
        #endif
        let follower = LiveFollower(options.follower)
        let publisher = try Publisher(configuration, follower, options)
        let board = SignalBoard()
        return try await follow(publisher.source, follower, options, member: (publisher, board)) { cluster in
            async let _: Void = publisher.repeatCounts()
            async let _: Void = publisher.renewContacts()
            async let _: Void = publisher.outlastRemovals()
            async let _: Void = board.run(members: { [publisher.source] }, snapshot: publisher.source.snapshot)
            return try await cluster.releasingContacts(after: body)
        }
    }

    private static func surveyOfLocalAgent(_ options: Options) async -> JoinSurvey? {
        var request = AgentRequest(.GET, JoinSurvey.path, ["cluster": "\(options.cluster)"])
        request.patience = options.timeout
        guard let answer = try? await AgentClient(nil, token: nil, options).ask(request, of: 0) else { return nil }
        return (try? JSONParser.parse(answer.body)).flatMap(JoinSurvey.init(json:))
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
        let source: ServerSource
        do { source = try await ServerSource(following: group) } catch { throw ClusterError(.unavailable, "\(error)") }
        return try await follow(source, LiveFollower(options.follower), options, body)
    }

    /// Runs a live source and its follower while `body` runs.
    nonisolated(nonsending) static func follow<Result>(
        _ source: any ClusterSource, _ follower: LiveFollower, _ options: Options,
        member: (publisher: Publisher, board: SignalBoard)? = nil,
        _ body: nonisolated(nonsending) (Cluster) async throws -> Result
    ) async throws -> Result {
        follower.serve(from: source)
        defer { follower.end() }
        let (outcomes, outcome) = AsyncStream.makeStream(of: ClusterError?.self)
        async let _: Void = {
            defer { follower.end() }
            async let _: Void = follower.recover(from: source)
            do {
                try await source.run {
                    _ = try await source.reach(unless: nil)
                    outcome.yield(nil)
                    while (try? await Task.wait(for: .seconds(3600))) != nil {}
                }
            } catch {
                let named = error is SessionError ? [] : source.member?.nodes.filter(\.isEnabled).map(\.node) ?? []
                let isRefused = await source.memberSource?.node.member.joinRefusal != nil
                let reason = await cause(of: error, at: source.member?.url)
                outcome.yield(ClusterError(isRefused ? .refused : .unavailable, reason, nodes: named))
            }
        }()
        guard let failure = await outcomes.first(where: { _ in true }), !Task.isCancelled else {
            throw ClusterError.ended
        }
        if let failure { throw failure }
        let access = LocalAccess(follower: follower, source: source, timeout: options.timeout, member: member)
        return try await body(Cluster(access: access, timeout: options.timeout))
    }

    /// Returns why joining has failed. A server that cannot resolve a name behaves as if the id were in use.
    private static func cause(of error: any Error, at url: BINEndpoint?) async -> String {
        guard let url, !(error is SessionError), await url.resolve() == nil else { return "\(error)" }
        return "the name \(url.host) has no address, so the servers probably cannot connect to this node; \(error)"
    }

    static func endpoint(_ text: String) throws(ClusterError) -> BINEndpoint {
        if let url = BINEndpoint(typedNodeURL: text) { return url }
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
