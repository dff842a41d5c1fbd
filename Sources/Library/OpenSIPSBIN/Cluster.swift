package import BINCapture
import BINMember
public import BINMessages
public import BINReplica
package import BINSources

/// The contacts, calls and counters that OpenSIPS servers share.
///
/// Get one from ``join(_:as:listeningOn:options:_:)`` or ``observe(_:options:_:)``. Any task may use it until their closure
/// returns. Contacts and dialogs are read from a server when they are first needed.
public struct Cluster: Sendable {
    package let follower: LiveFollower
    package let source: any ClusterSource
    let options: Options
    /// The way to the servers; nil if the cluster is only observed.
    let outlet: Outlet?

    /// Returns the present records, then `current`, and then each change. Each loop gets all of these.
    /// - Parameter kinds: the kinds of records; none for all.
    public func changes(of kinds: ClusterRecord.Kind...) -> ClusterChanges { changes(of: kinds) }

    /// Returns the stream for kinds in an array.
    public func changes(of kinds: [ClusterRecord.Kind]) -> ClusterChanges {
        ClusterChanges { ChangeReader(follower, source, kinds.orAll, isDetailed: $0) }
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

    // MARK: Questions

    /// Returns the registered contacts of an address of record: a URI such as `sip:alice@example.org`, or a name in the
    /// form of the servers.
    ///
    /// Like all questions, it waits until the copy is current, and throws after ``Options/timeout``.
    public func contacts(of aor: String, table: String = "location") async throws(ClusterError) -> [Contact] {
        func obstacle(in follower: Follower) -> ClusterGap? {
            let names = PhoneAddress.names(of: aor, usesDomains: nil)
            return follower.gap(in: [.contact])
                ?? names.compactMap { follower.doubt(about: AddressOfRecord($0, domain: table)) }.first
        }
        return try await read(.contact, unless: obstacle) { follower in
            follower.replica.contacts(of: aor, table: table, usesDomains: follower.aorForms?.usesDomains) {
                $0.isValid(at: follower.replica.time.seconds)
            }
        }
    }

    /// Returns the number of calls in a dialog profile on all nodes, including this one.
    /// - Parameter value: the only value to count.
    public func size(ofProfile name: String, value: String? = nil) async throws(ClusterError) -> Int {
        try await read(.profile) { $0.replica.size(ofProfile: name, value: value) }
    }

    /// Returns the sum of the counts that all nodes report for a rate-limit pipe, including this one.
    public func count(ofPipe name: String) async throws(ClusterError) -> Int {
        try await read(.pipe) { $0.replica.count(ofPipe: name) }
    }

    /// Returns all records of a kind.
    public func records(of kind: ClusterRecord.Kind) async throws(ClusterError) -> [ClusterRecord] {
        try await read(kind) { $0.replica }.records(of: kind)
    }

    /// Calls `body` as soon as the records of a kind are current.
    /// - Parameter obstacle: takes the place of the gap of that kind.
    func read<Answer: Sendable>(
        _ kind: ClusterRecord.Kind, unless obstacle: ((Follower) -> ClusterGap?)? = nil, _ body: (Follower) -> Answer
    ) async throws(ClusterError) -> Answer {
        let start = ContinuousClock.now
        while !follower.isEnded {
            var gap: ClusterGap?
            let answer: Answer? = follower.act {
                $0.follow([kind])
                if let obstacle { gap = obstacle($0) } else { gap = $0.gap(in: [kind]) }
                return gap == nil ? .some(body($0)) : .none
            }
            if let answer { return answer }
            if let gap, .now - start > options.timeout {
                throw ClusterError(.stale, "the \(kind)s are not current: \(gap)", nodes: gap.node.map { [$0] } ?? [])
            }
            do { try await Task.sleep(for: .milliseconds(20)) } catch { break }
        }
        throw .ended
    }
}

extension Replica {
    /// Returns the contacts under the first name of an address that has any.
    func contacts(of aor: String, table: String, usesDomains: Bool?, where isMeant: (Contact) -> Bool) -> [Contact] {
        PhoneAddress.names(of: aor, usesDomains: usesDomains)
            .map { contacts.values(of: contacts.addressOfRecord($0, domain: table)).filter(isMeant) }
            .first { !$0.isEmpty } ?? []
    }

    func size(ofProfile name: String, value: String?) -> Int {
        let name = name.withoutReplicationSuffix
        return value.map { profiles.size(of: name, value: $0, at: time) } ?? profiles.size(of: name, at: time)
    }

    func count(ofPipe name: String) -> Int { pipes.record(of: name.withoutReplicationSuffix, at: time)?.total ?? 0 }

    func records(of kind: ClusterRecord.Kind) -> [ClusterRecord] {
        var difference = ReplicaDifference(from: Replica(configuration), to: self, of: [kind])
        var records: [ClusterRecord] = []
        while let changes = difference.next() { records += changes.compactMap(\.record) }
        return records
    }
}

extension [ClusterRecord.Kind] {
    var orAll: Self { isEmpty ? Element.allCases : self }
}
