package import BINCapture
public import BINMessages
public import BINReplica
package import BINSources
package import BINWeb

/// The contacts, calls and counters that OpenSIPS servers share.
///
/// Get one from ``connect(_:token:options:_:)``, ``join(_:as:listeningOn:options:_:)`` or ``observe(_:options:_:)``. Any task
/// may use it until their closure returns. Contacts and dialogs are read when they are first needed.
public struct Cluster: Sendable {
    let access: any ClusterAccess
    let timeout: Duration

    /// The copy in this process, and its source; nil if agents have the copy.
    package var copy: (follower: LiveFollower, source: any ClusterSource)? {
        (access as? LocalAccess).map { ($0.follower, $0.source) }
    }

    /// Returns the present records, then `current`, and then each change. Each loop gets all of these.
    /// - Parameter kinds: the kinds of records; none for all.
    public func changes(of kinds: ClusterRecord.Kind...) -> ClusterChanges { changes(of: kinds) }

    /// Returns the stream for kinds in an array.
    public func changes(of kinds: [ClusterRecord.Kind]) -> ClusterChanges {
        ClusterChanges(resuming: { [access] in access.reader(of: kinds.orAll, after: $0, isDetailed: $1) })
    }

    /// Returns the changes in a pcap or pcapng file, which may be compressed or end inside a record.
    ///
    /// A capture does not show the state before it. So the stream begins with `stale`, and is never `current`.
    /// - Parameters:
    ///   - kinds: the kinds of records; none for all.
    ///   - cluster: the id of the only cluster to read.
    public static func changes(
        inCapture path: String, of kinds: [ClusterRecord.Kind] = [], cluster: Int32? = nil, release: Release? = nil
    ) -> ClusterChanges {
        changes(in: { CaptureSet([path], for: .streaming) }, of: kinds, cluster: cluster, release: release)
    }

    /// - Parameter open: returns a capture of any number of files. It may block.
    package static func changes(
        in open: @escaping @Sendable () -> CaptureSet, of kinds: [ClusterRecord.Kind], cluster: Int32?,
        release: Release?
    ) -> ClusterChanges {
        ClusterChanges {
            ChangeReader(
                pulling: CaptureSource(open, cluster: cluster), kinds.orAll, Options(release: release), isDetailed: $0)
        }
    }

    /// Passes the changes of any source to `body`, which may loop over them once.
    package static func changes(
        of kinds: [ClusterRecord.Kind], in source: any ClusterSource, _ options: Options,
        _ body: (ClusterChanges) async throws -> Void
    ) async throws {
        guard source.isLive else {
            return try await body(
                ClusterChanges { ChangeReader(pulling: source, kinds.orAll, options, isDetailed: $0) })
        }
        try await follow(source, LiveFollower(options.follower), options) { try await body($0.changes(of: kinds)) }
    }

    /// Passes the changes of an agent's copy to `body`.
    package static func changes(
        of kinds: [ClusterRecord.Kind], through agent: HTTPCall, _ body: (ClusterChanges) async throws -> Void
    ) async throws {
        let options = Options()
        let access = AgentAccess(AgentClient(agent, options), options)
        defer { access.client.end() }
        try await body(Cluster(access: access, timeout: options.timeout).changes(of: kinds))
    }

    // MARK: Questions

    /// Returns the registered contacts of an address of record: a URI such as `sip:alice@example.org`, or a name in the
    /// form of the servers.
    ///
    /// Like all questions, it waits until the copy is current, and throws after ``Options/timeout``.
    public func contacts(of aor: String, table: String = "location") async throws(ClusterError) -> [Contact] {
        try await access.contacts(of: aor, table: table)
    }

    /// Returns the number of calls in a dialog profile on all nodes, including this one.
    /// - Parameter value: the only value to count.
    public func size(ofProfile name: String, value: String? = nil) async throws(ClusterError) -> Int {
        try await access.count(of: .profile, named: name, value: value)
    }

    /// Returns the sum of the counts that all nodes report for a rate-limit pipe, including this one.
    public func count(ofPipe name: String) async throws(ClusterError) -> Int {
        try await access.count(of: .pipe, named: name, value: nil)
    }

    /// Returns all records of a kind.
    public func records(of kind: ClusterRecord.Kind) async throws(ClusterError) -> [ClusterRecord] {
        try await access.records(of: kind)
    }
}

extension [ClusterRecord.Kind] {
    var orAll: Self { isEmpty ? Element.allCases : self }
}
