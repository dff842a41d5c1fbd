import ArgumentParser
import BINCapture
import BINCluster
import BINFormats
import BINManagement
import BINMember
import BINMessages
import BINProvisioning
import BINQuestions
import BINReplica
import BINServices
import BINSources
import BINWeb
import BINWire
import ManagementProtocol

/// The one place that turns a command line into a source.
struct SourceChoice: Sendable {
    enum Purpose: Sendable {
        /// The records of one kind. A member asks only the first named node that runs.
        case records(ClusterRecord.Kind)
        /// The contacts and dialogs of all named nodes.
        case comparison
        /// The contacts and dialogs of all named nodes, and a member that writes to them.
        case repair
        /// The nodes and their tags.
        case topology
        /// A diagnosis, for which a member can also ask servers. If it `waits`, they may all be down at the start.
        case diagnosis(waits: Bool)
        /// A stream of all changes.
        case stream
        case mirror
    }

    private enum Origin { case file, servers, member }

    private let origin: Origin
    private let purpose: Purpose
    private let files: [String]
    private let servers: ServerArguments
    private let membership: MembershipArguments
    /// The timeout for answers, in seconds; nil for the default of the source.
    private let timeout: Int?
    /// The named nodes that a member could not reach, with the reasons.
    private var skipped: [(node: Int32, reason: String)] = []
    /// The options that say which nodes of a capture to rebuild, and how.
    var capture: (arguments: CaptureArguments, counterExpiry: UInt64?)?
    /// What the command will ask, if that can make a server list its records.
    var question: RecordQuestion?

    /// - Parameter hasStore: whether the command line names a store, which the command reads by itself.
    init(
        _ files: [String], hasStore: Bool = false, _ servers: ServerArguments, _ membership: MembershipArguments,
        for purpose: Purpose, timeout: Int? = nil
    ) throws {
        var membership = membership
        if !servers.mi.isEmpty { membership.management = servers.mi }
        (self.files, self.servers, self.membership, self.purpose) = (files, servers, membership, purpose)
        self.timeout = timeout
        let combines =
            switch purpose {
            case .diagnosis, .repair: true
            default: false
            }
        if !files.isEmpty || hasStore {
            guard !servers.isRequested else {
                throw ValidationError("--mi and --local are for running servers, without a file")
            }
            origin = .file
        } else if !membership.neighbours.isEmpty {
            guard !servers.local, combines || servers.mi.isEmpty else {
                throw ValidationError(
                    "--from joins the cluster, so it cannot be combined with \(servers.local ? "--local" : "--mi")")
            }
            origin = .member
        } else if servers.local || (!servers.mi.isEmpty && !(combines && membership.isRequested)) {
            origin = .servers
        } else if membership.id != nil || membership.listen != nil {
            origin = .member
        } else {
            let file = try membership.provisioning()
            // A mirror may also be known only to the servers.
            let isInvited = if case .mirror = purpose { file.url != nil && file.isClosed == false } else { false }
            origin = isInvited || (!file.nodes.isEmpty && file.management.isEmpty) ? .member : .servers
        }
    }

    // MARK: Before the source is open

    /// Throws an error unless the options are complete.
    func check() throws {
        if case .comparison = purpose, try agent == nil { try checkNodesToCompare() }
        guard origin == .member else { return }
        switch purpose {
        case .topology: _ = try session.target()
        case .mirror: try validating { _ = try ClusterMember(mirrorMember()) }
        default: try membership.check()
        }
    }

    private func checkNodesToCompare() throws {
        // With --listen, a server names the others.
        guard try namedNodes < 2, !servers.isRequested || membership.listen == nil else { return }
        throw ValidationError(
            "two nodes are needed, or more: name each with --mi or --from, or list them in the configuration file")
    }

    /// The agent of this machine; nil if the options or the file name other servers than the local one.
    var agent: LocalAgent? {
        get throws {
            guard origin == .servers, !servers.isRequested, membership.cluster == nil else { return nil }
            let file = try membership.provisioning()
            let isLocal = file.management.allSatisfy { $0.host.map { HostAndPort($0, 0).isLoopback } ?? true }
            guard file.management.count < 2, isLocal || file.agent != AgentSettings() else { return nil }
            return LocalAgent(file: membership.path, timeout: timeout.map { .seconds($0) }) {
                (try? await patienceWithAgent()) ?? .zero
            }
        }
    }

    /// Returns about the time of the long list that the agent's copy would save. Without a row, it never has such a copy.
    private func patienceWithAgent() async throws -> Duration {
        switch purpose {
        // After a boot, the agent needs a moment to find its server.
        case .stream, .mirror: return .seconds(30)
        default: break
        }
        guard let question else { return .zero }
        let source = try await serverSource()
        guard source.hasRow(try membership.provisioning().rowChoice, for: question.kind),
            let count = try await source.longList(for: question, on: source.namedNodes(for: question.kind))
        else { return .zero }
        return .seconds(min(count / 500, 600))
    }

    /// Whether the source can send packets to the cluster.
    var canSend: Bool { origin == .member }

    /// The number of running nodes that the command line names.
    var namedNodes: Int {
        get throws {
            origin == .member
                ? try membership.provisioning().nodes.count(where: \.isEnabled)
                : try servers.interfaces(membership).count
        }
    }

    /// Whether the records come from several nodes.
    var merges: Bool {
        get throws { origin == .servers ? try namedNodes > 1 : !files.isEmpty && capture?.arguments.node == nil }
    }

    /// The release of all nodes; nil to detect it.
    var release: Release? {
        get throws {
            guard origin == .member else { return origin == .file ? membership.release : nil }
            let file = try membership.provisioning()
            return if case .stream = purpose { file.release } else { file.ownRelease }
        }
    }

    // MARK: Opening

    /// Opens the source, and calls `body`. A signal lets the requests to a live source end in order.
    func using<Result: Sendable>(_ body: @escaping @Sendable (any ClusterSource) async throws -> Result) async throws
        -> Result
    {
        guard origin == .file else {
            return try await interruptible {
                if let agents = try await agent?.source(for: purpose) { return try await body(agents) }
                if case .comparison = purpose { try checkNodesToCompare() }
                return try await body(origin == .member ? memberSource() : serverSource())
            }
        }
        let isStream = if case .stream = purpose { true } else { false }
        let progress = Progress(besideOutput: !isStream)
        defer { progress.finish() }
        let source = CaptureSource(
            { CaptureSet(files, for: isStream ? .streaming : .once, showing: progress) }, cluster: membership.cluster,
            progress: { progress.update($0, $1, $2) },
            rebuild: {
                try capture?.arguments.copies(of: $0, release: membership.release, expiry: capture?.counterExpiry) ?? []
            })
        return try await body(source)
    }

    /// Joins the cluster, and calls `body` while the member runs.
    func usingMember(_ body: @escaping @Sendable (MemberSource) async throws -> Void) async throws {
        try await interruptible {
            let source = try await memberSource()
            try await source.run { try await body(source) }
        }
    }

    /// Answers a question with the nodes that can be asked, and then fails if the answer needs another one.
    func ask(_ body: @escaping @Sendable (any ClusterSource) async throws -> Void) async throws {
        let needsAll = if case .comparison = purpose { true } else { false }
        do {
            try await using { source in
                try await body(source)
                let failures = source.failures + (needsAll ? skipped.map(\.reason) : [])
                if !failures.isEmpty { throw CommandFailure(failures.joined(separator: "; ")) }
            }
        } catch let error as SessionError {
            guard let node = error.absentNode, !skipped.contains(where: { $0.node == node }),
                try namedNodes - skipped.count > (needsAll ? 2 : 1)
            else { throw error }
            Terminal.complain("node \(node) is left out: \(error)")
            var others = self
            others.skipped.append((node, "\(error)"))
            try await others.ask(body)
        }
    }

    /// Opens the source of a mirror, and returns it with the part that runs it.
    /// - Parameter taps: whether the printer also gets the packets of a member.
    func open(
        for mirror: MirrorService, _ printer: EventPrinter, taps: Bool, _ metrics: PrometheusRegistry
    ) async throws -> (source: any ClusterSource, part: ServicePart) {
        guard origin == .member else {
            let source = try await serverSource()
            Terminal.complain(
                "a mirror that does not join gets some fields of a record only with its next change, such as the pings of "
                    + "a call; stored records lack them until then, too. A mirror that joins has all fields")
            return (source, .source(source))
        }
        var options = MemberSource.Options()
        (options.served, options.duties) = (mirror.follower, [.settings])
        let source = try await MemberSource(membership.configuration(mirrorMember()), options) {
            configuration, handlers in
            try ClusterNode(
                configuration,
                handlers: taps ? handlers.map { PrintedHandler(handler: $0, printer: printer) } : handlers)
        }
        return (source, try await membership.part(of: source.node, printer, metrics))
    }

    private func serverSource() async throws -> ServerSource {
        var group = try await servers.connect(membership, timeout: timeout)
        // With --mi, the file is optional. Without the names, the flags count as unknown.
        group.dialogFlags = (try? membership.provisioning().dialogFlags) ?? []
        switch purpose {
        case .stream, .mirror: return try await ServerSource(following: group)
        case .records, .comparison, .repair:
            if membership.cluster != nil || group.servers.isEmpty { _ = try group.clusters(only: membership.cluster) }
        case .topology: _ = try group.clusters(only: membership.cluster)
        case .diagnosis(let waits):
            let isEarly = waits && group.servers.isEmpty && group.failures.allSatisfy { $0.interface.id != nil }
            if !isEarly { _ = try group.clusters(only: membership.cluster) }
            try group.requireIDs()
        }
        return ServerSource(group, cluster: membership.cluster)
    }

    private var session: BriefSession {
        var session = BriefSession(membership, timeout: timeout)
        session.skipped = Set(skipped.map(\.node))
        return session
    }

    private func memberSource() async throws -> MemberSource {
        var options = MemberSource.Options()
        options.release = try release
        let file = try membership.provisioning()
        var target: Int32?
        switch purpose {
        case .diagnosis:
            let member = try membership.guest(of: file)
            if !servers.mi.isEmpty {
                let group = try await servers.connect(membership)
                if !group.servers.isEmpty { _ = try group.clusters(only: member.cluster) }
                try group.requireIDs()
                options.poll = ServerPoll(group)
            }
            return try await MemberSource(diagnosing: membership.configuration(member), options)
        case .stream, .mirror:
            guard file.nodes.contains(where: \.isEnabled) else { throw ValidationError(MembershipArguments.missing) }
            options.timeout = .seconds(30)
            return try await MemberSource(membership.configuration(membership.follower(of: file)), options)
        case .records(let kind):
            let first = try session.target()
            // Each node broadcasts its own counters.
            (options.kinds, target) = ([kind], kind.subject == nil ? nil : first)
        case .comparison, .repair: options.kinds = [.contact, .dialog]
        case .topology: options.kinds = []
        }
        (options.isBrief, options.timeout) = (true, .seconds(session.timeout))
        return try await MemberSource(session.configuration(knowing: target), options)
    }

    private func mirrorMember() throws -> MemberConfiguration {
        var member = try membership.follower(of: membership.provisioning())
        // This refuses a release without syncs.
        for subject in ReplicaChunks.Subject.allCases { member.replicate(subject.capability, serves: false) }
        return member
    }
}
